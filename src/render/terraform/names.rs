//! Gives each resource an address in Terraform's form, `TYPE.NAME`.

use pravo_state::{Address, Mode, Step};
use std::collections::HashMap;

/// The addresses in one document. No two are the same.
pub(super) struct Names<'a>(HashMap<&'a Address, String>);

impl<'a> Names<'a> {
    pub(super) fn new(resources: impl Iterator<Item = (&'a Address, Mode, &'a str)>) -> Self {
        let mut counts = HashMap::<String, usize>::new();
        let named = resources.map(|(own, mode, kind)| {
            let mut name = address(own, mode, kind);
            let count = counts.entry(name.clone()).or_default();
            *count += 1;
            // No other name has a hyphen.
            name.extend((*count > 1).then(|| format!("-{count}")));
            (own, name)
        });
        Self(named.collect())
    }

    pub(super) fn address(&self, own: &Address) -> Option<&str> {
        self.0.get(own).map(String::as_str)
    }
}

/// Returns an address whose name is made of the steps of pravo's, joined by underscores.
pub(super) fn address(own: &Address, mode: Mode, kind: &str) -> String {
    let steps = own.steps().into_iter().map(|step| match step {
        Step::Field(name) => name.replace(|c: char| !c.is_ascii_alphanumeric(), "_"),
        Step::Index(index) => index.to_string(),
    });
    let name = Vec::from_iter(steps).join("_");
    let start = if name.starts_with(|c: char| !c.is_ascii_digit()) {
        ""
    } else {
        "_"
    };
    let prefix = if mode == Mode::Data { "data." } else { "" };
    format!("{prefix}{kind}.{start}{name}")
}

#[cfg(test)]
mod tests {
    use super::Names;
    use pravo_state::{Address, Mode};

    #[test]
    fn names_are_identifiers_and_differ() {
        let own = ["a.b", "a_b", "\"a-b\"", "web[0]", "\"1\"", "\"\""]
            .map(|it| Address::parse(it).unwrap());
        let names = Names::new(own.iter().map(|address| (address, Mode::Managed, "t")));
        let found = own
            .each_ref()
            .map(|address| names.address(address).unwrap());
        assert_eq!(
            found,
            ["t.a_b", "t.a_b-2", "t.a_b-3", "t.web_0", "t._1", "t._"]
        );
    }
}
