//! Looks up a setting of Azure or Google in the specification, and else in the environment.

use crate::Options;
use crate::failure::Failure;
use crate::secrets::Secrets;
use pravo_model::BucketLocation;
use pravo_model::encoding::decode;
use pravo_model::meta::SettingKind;
use std::collections::HashMap;
use std::path::PathBuf;

pub(super) struct Settings {
    pub(super) location: BucketLocation,
    pub(super) variables: HashMap<String, String>,
    pub(super) secrets: Secrets,
    directory: PathBuf,
}

impl Settings {
    pub(super) fn new(location: &BucketLocation, options: &Options) -> Self {
        Self {
            location: location.clone(),
            variables: options.variables.clone(),
            secrets: options.logins.secrets.clone(),
            directory: options.directory.clone(),
        }
    }

    /// Returns a setting. If it is a secret, messages mask it from now on.
    pub(super) fn text(&self, name: &str) -> Option<&str> {
        let setting = self.location.cloud.setting(name)?;
        let written = self.location.settings.get(name);
        let value = written.or_else(|| self.variable(setting.variables))?.trim();

        if setting.kind == SettingKind::Secret {
            self.secrets.add(value);
        }
        Some(value)
    }

    pub(super) fn flag(&self, name: &str) -> Result<Option<bool>, Failure> {
        match self.text(name).map(str::to_ascii_lowercase).as_deref() {
            None => Ok(None),
            Some("true" | "1") => Ok(Some(true)),
            Some("false" | "0") => Ok(Some(false)),
            Some(_) => Err(Failure::permanent(format!(
                "{}: want true or false",
                self.label(name)
            ))),
        }
    }

    pub(super) fn is_on(&self, name: &str) -> Result<bool, Failure> {
        Ok(self.flag(name)? == Some(true))
    }

    /// Returns a setting, or else the text of the file that the setting `NAME_file_path` names.
    pub(super) fn text_or_file(&self, name: &str) -> Result<Option<String>, Failure> {
        match self.text(name) {
            Some(text) => Ok(Some(text.to_owned())),
            None => self
                .text(&format!("{name}_file_path"))
                .map(|path| self.read(path))
                .transpose(),
        }
    }

    pub(super) fn required(&self, name: &str) -> Result<String, Failure> {
        self.text_or_file(name)?
            .ok_or_else(|| Failure::permanent(format!("set {}", self.label(name))))
    }

    /// Returns the first of some variables that is not empty.
    pub(super) fn variable(&self, names: &[&str]) -> Option<&str> {
        names
            .iter()
            .filter_map(|name| self.variables.get(*name))
            .map(|value| value.trim())
            .find(|value| !value.is_empty())
    }

    /// Reads a file, without a byte order mark or white space around its text.
    pub(super) fn read(&self, path: &str) -> Result<String, Failure> {
        let file = match (path.strip_prefix("~/"), self.variable(&["HOME"])) {
            (Some(rest), Some(home)) => PathBuf::from(home).join(rest),
            _ => self.directory.join(path),
        };

        match std::fs::read(file) {
            Ok(bytes) => Ok(decode(bytes).text.trim().to_owned()),
            Err(error) => Err(Failure::permanent(format!("cannot read {path}: {error}"))),
        }
    }

    /// Names a setting together with its usual variable.
    fn label(&self, name: &str) -> String {
        match self
            .location
            .cloud
            .setting(name)
            .and_then(|it| it.variables.first())
        {
            Some(variable) => format!("{name} or {variable}"),
            None => name.to_owned(),
        }
    }
}
