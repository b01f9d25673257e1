//! Reads `pravo.hcl`.

use super::SETTINGS_FILE;
use crate::settings::field::{Field, Value};
use crate::{Position, Settings, SpecErrors};
use pravo_model::{Data, Syntax};
use pravo_terraform::{Host, OwnSetting, own_settings};

/// Returns the settings, unless the file is absent or has none.
pub(super) fn read(host: &dyn Host, workspace: &str) -> Result<Option<Settings>, SpecErrors> {
    // A listing also has a link that leads nowhere, which must not count as no settings.
    let names = host.list_inputs(".").unwrap_or_default();
    if !names.iter().any(|it| it == SETTINGS_FILE) {
        return Ok(None);
    }

    let all = own_settings(host, SETTINGS_FILE, workspace)?;
    let top = Field {
        label: String::new(),
        name: SETTINGS_FILE.to_owned(),
        position: None,
        syntax: Syntax::Terraform,
        value: Value::Group,
        fields: all.into_iter().map(|it| field_of(it, "")).collect(),
    };
    (!top.fields.is_empty())
        .then(|| crate::settings::read::read(&top))
        .transpose()
}

/// A group may be written as a block or as an object.
fn field_of(setting: OwnSetting, prefix: &str) -> Field {
    let OwnSetting {
        name: label,
        position,
        value,
        mut inner,
    } = setting;
    let value = match value {
        None => Value::Group,
        Some(Data::Map(entries)) => {
            inner.extend(entries.iter().map(|(name, it)| entry(name, it, &position)));
            Value::Group
        }
        Some(Data::List(items)) => {
            let indexed = items.iter().enumerate();
            inner.extend(indexed.map(|(index, it)| entry(&index.to_string(), it, &position)));
            Value::List
        }
        Some(Data::String(text)) => Value::Text(text),
        Some(Data::Bool(flag)) => Value::Flag(flag),
        Some(_) => Value::Other,
    };

    let name = format!("{prefix}{label}");
    Field {
        fields: inner
            .into_iter()
            .map(|it| field_of(it, &format!("{name}.")))
            .collect(),
        position: Some(position),
        syntax: Syntax::Terraform,
        label,
        name,
        value,
    }
}

fn entry(name: &str, value: &Data, position: &Position) -> OwnSetting {
    OwnSetting {
        name: name.to_owned(),
        position: position.clone(),
        value: Some(value.clone()),
        inner: Vec::new(),
    }
}
