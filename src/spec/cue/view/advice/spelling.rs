//! Finds the name that a misspelt one was meant to be.

/// Returns the name that differs least from `wrong`, if the difference is small enough for a typing
/// error. Case, `_`, `-` and `$` do not count, so `binaryData` leads to `binary_data`.
pub(crate) fn nearest<'a>(wrong: &str, names: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let letters = letters_of(wrong);
    let limit = (wrong.chars().count() / 3).clamp(1, 3);
    let distances = names.filter(|name| *name != wrong).map(|name| {
        let distance = strsim::damerau_levenshtein(&letters, &letters_of(name));
        (distance, name)
    });
    let near = distances.filter(|(distance, _)| *distance <= limit);
    let best = near.min_by_key(|(distance, name)| {
        (*distance, strsim::damerau_levenshtein(wrong, name), *name)
    });
    best.map(|(_, name)| name)
}

/// Like [`nearest`] for the types of a provider, which people also write without their prefix:
/// `s3_bucket` leads to `aws_s3_bucket`.
pub(super) fn nearest_type<'a>(wrong: &str, names: &'a [String]) -> Option<&'a str> {
    let names = || names.iter().map(String::as_str);
    let letters = letters_of(wrong);
    let is_unprefixed = |name: &&str| {
        let rest = name.split_once('_');
        rest.is_some_and(|(_, rest)| letters_of(rest) == letters)
    };
    names()
        .find(is_unprefixed)
        .or_else(|| nearest(wrong, names()))
}

/// Returns true if two names differ only in the order of two adjacent letters.
pub(super) fn is_transposition(wrong: &str, name: &str) -> bool {
    strsim::damerau_levenshtein(wrong, name) == 1 && strsim::levenshtein(wrong, name) == 2
}

fn letters_of(name: &str) -> String {
    name.replace(['_', '-', '$'], "").to_lowercase()
}

#[cfg(test)]
mod tests {
    use super::{nearest, nearest_type};

    #[test]
    fn typing_errors_and_other_conventions_lead_to_the_name() {
        let names = [
            "length",
            "prefix",
            "separator",
            "id",
            "volume_mount",
            "$from",
        ];
        for (wrong, meant) in [
            ("lenght", Some("length")),
            ("prefx", Some("prefix")),
            ("seperater", Some("separator")),
            ("ix", Some("id")),
            ("ID", Some("id")),
            ("volumeMounts", Some("volume_mount")),
            ("volume-mount", Some("volume_mount")),
            ("from", Some("$from")),
            ("colour", None),
            ("length", None),
        ] {
            assert_eq!(nearest(wrong, names.into_iter()), meant, "{wrong}");
        }
    }

    #[test]
    fn a_type_is_found_without_its_prefix() {
        let names = ["aws_s3_bucket", "aws_vpc"].map(str::to_owned);
        for wrong in ["s3_bucket", "S3Bucket", "aws_s3bucket", "aws_s3_bukcet"] {
            assert_eq!(nearest_type(wrong, &names), Some("aws_s3_bucket"));
        }
        assert_eq!(nearest_type("subnet", &names), None);
    }
}
