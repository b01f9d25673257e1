//! Keeps the objects of `test_thing` in the directory that `TEST_CLOUD` names, as a cloud would.
//!
//! | File | Content |
//! |---|---|
//! | `objects/ID` | The attributes of an object, with its write-only `secret`. |
//! | `journal` | One line for the start of each change, and one for its successful end. |
//! | `fault` | A test writes `{"name": PREFIX, "effect": "fail", "fail_delete" or "hang"}` here. |
//! | `hanging` | Appears once a change is made and will never be answered. |
//!
//! No `id` is used twice, and each change of an object gives it a new `mode`.

use crate::log::append;
use crate::script::shown;
use pravo_model::Data;
use serde::Deserialize;
use serde_json::{Value, json};
use std::fs;
use std::path::PathBuf;
use std::time::Duration;

/// Two deletes that nothing orders overlap in the journal, because each takes this long.
const DELETE_TIME: Duration = Duration::from_millis(15);

#[derive(Deserialize)]
struct Fault {
    name: String,
    effect: Effect,
}

#[derive(Clone, Copy, Deserialize, PartialEq)]
#[serde(rename_all = "snake_case")]
enum Effect {
    Fail,
    FailDelete,
    Hang,
}

pub(crate) struct Cloud(PathBuf);

impl Cloud {
    /// Returns `None` unless the test has asked for a cloud.
    pub(crate) fn get() -> Option<Self> {
        std::env::var_os("TEST_CLOUD").map(|dir| Self(dir.into()))
    }

    /// Returns an object with its present `note`, or null if it is gone.
    pub(crate) fn read(&self, state: Data) -> Data {
        let Ok(bytes) = fs::read(self.path_of(&state)) else {
            return Data::Null;
        };
        let stored: Value = serde_json::from_slice(&bytes).unwrap();
        let note = stored["note"].as_str().map_or(Data::Null, Data::from);
        with(state, "note", note)
    }

    /// Returns a planned object whose `mode` is unknown if anything else changes.
    pub(crate) fn plan(prior: &Data, planned: Data) -> Data {
        if planned == *prior {
            return planned;
        }
        with(planned, "mode", Data::Unknown)
    }

    /// Makes a change. Returns the new state, or the reason why the object stays as it was.
    pub(crate) async fn change(
        &self,
        prior: &Data,
        planned: Data,
        config: &Data,
    ) -> Result<Data, &'static str> {
        let number = self.next_number();
        let planned = with(planned, "mode", format!("mode{number}").into());
        let (verb, object) = match (prior.is_null(), planned.is_null()) {
            (true, _) => ("create", with(planned, "id", format!("id{number}x").into())),
            (false, false) => ("update", planned),
            (false, true) => ("delete", prior.clone()),
        };

        let mut stored = shown(&object);
        stored["secret"] = config.get("secret").map_or(Value::Null, shown);
        let record = |has_ended: bool| {
            let entry = json!({"verb": verb, "has_ended": has_ended, "object": stored});
            append(&self.0.join("journal"), &entry);
        };
        record(false);

        let path = self.path_of(&object);
        let effect = self.effect_on(&object);
        match (verb, effect) {
            (_, Some(Effect::Fail)) | ("delete", Some(Effect::FailDelete)) => {
                return Err("the cloud is out of order");
            }
            ("update", _) if !path.exists() => return Err("the cloud has no such object"),
            ("delete", _) => {
                tokio::time::sleep(DELETE_TIME).await;
                fs::remove_file(path).ok();
            }
            _ => {
                // A kill must not leave half an object.
                let draft = self.0.join(format!("numbers/{number}"));
                fs::write(&draft, stored.to_string()).unwrap();
                fs::hard_link(&draft, draft.with_extension("new")).unwrap();
                fs::rename(draft.with_extension("new"), path).unwrap();
            }
        }
        record(true);

        if effect == Some(Effect::Hang) {
            self.hang().await;
        }
        Ok(if verb == "delete" { Data::Null } else { object })
    }

    /// Returns a number that no call of any process has had.
    pub(crate) fn next_number(&self) -> usize {
        let numbers = self.0.join("numbers");
        let first = fs::read_dir(&numbers).unwrap().count();
        let is_free = |it: &usize| fs::File::create_new(numbers.join(it.to_string())).is_ok();
        (first..first + 1000).find(is_free).unwrap()
    }

    /// Ends the process without an answer, once the test has withdrawn its fault.
    async fn hang(&self) {
        fs::write(self.0.join("hanging"), "").unwrap();
        while self.0.join("fault").exists() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        std::process::exit(1);
    }

    fn effect_on(&self, object: &Data) -> Option<Effect> {
        let fault = fs::read(self.0.join("fault")).ok()?;
        let fault: Fault = serde_json::from_slice(&fault).unwrap();
        let name = object.get("name")?.as_str()?;
        name.starts_with(&fault.name).then_some(fault.effect)
    }

    fn path_of(&self, object: &Data) -> PathBuf {
        let id = object.get("id").and_then(Data::as_str).unwrap();
        self.0.join("objects").join(id)
    }
}

/// Returns an object with another value of one attribute. Null stays null.
fn with(mut object: Data, attribute: &str, value: Data) -> Data {
    if let Data::Map(entries) = &mut object {
        entries.insert(attribute.to_owned(), value);
    }
    object
}
