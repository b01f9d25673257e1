//! Reads the settings of a backend by the table in `pravo_state::meta`. No error quotes a value.

use pravo_state::meta::{Cloud, Purpose, Setting, settings_of};
use pravo_state::{Data, Entries};
use pravo_terraform::Host;
use std::collections::BTreeMap;

/// The settings of a backend that are set, by their paths.
pub(super) struct Written<'a> {
    pub(super) rows: &'static [Setting],
    pub(super) values: BTreeMap<String, &'a Data>,
    pub(super) host: &'a dyn Host,
}

impl<'a> Written<'a> {
    pub(super) fn new(kind: &str, settings: &'a Entries, host: &'a dyn Host) -> Self {
        let rows = settings_of(kind).unwrap_or_default();
        let has_rows_below = |name: &str| {
            let mut parents = rows.iter().filter_map(|row| row.name.split_once('.'));
            parents.any(|(parent, _)| parent == name)
        };

        let mut values = BTreeMap::new();
        for (name, value) in settings {
            match value {
                Data::Map(inner) if has_rows_below(name) => {
                    values.extend(inner.iter().map(|(key, it)| (format!("{name}.{key}"), it)));
                }
                _ => drop(values.insert(name.to_owned(), value)),
            }
        }
        values.retain(|_, value| is_set(value));
        Self { rows, values, host }
    }

    /// Returns a setting as it is written.
    pub(super) fn text(&self, name: &str) -> Result<Option<String>, String> {
        match self.values.get(name) {
            None => Ok(None),
            Some(Data::String(text)) => Ok(Some(text.clone()).filter(|it| !it.is_empty())),
            Some(Data::Bool(flag)) => Ok(Some(flag.to_string())),
            Some(Data::Number(number)) => Ok(Some(number.to_string())),
            Some(_) => Err(format!("{name}: want a string")),
        }
    }

    /// Returns the first of a setting's variables that is not empty, with its value.
    pub(super) fn variable(&self, name: &str) -> Option<(&'static str, String)> {
        let row = self.rows.iter().find(|row| row.name == name)?;
        row.variables.iter().find_map(|variable| {
            let value = self.host.variable(variable)?.trim().to_owned();
            (!value.is_empty()).then_some((*variable, value))
        })
    }

    /// Returns a setting, or else the value of its variable.
    pub(super) fn text_or_variable(&self, name: &str) -> Result<Option<String>, String> {
        let variable = || self.variable(name).map(|(_, value)| value);
        Ok(self.text(name)?.or_else(variable))
    }

    pub(super) fn required(
        &self,
        name: &str,
        is_valid: fn(&str) -> bool,
    ) -> Result<String, String> {
        match self.text(name)? {
            Some(text) if is_valid(&text) => Ok(text),
            Some(_) => Err(format!("the {name} is not valid")),
            None => Err(format!(
                "{name} is not set; run \"pravo init -backend-config={name}=VALUE\""
            )),
        }
    }

    pub(super) fn flag(&self, name: &str) -> Result<bool, String> {
        match self.text(name)?.as_deref() {
            Some("true" | "1") => Ok(true),
            Some("false" | "0") | None => Ok(false),
            Some(_) => Err(format!("{name}: want true or false")),
        }
    }
}

/// Returns false for a value that stands for no setting. An empty string is kept, because it is not
/// the default of `workspace_key_prefix`.
fn is_set(value: &Data) -> bool {
    match value {
        Data::Null => false,
        Data::List(items) => !items.is_empty(),
        Data::Map(entries) => entries.iter().any(|(_, it)| is_set(it)),
        _ => true,
    }
}

/// Refuses each setting and variable that pravo would not obey, since it may say where the state
/// is, who can read it, or how it is encrypted.
pub(super) fn check_supported(
    kind: &str,
    settings: &Entries,
    host: &dyn Host,
) -> Result<(), String> {
    if kind != "local" && Cloud::of_backend(kind).is_none() {
        return Ok(());
    }

    let written = Written::new(kind, settings, host);
    for (name, value) in &written.values {
        let changes_nothing = matches!(value, Data::Bool(false))
            || matches!(
                (name.as_str(), value.as_str()),
                (_, Some("")) | ("acl", Some("private"))
            );
        let row = written.rows.iter().find(|row| row.name == name);
        let advice = match row.map(|row| row.purpose) {
            _ if changes_nothing => continue,
            Some(Purpose::Place | Purpose::Access | Purpose::Unneeded) => continue,
            Some(Purpose::Refused(advice)) => advice,
            None => "check its spelling, or leave it out",
        };
        return Err(format!(
            "pravo does not support the setting {name}; {advice}"
        ));
    }

    for row in written.rows {
        if let Purpose::Refused(advice) = row.purpose
            && let Some((variable, _)) = written.variable(row.name)
        {
            return Err(format!("pravo does not support {variable}; {advice}"));
        }
    }
    Ok(())
}
