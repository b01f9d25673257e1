//! Finds the declared resource that each instance of a state file belongs to.

use super::{Instance, Tfstate};
use pravo_model::{Address, Record, Step};
use std::collections::{BTreeMap, HashMap};
use std::fmt;

/// A resource of the specification.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Declared<'a> {
    /// Its type.
    pub(crate) kind: &'a str,
    /// The source of its provider, with the host.
    pub(crate) source: &'a str,
}

/// The reason why an instance is not imported.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum LeftOut {
    /// The specification has no resource of that type and name.
    Undeclared,
    /// Type and name fit several resources, or several instances.
    Ambiguous,
    /// The resource is built by another provider than the one of this source.
    OtherProvider(Address, String),
    /// The resource has a record.
    Recorded(Address),
    /// The record at this address is of the same object.
    RecordedElsewhere(Address),
    /// Only replaced objects are left of it.
    OnlyDeposed,
    /// Its attributes are in the flat format of Terraform 0.11.
    Flat,
}

impl fmt::Display for LeftOut {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const APPLY: &str = "apply once with the tool that wrote the file";
        match self {
            Self::Undeclared => {
                f.write_str("no resource has its type and name; declare it or use -map")
            }
            Self::Ambiguous => f.write_str("its type and name are not unique; use -map"),
            Self::OtherProvider(addr, source) => write!(
                f,
                "{addr} is not built from {source}; use -map if its provider is the same"
            ),
            Self::Recorded(addr) => write!(f, "{addr} has a record already"),
            Self::RecordedElsewhere(addr) => write!(
                f,
                "an object with its id is recorded as {addr}; move that record, or use $import"
            ),
            Self::OnlyDeposed => {
                write!(f, "it has only deposed objects, which still exist; {APPLY}")
            }
            Self::Flat => write!(f, "its attributes are in an older form; {APPLY}"),
        }
    }
}

/// Maps each address in the file to its address in the specification, or to the reason why it has
/// none.
type Places<'a> = BTreeMap<&'a str, Result<Address, LeftOut>>;

/// Gives each instance an address: the one in the map; else that of the resource with its type and
/// path; else that of the only resource with its type, name and key.
///
/// # Errors
/// Fails if an entry of the map does not match the file or the specification.
pub(crate) fn places<'a>(
    file: &'a Tfstate,
    mut free: HashMap<&Address, Declared<'_>>,
    map: &BTreeMap<String, Address>,
) -> Result<Places<'a>, String> {
    for (name, addr) in map {
        let instance = file
            .instances
            .get(name)
            .ok_or_else(|| format!("the state file has no resource {name}"))?;
        let Some(Declared { kind, .. }) = free.remove(addr) else {
            return Err(match map.values().filter(|other| *other == addr).count() {
                1 => format!("the specification declares no resource {addr}"),
                _ => format!("{addr} is given to more than one instance"),
            });
        };
        if instance.record.origin.type_name != kind {
            return Err(format!("{addr} is of type {kind}, and {name} is not"));
        }
    }
    let mut places = Places::new();
    let mut open = Vec::new();
    for (name, instance) in &file.instances {
        match map.get(name) {
            Some(addr) => places.extend([(name.as_str(), Ok(addr.clone()))]),
            None => open.push((name.as_str(), instance)),
        }
    }
    for by in [By::Path, By::Name] {
        pair(by, &open, &mut free, &mut places);
        open.retain(|(name, _)| !places.contains_key(name));
    }
    places.extend(
        open.into_iter()
            .map(|(name, _)| (name, Err(LeftOut::Undeclared))),
    );
    // Instances that can't be imported are removed only now, so that no instance with the same name
    // is paired with their resources.
    let unfit = file
        .instances
        .iter()
        .filter_map(|(name, instance)| Some((name.as_str(), Err(instance.unfit.clone()?))));
    places.extend(unfit);
    Ok(places)
}

/// The part of the address by which an instance is matched to a resource of its type.
#[derive(Clone, Copy)]
enum By {
    Path,
    Name,
}

/// Pairs each instance and resource that match only each other.
fn pair<'a>(
    by: By,
    open: &[(&'a str, &Instance)],
    free: &mut HashMap<&Address, Declared<'_>>,
    places: &mut Places<'a>,
) {
    let mut resources = HashMap::<(&str, Vec<Step>), Vec<&Address>>::new();
    for (addr, declared) in free.iter() {
        let steps = addr.steps();
        let starts = match by {
            By::Path => 0..1,
            By::Name => steps.len().saturating_sub(2)..steps.len(),
        };
        for start in starts {
            resources
                .entry((declared.kind, steps[start..].to_vec()))
                .or_default()
                .push(addr);
        }
    }
    let mut claims = HashMap::<&Address, Vec<(&str, &Record)>>::new();
    for (
        name,
        Instance {
            record,
            module_steps,
            ..
        },
    ) in open
    {
        let steps = match by {
            By::Path => record.addr.steps(),
            By::Name => record.addr.steps().split_off(*module_steps),
        };
        match resources
            .get(&(&record.origin.type_name, steps))
            .map(Vec::as_slice)
        {
            None => {}
            Some([addr]) => claims.entry(addr).or_default().push((name, record)),
            Some(_) => places.extend([(*name, Err(LeftOut::Ambiguous))]),
        }
    }
    for (addr, claims) in claims {
        for (name, record) in &claims {
            let place = if claims.len() > 1 {
                Err(LeftOut::Ambiguous)
            } else if is_same_provider(&record.origin.provider, free[addr].source) {
                Ok(addr.clone())
            } else {
                Err(LeftOut::OtherProvider(
                    addr.clone(),
                    record.origin.provider.to_string(),
                ))
            };
            places.insert(name, place);
        }
        free.remove(addr);
    }
}

fn is_same_provider(recorded: &str, declared: &str) -> bool {
    fn short(source: &str) -> &str {
        pravo_model::terraform::public_name(source).unwrap_or(source)
    }
    // Old files have the name alone, or "-" for the namespace.
    let recorded = short(recorded);
    recorded.eq_ignore_ascii_case(short(declared))
        || declared.rsplit('/').next() == Some(recorded.trim_start_matches("-/"))
}

#[cfg(test)]
mod tests {
    use super::is_same_provider;

    #[test]
    fn knows_a_provider_by_each_form_of_its_name() {
        for host in ["registry.opentofu.org/", "registry.terraform.io/", ""] {
            let is_null = |name| is_same_provider(&format!("{host}{name}"), "hashicorp/null");
            assert_eq!(["HashiCorp/null", "-/null", "null"].map(is_null), [true; 3]);
            assert_eq!(
                ["other/null", "-/time", "a.example/hashicorp/null"].map(is_null),
                [false; 3]
            );
        }
    }
}
