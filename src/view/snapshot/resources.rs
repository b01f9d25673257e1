//! The records of a snapshot, with the indexes for searching them and following their edges.

use pravo_engine::state::RecordedResource;
use pravo_engine::{Address, Diagnostic, Error, State};
use pravo_render::Syntax;
use serde_json::Value;
use std::cmp::Ordering;
use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, OnceLock};

/// One record.
pub(crate) struct Resource {
    pub(crate) record: RecordedResource,
    search_text: OnceLock<Box<str>>,
}

impl Resource {
    /// Returns its address, its type and its values that are not sensitive, in lower case.
    pub(crate) fn search_text(&self, state: &State, syntax: Syntax) -> &str {
        self.search_text.get_or_init(|| {
            let record = &self.record;
            let name = syntax.address(record.address(), record.mode(), record.type_name());

            let mut text = format!("{name}\n{}", record.type_name());
            for (_, value) in public_values(state, record) {
                text.extend(["\n", &value]);
            }
            text.to_lowercase().into()
        })
    }
}

/// Returns the strings and numbers of a record that are not sensitive, each with its attribute.
pub(crate) fn public_values(state: &State, record: &RecordedResource) -> Vec<(String, String)> {
    let mut found = Vec::new();
    for attribute in state.attributes(record) {
        let name = attribute.name;
        let mut open = Vec::from_iter(attribute.value);
        while let Some(value) = open.pop() {
            match value {
                Value::String(text) => found.push((name.clone(), text)),
                Value::Number(number) => found.push((name.clone(), number.to_string())),
                Value::Array(items) => open.extend(items),
                Value::Object(entries) => open.extend(entries.into_iter().map(|it| it.1)),
                Value::Null | Value::Bool(_) => {}
            }
        }
    }
    found
}

/// All records.
#[derive(Default)]
pub(crate) struct Resources {
    /// In natural order.
    all: Vec<Arc<Resource>>,
    positions: HashMap<Address, usize>,
    dependents: OnceLock<HashMap<Address, Vec<Address>>>,
    /// The number of records of each type.
    pub(crate) types: BTreeMap<String, usize>,
    /// The number of records of each provider.
    pub(crate) providers: BTreeMap<String, usize>,
    pub(crate) drifted: usize,
    pub(crate) gone: usize,
    /// The types whose schemas are not in this checkout.
    unknown_types: Vec<String>,
}

impl Resources {
    /// Reads the records. Those that have not changed are shared with `last`.
    pub(super) fn read(state: &State, last: &Self, errors: &mut Vec<Error>) -> Result<Self, Error> {
        let records = state.readable_records()?;
        errors.extend(records.unreadable);
        let mut resources = Self::default();
        for record in records.found {
            let count = resources
                .types
                .entry(record.type_name().to_owned())
                .or_default();
            if *count == 0 && !state.has_schema(&record) {
                resources.unknown_types.push(record.type_name().to_owned());
            }
            *count += 1;
            *resources
                .providers
                .entry(record.provider().to_owned())
                .or_default() += 1;
            resources.drifted += usize::from(record.drifted_at().is_some());
            resources.gone += usize::from(record.is_gone());
            // Once a missing schema is there, more values can be searched.
            let known = last.get(record.address()).filter(|known| {
                known.record == record
                    && !last.unknown_types.iter().any(|it| it == record.type_name())
            });
            resources.all.push(known.cloned().unwrap_or_else(|| {
                let search_text = OnceLock::new();
                Arc::new(Resource {
                    record,
                    search_text,
                })
            }));
        }
        resources
            .all
            .sort_by(|a, b| natural_order(a.record.address(), b.record.address()));
        let addresses = resources.all.iter().map(|it| it.record.address().clone());
        resources.positions = addresses.zip(0..).collect();
        Ok(resources)
    }

    pub(crate) fn all(&self) -> &[Arc<Resource>] {
        &self.all
    }

    pub(crate) fn get(&self, address: &Address) -> Option<&Arc<Resource>> {
        self.positions.get(address).map(|at| &self.all[*at])
    }

    pub(crate) fn record(&self, address: &Address) -> Option<&RecordedResource> {
        self.get(address).map(|resource| &resource.record)
    }

    /// Returns the records that depend directly on an address.
    pub(crate) fn dependents(&self, address: &Address) -> &[Address] {
        let all = self.dependents.get_or_init(|| {
            let mut all = HashMap::<Address, Vec<Address>>::new();
            for record in self.all.iter().map(|resource| &resource.record) {
                for dependency in record.dependencies() {
                    all.entry(dependency.clone())
                        .or_default()
                        .push(record.address().clone());
                }
            }
            all
        });
        all.get(address).map_or(&[], Vec::as_slice)
    }

    /// Returns a warning if attributes are hidden for lack of a schema.
    pub(super) fn warning(&self) -> Option<Diagnostic> {
        let names = Vec::from_iter(self.unknown_types.iter().map(|name| &**name));
        (!names.is_empty()).then(|| {
            Diagnostic::warning(format!(
                "The attributes of {} are hidden, because only the provider's schema says which \
                 are sensitive. Run \"pravo init\".",
                pravo_render::text::some_of(&names)
            ))
        })
    }
}

/// Compares addresses so that `web[2]` comes before `web[10]`.
pub(crate) fn natural_order(a: &Address, b: &Address) -> Ordering {
    let (a, b) = (a.as_str().as_bytes(), b.as_str().as_bytes());
    let digits = |text: &[u8]| text.iter().take_while(|it| it.is_ascii_digit()).count();
    let same = a.iter().zip(b).take_while(|(a, b)| a == b).count();
    let shared_digits = a[..same].iter().rev().take_while(|it| it.is_ascii_digit());
    let start = same - shared_digits.count();
    match (digits(&a[start..]), digits(&b[start..])) {
        (0, _) | (_, 0) => a.cmp(b),
        (of_a, of_b) => of_a.cmp(&of_b).then_with(|| a.cmp(b)),
    }
}

#[cfg(test)]
mod tests {
    use super::natural_order;
    use pravo_engine::Address;

    #[test]
    fn numbers_in_addresses_are_sorted_by_value() {
        let sorted = [
            "a", "a.b", "a2", "a2.z", "a10", "a10x", "ab", "w[9]", "w[10]", "w[10].x",
        ];
        let mut addresses = sorted.map(|text| Address::parse(text).unwrap());
        addresses.reverse();
        addresses.sort_by(natural_order);
        assert_eq!(addresses.map(|address| address.to_string()), sorted);
    }
}
