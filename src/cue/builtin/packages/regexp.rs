//! `regexp`.

use crate::builtin::call::Call;
use crate::builtin::host::{Data, Failure, Outcome};
use crate::builtin::kind::Kind;
use crate::builtin::registry::{INT, Member, Package, STRING, function};
use crate::regexp::{Regexp, quote_meta};

pub(super) static PACKAGE: Package = Package {
    path: "regexp",
    members: MEMBERS,
    source: "",
};

static MEMBERS: &[Member] = &[
    function("Find", &[STRING, STRING], Kind::STRING, |c| {
        let (_, text, found) = find(c, Some(1))?;
        Ok(group(&text, &found[0], 0).into())
    }),
    function("FindAll", &[STRING, STRING, INT], Kind::LIST, |c| {
        let (_, text, found) = find(c, None)?;
        Ok(Data::strings(found.iter().map(|m| group(&text, m, 0))))
    }),
    function(
        "FindAllNamedSubmatch",
        &[STRING, STRING, INT],
        Kind::LIST,
        |c| {
            let (re, text, found) = find(c, None)?;
            Ok(Data::List(
                found.iter().map(|m| named(&re, &text, m)).collect(),
            ))
        },
    ),
    function("FindAllSubmatch", &[STRING, STRING, INT], Kind::LIST, |c| {
        let (_, text, found) = find(c, None)?;
        Ok(Data::List(
            found.iter().map(|m| submatch(&text, m)).collect(),
        ))
    }),
    function("FindNamedSubmatch", &[STRING, STRING], Kind::STRUCT, |c| {
        let (re, text, found) = find(c, Some(1))?;
        Ok(named(&re, &text, &found[0]))
    }),
    function("FindSubmatch", &[STRING, STRING], Kind::LIST, |c| {
        let (_, text, found) = find(c, Some(1))?;
        Ok(submatch(&text, &found[0]))
    }),
    function("ReplaceAll", &[STRING, STRING, STRING], Kind::STRING, |c| {
        replace(c, true)
    }),
    function(
        "ReplaceAllLiteral",
        &[STRING, STRING, STRING],
        Kind::STRING,
        |c| replace(c, false),
    ),
    function("Valid", &[STRING], Kind::BOOL, |c| {
        let pattern = c.string(0)?;
        compile(c, &pattern)?;
        Ok(true.into())
    }),
    function("Match", &[STRING, STRING], Kind::BOOL, |c| {
        let (pattern, text) = (c.string(0)?, c.string(1)?);
        Ok(compile(c, &pattern)?.is_match(text.as_bytes()).into())
    }),
    function("QuoteMeta", &[STRING], Kind::STRING, |c| {
        Ok(quote_meta(&c.string(0)?).into())
    }),
];

type Groups = Vec<Option<(usize, usize)>>;

fn compile(c: &mut Call<'_>, pattern: &str) -> Result<Regexp, Failure> {
    Regexp::new(pattern).map_err(|error| match error.what {
        crate::regexp::TOO_LARGE => c.host.exceed_limit(error.what),
        _ => Failure::Fatal(error.to_string()),
    })
}

/// Returns the matches, at least one; `limit` is the third argument unless given.
fn find(c: &mut Call<'_>, limit: Option<usize>) -> Result<(Regexp, String, Vec<Groups>), Failure> {
    let (pattern, text) = (c.string(0)?, c.string(1)?);
    let limit = match limit {
        Some(limit) => limit,
        None => usize::try_from(c.int(2)?).unwrap_or(usize::MAX),
    };
    let re = compile(c, &pattern)?;
    let found = re.matches(&text, limit);
    if found.is_empty() {
        return Failure::fatal("no match");
    }
    Ok((re, text, found))
}

fn group<'a>(text: &'a str, groups: &Groups, i: usize) -> &'a str {
    groups
        .get(i)
        .copied()
        .flatten()
        .map_or("", |(start, end)| &text[start..end])
}

fn submatch(text: &str, groups: &Groups) -> Data {
    Data::strings((0..groups.len()).map(|i| group(text, groups, i)))
}

/// Named groups sorted by name; of equal names the last one counts.
fn named(re: &Regexp, text: &str, groups: &Groups) -> Data {
    let mut fields = std::collections::BTreeMap::new();
    for (i, name) in re.names().iter().enumerate().filter(|(_, n)| !n.is_empty()) {
        fields.insert(name.clone(), group(text, groups, i));
    }
    Data::Struct(
        fields
            .into_iter()
            .map(|(name, text)| (name, text.into()))
            .collect(),
    )
}

fn replace(c: &mut Call<'_>, template: bool) -> Outcome {
    let (pattern, text, by) = (c.string(0)?, c.string(1)?, c.string(2)?);
    let re = compile(c, &pattern)?;
    let replaced = re.replace(&text, |groups, out| {
        if template {
            out.extend(re.expand(&by, &text, groups));
        } else {
            out.push_str(&by);
        }
    });
    Ok(replaced.into())
}
