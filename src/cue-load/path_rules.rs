//! The rules for the paths of imports and modules. Each must also work as a directory anywhere.

/// A test that a part of a path has to pass, and the rule in words.
type Rule = (fn(&str) -> bool, &'static str);

const FOR_ALL: &[Rule] = &[
    (|it| !it.is_empty(), "is empty"),
    (|it| !it.ends_with('.'), "ends in a dot"),
];

const FOR_IMPORTS: &[Rule] = &[
    (|it| !is_reserved_on_windows(it), "is reserved on Windows"),
    (
        |it| {
            it.chars()
                .all(|c| c.is_ascii_alphanumeric() || "-._~+".contains(c))
        },
        "may have only letters, digits and -._~+",
    ),
];

const FOR_MODULES: &[Rule] = &[
    (
        |it| {
            it.split(is_lowercase_or_digit).all(|between| {
                matches!(between, "." | "_" | "__") || between.trim_matches('-').is_empty()
            })
        },
        "may have only lower-case letters and digits, with - or . or _ between them",
    ),
    (
        |it| it.starts_with(is_lowercase_or_digit) && it.ends_with(is_lowercase_or_digit),
        "must begin and end with a letter or a digit",
    ),
];

/// Returns the rule that the path of an import breaks, if there is one.
pub(crate) fn import_problem(path: &str, version: Option<&str>) -> Option<String> {
    if version.is_some_and(|it| it.contains('.')) {
        return Some("want only a major version, such as @v1".to_owned());
    }
    problem(path, FOR_IMPORTS).or_else(|| {
        path.starts_with('-')
            .then(|| "it begins with a dash".to_owned())
    })
}

/// Returns the rule that the path of a module breaks, if there is one.
pub(crate) fn module_problem(path: &str) -> Option<String> {
    let host = path.split('/').next().unwrap_or_default();
    let is_host = host.contains('.');
    problem(path, FOR_MODULES).or_else(|| {
        (!is_host).then(|| "it must begin with a domain, such as example.com".to_owned())
    })
}

fn problem(path: &str, rules: &[Rule]) -> Option<String> {
    path.split('/').find_map(|part| {
        let (_, rule) = FOR_ALL.iter().chain(rules).find(|(test, _)| !test(part))?;
        Some(format!("the part {part:?} {rule}"))
    })
}

fn is_lowercase_or_digit(c: char) -> bool {
    c.is_ascii_lowercase() || c.is_ascii_digit()
}

/// Returns true for a device such as `com1.txt`, and for a short name such as `progra~1`.
fn is_reserved_on_windows(name: &str) -> bool {
    let stem = name
        .split('.')
        .next()
        .unwrap_or_default()
        .to_ascii_lowercase();
    let (word, number) = stem.split_at(stem.trim_end_matches(|c: char| c.is_ascii_digit()).len());
    match (word, number.as_bytes()) {
        ("aux" | "con" | "nul" | "prn", []) | ("com" | "lpt", [b'1'..=b'9']) => true,
        _ => word.ends_with('~') && !number.is_empty(),
    }
}
