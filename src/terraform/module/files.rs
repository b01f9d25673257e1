//! Finds and reads the files of a folder.

use crate::error::{Error, Result};
use crate::host::Host;
use crate::limits::check_bytes;
use crate::source::Source;
use pravo_hcl::Body;
use std::collections::BTreeSet;

/// Returns the names in the root.
pub(super) fn names(host: &dyn Host) -> Result<BTreeSet<String>> {
    let names = host
        .list(".")
        .map_err(|error| Error::invalid(format!("cannot read {}: {error}", host.root())))?;
    Ok(names.into_iter().collect())
}

/// Returns the names of the configuration files. `x.tofu` hides `x.tf`.
pub(super) fn configuration(names: &BTreeSet<String>) -> impl Iterator<Item = &String> {
    names.iter().filter(|name| {
        let plain = name.strip_suffix(".json").unwrap_or(name);
        match plain.rsplit_once('.') {
            _ if name.starts_with('.') => false,
            Some((stem, "tf")) => !names.contains(&format!("{stem}.tofu{}", &name[plain.len()..])),
            Some((_, ending)) => ending == "tofu",
            None => false,
        }
    })
}

/// Reads and parses a configuration file.
pub(super) fn parse(host: &dyn Host, name: &str) -> Result<(Source, Body)> {
    let source = read(host, name)?;
    let refuse = |what: &str| Err(Error::unsupported(what).at(source.span(&(0..0))));
    match name.rsplit_once('.') {
        Some((_, "json")) => return refuse("configuration in JSON"),
        Some((stem, _)) if stem == "override" || stem.ends_with("_override") => {
            return refuse("override files");
        }
        _ => {}
    }

    let body = source.parse(pravo_hcl::parse)?;
    Ok((source, body))
}

pub(super) fn read(host: &dyn Host, name: &str) -> Result<Source> {
    let bytes = host
        .read(name)
        .map_err(|error| Error::invalid(format!("cannot read {name}: {error}")))?;
    check_bytes(bytes.len()).map_err(|error| error.about(name))?;

    match str::from_utf8(&bytes) {
        Ok(text) => Ok(Source::new(name, text)),
        Err(_) => Err(Error::invalid(format!("{name} is not UTF-8")).with_help("save it as UTF-8")),
    }
}
