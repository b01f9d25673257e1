//! Keeps the objects of `test_thing` in the directory that `TEST_CLOUD` names, as a cloud would.
//!
//! | File | Content |
//! |---|---|
//! | `objects/ID` | The attributes of an object, with its write-only `secret`. |
//! | `fault` | A test writes `{"name": PREFIX, "effect": "fail", "fail_delete" or "hang"}` here. |
//! | `hanging` | Appears once a change is made and will never be answered. |
//!
//! No `id` is used twice, and each change of an object gives it a new `mode`. That repeats the
//! password in a tag `login` of the form `user:PASSWORD@host`.
//!
//! A provider with the endpoint `far` has a cloud of its own. The `mode` of its objects begins with
//! that word, and no provider finds an object of the other cloud.

use crate::journal::Verb;
use crate::script::{shown, value};
use pravo_model::{Data, Type};
use serde::Deserialize;
use serde_json::{Value, json};
use std::fs;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// Two deletes that nothing orders overlap in the journal, because each takes this long.
const DELETE_TIME: Duration = Duration::from_millis(15);

/// The endpoint of the second cloud.
const FAR: &str = "far";

static IS_FAR: AtomicBool = AtomicBool::new(false);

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

    /// Chooses the cloud of this process.
    pub(crate) fn connect(endpoint: Option<&str>) {
        IS_FAR.store(endpoint == Some(FAR), Ordering::SeqCst);
    }

    /// Returns an object with its present `note`, or null if it is gone.
    pub(crate) fn read(&self, state: Data) -> Data {
        let Some(stored) = self.stored(id_of(&state)) else {
            return Data::Null;
        };
        let note = stored["note"].as_str().map_or(Data::Null, Data::from);
        with(state, "note", note)
    }

    /// Returns the answer to an import. Only the read that follows tells if the object exists.
    pub(crate) fn import(&self, id: &str, kind: &Type) -> Data {
        let stored = self.stored(id).unwrap_or_else(|| json!({"id": id}));
        with(value(&stored, kind), "secret", Data::Null)
    }

    /// Returns a planned object whose `mode` is unknown if anything else changes.
    pub(crate) fn plan(prior: &Data, planned: Data) -> Data {
        if planned == *prior {
            return planned;
        }
        with(planned, "mode", Data::Unknown)
    }

    /// Returns a planned object with its new `mode`, and with an `id` if it is to be created.
    pub(crate) fn complete(&self, verb: Verb, planned: Data) -> Data {
        let number = self.next_number();
        let place = if IS_FAR.load(Ordering::SeqCst) {
            FAR
        } else {
            ""
        };
        let password = password_of(&planned).unwrap_or_default();
        let mode = format!("{place}mode{number} {password}");

        let planned = with(planned, "mode", mode.trim_end().into());
        match verb {
            Verb::Create => with(planned, "id", format!("id{number}x").into()),
            _ => planned,
        }
    }

    /// Makes a change, or returns the reason why the object stays as it was.
    pub(crate) async fn change(
        &self,
        verb: Verb,
        object: &Data,
        config: &Data,
    ) -> Result<(), &'static str> {
        let path = self.path_of(id_of(object));
        let exists = self.stored(id_of(object)).is_some();
        let effect = self.effect_on(object);
        match (verb, effect) {
            (_, Some(Effect::Fail)) | (Verb::Delete, Some(Effect::FailDelete)) => {
                return Err("the cloud is out of order");
            }
            (Verb::Update, _) if !exists => return Err("the cloud has no such object"),
            (Verb::Delete, _) => {
                tokio::time::sleep(DELETE_TIME).await;
                if exists {
                    fs::remove_file(path).ok();
                }
            }
            _ => {
                let mut stored = shown(object);
                stored["secret"] = config.get("secret").map_or(Value::Null, shown);

                // A kill must not leave half an object.
                let draft = self.0.join(id_of(object));
                fs::write(&draft, stored.to_string()).unwrap();
                fs::rename(draft, path).unwrap();
            }
        }

        if effect == Some(Effect::Hang) {
            self.hang().await;
        }
        Ok(())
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

    fn stored(&self, id: &str) -> Option<Value> {
        let bytes = fs::read(self.path_of(id)).ok()?;
        let stored: Value = serde_json::from_slice(&bytes).unwrap();
        let is_far = stored["mode"].as_str()?.starts_with(FAR);
        (is_far == IS_FAR.load(Ordering::SeqCst)).then_some(stored)
    }

    fn path_of(&self, id: &str) -> PathBuf {
        self.0.join("objects").join(id)
    }
}

fn id_of(object: &Data) -> &str {
    object.get("id").and_then(Data::as_str).unwrap()
}

fn password_of(object: &Data) -> Option<&str> {
    let login = object.get("tags")?.get("login")?.as_str()?;
    login.strip_prefix("user:")?.strip_suffix("@host")
}

/// Returns an object with another value of one attribute. Null stays null.
fn with(mut object: Data, attribute: &str, value: Data) -> Data {
    if let Data::Map(entries) = &mut object {
        entries.insert(attribute.to_owned(), value);
    }
    object
}
