//! The outputs of a root, which are stored as `outputs.json`.

mod types;

use crate::json::{self, Fields, pretty};
use crate::{Address, Data, Step, Type};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// The key that marks a recorded output as sensitive.
const SENSITIVE: &str = "$sensitive";

/// The key of the types, which is no address. They are stored like a sensitive output, because the
/// type of an object shows its keys.
const TYPES: &str = "#types";

/// One recorded output.
#[derive(Clone, PartialEq)]
pub struct Output {
    /// Its value, as JSON in canonical form.
    pub value: Value,
    /// True if it is hidden in listings and withheld from other roots.
    pub sensitive: bool,
    /// Its type in Terraform's language, if it is a list, set, tuple, map or object. Without one,
    /// only the value tells the type, as in a root in CUE.
    pub kind: Option<Type>,
}

impl Output {
    /// Creates an output.
    ///
    /// # Errors
    /// Fails if the value is a struct whose only key is `$sensitive`, which would be mistaken for a
    /// sensitive output.
    pub fn new(value: Value, sensitive: bool) -> Result<Self, String> {
        if hidden(&value).is_some() {
            return Err(format!(
                "an output can't be a struct whose one key is {SENSITIVE}"
            ));
        }
        Ok(Self {
            value: json::canonical(value),
            sensitive,
            kind: None,
        })
    }

    /// Returns the output with a type, if its value has that type.
    #[must_use]
    pub fn with_type(self, kind: Option<Type>) -> Self {
        let kind = kind.and_then(Self::type_to_record);
        Self {
            kind: kind.filter(|it| types::conforms(&self.value, it)),
            ..self
        }
    }

    /// Returns a type unless every value shows it, or it is nested too deeply to be read again.
    pub fn type_to_record(kind: Type) -> Option<Type> {
        types::is_worth_recording(&kind).then_some(kind)
    }

    /// Returns true if two types are the same wherever both are decided.
    pub fn have_same_type(one: Option<&Type>, other: Option<&Type>) -> bool {
        one.zip(other)
            .is_none_or(|(one, other)| types::agree(one, other))
    }

    /// Returns true if it has no type, and an array that may have been a set.
    pub fn may_hide_set(&self) -> bool {
        self.kind.is_none() && types::has_array(&self.value)
    }
}

impl fmt::Debug for Output {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.sensitive {
            return f.write_str("Output(sensitive)");
        }
        write!(f, "Output({})", self.value)
    }
}

/// All recorded outputs, by the address of the output.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Outputs(pub BTreeMap<String, Output>);

/// The changes that one run makes to the outputs. All other outputs are left as they are.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct OutputEdits {
    /// New or changed outputs.
    pub set: BTreeMap<String, Output>,
    /// Outputs that are gone.
    pub removed: Vec<String>,
}

/// The outputs of another root that a text reads, whether they exist or not.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OutputNames {
    /// True if it reads them as a whole, and so future ones too.
    is_all: bool,
    named: BTreeSet<String>,
}

impl OutputNames {
    /// Adds a reference to one output, or without a name to all.
    pub fn insert(&mut self, name: Option<&str>) {
        self.is_all |= name.is_none();
        self.named.extend(name.map(str::to_owned));
    }

    /// Adds those of another text.
    pub fn merge(&mut self, other: &Self) {
        self.is_all |= other.is_all;
        self.named.extend(other.named.iter().cloned());
    }

    /// Returns true if an output is read.
    pub fn contains(&self, name: &str) -> bool {
        self.is_all || self.named.contains(name)
    }

    /// Returns true if none is read.
    pub fn is_empty(&self) -> bool {
        !self.is_all && self.named.is_empty()
    }
}

/// The outputs of a root as other roots see them.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct PublishedOutputs {
    /// The values by name.
    pub values: Map<String, Value>,
    /// The names of the sensitive outputs, whose values are left out.
    pub sensitive: Vec<String>,
    /// In a preview, the values that their root plans for some of `values`. They may be unknown,
    /// and are never saved.
    #[serde(skip)]
    pub planned: BTreeMap<String, Data>,
}

impl PublishedOutputs {
    /// Returns the name under which other roots see an output: the label of a top-level one, and
    /// the address of any other.
    pub fn name_of(address: &str) -> String {
        match Address::parse(address).map(|it| it.steps()).as_deref() {
            Ok([Step::Field(label)]) if !label.contains(['.', '[']) => label.clone(),
            _ => address.to_owned(),
        }
    }

    /// Returns the values as one struct, with the planned ones in their places.
    ///
    /// # Errors
    /// Fails if a value is past a limit.
    pub fn into_data(self) -> Result<Data, json::Error> {
        let mut all = json::from_plain(&self.values.into())?;
        if let Data::Map(entries) = &mut all {
            for (name, value) in self.planned {
                entries.insert(name.as_str(), value);
            }
        }
        Ok(all)
    }
}

impl Outputs {
    /// Returns the outputs for other roots.
    pub fn published(self) -> PublishedOutputs {
        let mut published = PublishedOutputs::default();
        for (address, output) in self.0 {
            let name = PublishedOutputs::name_of(&address);
            if output.sensitive {
                published.sensitive.push(name)
            } else {
                published.values.extend([(name, output.value)])
            }
        }
        published
    }

    /// Applies the changes of a run.
    pub fn merge(&mut self, changes: &OutputEdits) {
        for name in &changes.removed {
            self.0.remove(name);
        }
        self.0.extend(changes.set.clone());
    }

    /// Returns the outputs as one JSON object of names and bare values, sensitive ones included.
    pub fn bare(&self) -> Value {
        let entries = self.0.iter();
        entries
            .map(|(name, output)| (name.clone(), output.value.clone()))
            .collect()
    }

    /// Returns the canonical text.
    pub fn to_text(&self) -> String {
        let mut entries: Map<String, Value> = self
            .0
            .iter()
            .map(|(name, output)| {
                if output.sensitive {
                    (name.clone(), json!({SENSITIVE: output.value.clone()}))
                } else {
                    (name.clone(), output.value.clone())
                }
            })
            .collect();

        let types = Map::from_iter(self.0.iter().filter_map(|(name, output)| {
            Some((name.clone(), json::type_to_json(output.kind.as_ref()?)))
        }));
        if !types.is_empty() {
            entries.insert(TYPES.to_owned(), json!({SENSITIVE: types}));
        }
        pretty(&Value::Object(entries))
    }

    /// Parses the stored outputs.
    ///
    /// # Errors
    /// Fails if the text is invalid.
    pub fn parse(bytes: &[u8]) -> Result<Self, String> {
        let mut entries = Fields::parse(bytes)?.rest();
        if entries
            .get("$sealed")
            .is_some_and(|seal| seal.get("signature").is_some())
        {
            return Err("is sealed, though the state is not".to_owned());
        }

        let types = entries.shift_remove(TYPES).unwrap_or_default();
        let mut outputs = BTreeMap::new();
        for (name, value) in entries {
            let kind = types[SENSITIVE].get(&name).map(json::type_from_json);
            let kind = kind
                .transpose()
                .map_err(|_| format!("has a damaged type of the output {name}"))?;

            let value = json::canonical(value);
            let output = Output {
                sensitive: hidden(&value).is_some(),
                value: hidden(&value).cloned().unwrap_or(value),
                kind: None,
            };
            outputs.insert(name, output.with_type(kind));
        }
        Ok(Self(outputs))
    }
}

/// Returns the value of a sensitive output in its recorded form.
fn hidden(value: &Value) -> Option<&Value> {
    let object = value.as_object().filter(|object| object.len() == 1)?;
    object.get(SENSITIVE)
}

#[cfg(test)]
mod tests;
