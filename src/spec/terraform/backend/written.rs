//! Reads the settings of a backend one by one, and refuses those that are left.

use crate::terraform::Initialised;
use pravo_state::{Data, Entries};

/// The settings that say which state it is.
const PLACE: [&str; 8] = [
    "storage_account_name",
    "container_name",
    "prefix",
    "bucket",
    "key",
    "workspace_key_prefix",
    "path",
    "workspace_dir",
];

/// The settings that have not been read yet. No error quotes a value.
#[derive(Default)]
pub(super) struct Written(pub(super) Entries);

impl Written {
    pub(super) fn complete(&mut self, kind: &str, initialised: &Initialised) -> Result<(), String> {
        const ADVICE: &str =
            "say which state is meant with \"pravo init -reconfigure\" and any -backend-config";
        if initialised.kind != kind {
            return Err(format!(
                "the folder was initialised for {}; {ADVICE}",
                initialised.kind
            ));
        }

        for (name, given) in initialised.settings.iter().filter(|(_, it)| !it.is_null()) {
            let written = self
                .0
                .get(name)
                .filter(|it| !it.is_null() && it.as_str() != Some(""));
            match written.filter(|_| initialised.is_of_terraform) {
                Some(written) if written != given && PLACE.contains(&name) => {
                    return Err(format!(
                        "Terraform was initialised with another {name}; {ADVICE}"
                    ));
                }
                Some(_) => {}
                None => drop(self.0.insert(name, given.clone())),
            }
        }
        Ok(())
    }

    pub(super) fn text(&mut self, name: &str) -> Result<Option<String>, String> {
        match self.0.remove(name).unwrap_or_default() {
            Data::Null => Ok(None),
            Data::String(text) => Ok(Some(text).filter(|it| !it.is_empty())),
            Data::Bool(flag) => Ok(Some(flag.to_string())),
            Data::Number(number) => Ok(Some(number.to_string())),
            _ => Err(format!("{name}: want a string")),
        }
    }

    pub(super) fn required(
        &mut self,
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

    pub(super) fn flag(&mut self, name: &str) -> Result<bool, String> {
        match self.text(name)?.as_deref() {
            Some("true" | "1") => Ok(true),
            Some("false" | "0") | None => Ok(false),
            Some(_) => Err(format!("{name}: want true or false")),
        }
    }

    pub(super) fn nested(&mut self, name: &str) -> Result<Self, String> {
        match self.0.remove(name).unwrap_or_default() {
            Data::Null => Ok(Self::default()),
            Data::Map(entries) => Ok(Self(entries)),
            _ => Err(format!("{name}: want an object")),
        }
    }

    /// Refuses any other setting, since it may be about who can read the state.
    pub(super) fn finish(&self) -> Result<(), String> {
        match self
            .0
            .iter()
            .find(|(_, value)| !matches!(value, Data::Null | Data::Bool(false)))
        {
            Some((name, _)) => Err(format!(
                "pravo does not support the setting {name}; leave it out, and use the \
                 variables of the cloud"
            )),
            None => Ok(()),
        }
    }
}
