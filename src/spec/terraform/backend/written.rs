//! Reads the settings of a backend by the table in `pravo_model::meta`. No error quotes a value.

use pravo_model::meta::{
    BackendSetting, Cloud, CloudSettings, SettingKind, SettingSupport, settings_of,
};
use pravo_model::{Data, Entries};
use pravo_terraform::Host;
use serde_json::json;
use std::collections::BTreeMap;

/// The settings of a backend that are set, by their paths.
pub(super) struct Written<'a> {
    pub(super) rows: &'static [BackendSetting],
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
        let Some(value) = self.values.get(name) else {
            return Ok(None);
        };
        let text = text_of(value).ok_or_else(|| format!("{name}: want a string"))?;
        Ok(Some(text).filter(|it| !it.is_empty()))
    }

    /// Returns a setting that is a list or a set of strings.
    pub(super) fn list(&self, name: &str) -> Result<Vec<String>, String> {
        let texts = match self.values.get(name) {
            None => Some(Vec::new()),
            Some(Data::List(items)) => items.iter().map(text_of).collect(),
            Some(_) => None,
        };
        texts.ok_or_else(|| format!("{name}: want a list of strings"))
    }

    /// Returns a setting that is a map of strings.
    pub(super) fn map(&self, name: &str) -> Result<BTreeMap<String, String>, String> {
        let texts = match self.values.get(name) {
            None => Some(BTreeMap::new()),
            Some(Data::Map(entries)) => entries
                .iter()
                .map(|(key, value)| Some((key.to_owned(), text_of(value)?)))
                .collect(),
            Some(_) => None,
        };
        texts.ok_or_else(|| format!("{name}: want a map of strings"))
    }

    /// Returns all settings that say how to reach and to write the state.
    pub(super) fn for_access(&self) -> Result<CloudSettings, String> {
        let mut all = CloudSettings::default();
        let is_supported = |row: &&BackendSetting| {
            matches!(
                row.support,
                SettingSupport::Access | SettingSupport::Publishing
            )
        };
        for row in self.rows.iter().filter(is_supported) {
            let text = match row.kind {
                SettingKind::Flag if row.support == SettingSupport::Publishing => {
                    self.text_or_variable(row.name)?.map(|it| it.to_lowercase())
                }
                _ if !self.values.contains_key(row.name) => None,
                SettingKind::List => Some(json!(self.list(row.name)?).to_string()),
                SettingKind::Map => Some(json!(self.map(row.name)?).to_string()),
                SettingKind::Text | SettingKind::Flag | SettingKind::Secret => {
                    self.text(row.name)?
                }
            };
            if let Some(text) = text {
                all.insert(row, text);
            }
        }
        Ok(all)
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
                "{name} is not set; run {}",
                self.host
                    .command_hints()
                    .quote(&format!("init -backend-config={name}=VALUE"))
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

fn text_of(value: &Data) -> Option<String> {
    match value {
        Data::String(text) => Some(text.clone()),
        Data::Bool(flag) => Some(flag.to_string()),
        Data::Number(number) => Some(number.to_string()),
        _ => None,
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

/// Refuses each setting and variable that pravo does not support, since it may say where the state
/// is, who can read it, or how it is encrypted.
pub(super) fn check_supported(
    kind: &str,
    settings: &Entries,
    host: &dyn Host,
) -> Result<(), String> {
    if is_checked_on_load(kind) {
        check_all(&Written::new(kind, settings, host))?;
    }
    Ok(())
}

/// Returns false for a backend whose state can be given to pravo as a copy. The settings of a
/// server are checked only when it is asked.
fn is_checked_on_load(kind: &str) -> bool {
    kind == "local" || Cloud::of_backend(kind).is_some()
}

/// Refuses the first setting or variable that pravo does not support.
pub(super) fn check_all(written: &Written<'_>) -> Result<(), String> {
    check_written_names(written)?;

    for row in written.rows {
        if let SettingSupport::Refused(advice) = row.support
            && let Some((variable, value)) = written.variable(row.name)
            && !changes_nothing(&value)
        {
            return Err(format!("pravo does not support {variable}; {advice}"));
        }
    }
    Ok(())
}

/// Refuses each setting of a backend that is misspelt, or that pravo does not support.
///
/// # Errors
/// Returns a sentence that names the first one.
pub fn check_names(kind: &str, settings: &Entries, host: &dyn Host) -> Result<(), String> {
    if is_checked_on_load(kind) {
        check_written_names(&Written::new(kind, settings, host))?;
    }
    Ok(())
}

fn check_written_names(written: &Written<'_>) -> Result<(), String> {
    for (name, value) in &written.values {
        let changes_nothing = text_of(value).is_some_and(|it| changes_nothing(&it));
        let row = written.rows.iter().find(|row| row.name == name);
        let advice = match row.map(|row| row.support) {
            _ if changes_nothing => continue,
            Some(SettingSupport::Refused(advice)) => advice,
            Some(_) => continue,
            None => "check its spelling, or leave it out",
        };
        return Err(format!(
            "pravo does not support the setting {name}; {advice}"
        ));
    }
    Ok(())
}

/// Returns true for a value that turns a refused setting off, or names Google's usual domain.
fn changes_nothing(value: &str) -> bool {
    matches!(value, "" | "false" | "googleapis.com")
}
