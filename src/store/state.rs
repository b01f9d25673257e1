//! The graph of records in a place: head, records, outputs, transactions.

mod damage;
mod history;
mod outputs;
mod policies;
mod records;
#[cfg(test)]
mod tests;
mod transactions;
mod verify;

pub use damage::address_of;
pub use history::History;
pub use policies::POLICIES;
pub(crate) use policies::policy_key;
pub use records::Records;
pub(crate) use records::record_key;
pub use transactions::OpenTransaction;
pub use verify::{Finding, Problem, Verified};

use crate::{Error, Lasting, Object, Objects, Version, Written};
use pravo_state::meta::MetaError;
use pravo_state::{Meta, Outside};
use std::ops::Deref;
use std::sync::Arc;

/// The key of the head of a state.
pub const META: &str = "meta.json";

/// The key of the outputs.
pub const OUTPUTS: &str = "outputs.json";

/// The folder of the records.
pub const RECORDS: &str = "resources/";

/// A thing as it is kept, and which bytes it was read from.
#[derive(Clone, Debug, PartialEq)]
pub struct Kept<T> {
    /// The thing.
    pub value: T,
    /// Its bytes, for the condition of the next write.
    pub version: Version,
}

impl<T> Deref for Kept<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

/// What a folder of a state holds. An object that can't be read stands in the way of no other.
#[derive(Debug)]
pub struct Listing<T> {
    /// What could be read.
    pub found: Vec<T>,
    /// The keys of the others, and what is wrong with each.
    pub unreadable: Vec<(String, Error)>,
}

/// An opened state. Cloning it is cheap.
#[derive(Clone)]
pub struct State {
    objects: Arc<dyn Objects>,
    meta: Option<Arc<Meta>>,
    writable: bool,
}

impl State {
    /// Opens a state to read it. Where there is none it is empty, and nothing is made.
    ///
    /// # Errors
    /// A newer format, a broken head, records without a head, or a place that can't be read.
    pub async fn open_read(objects: Arc<dyn Objects>) -> Result<Self, Error> {
        let meta = find_meta(objects.as_ref()).await?;
        Ok(Self {
            objects,
            meta: meta.map(Arc::new),
            writable: false,
        })
    }

    /// Opens a state to write it, and makes it where there is none.
    ///
    /// # Errors
    /// As [`State::open_read`], or a place that can't be written. A state of a newer format is
    /// refused before anything is written.
    pub async fn open_write(
        objects: Arc<dyn Objects>,
        outside: &dyn Outside,
    ) -> Result<Self, Error> {
        Self::open_read(objects).await?.for_writing(outside).await
    }

    /// Lets a state that was opened for reading be written, and makes it where there is none.
    ///
    /// # Errors
    /// A place that can't be written.
    pub async fn for_writing(self, outside: &dyn Outside) -> Result<Self, Error> {
        self.objects.prepare().await?;
        let meta = match self.meta {
            Some(meta) => meta,
            None => Arc::new(make_meta(self.objects.as_ref(), outside).await?),
        };
        Ok(Self {
            objects: self.objects,
            meta: Some(meta),
            writable: true,
        })
    }

    /// The same state through a layer over its place.
    pub fn through(&self, objects: Arc<dyn Objects>) -> Self {
        Self {
            objects,
            ..self.clone()
        }
    }

    /// The head of the state; nothing where no command has written one yet.
    pub fn meta(&self) -> Option<&Meta> {
        self.meta.as_deref()
    }

    /// Returns true if the state exists and is sealed.
    pub fn is_sealed(&self) -> bool {
        self.meta().is_some_and(|meta| meta.sealed)
    }

    /// The name of the state for its whole life.
    pub fn lineage(&self) -> Option<&str> {
        self.meta().map(|meta| meta.lineage.as_str())
    }

    /// How the place is shown to people.
    pub fn place(&self) -> &str {
        self.objects.place()
    }

    /// The place.
    pub fn objects(&self) -> &Arc<dyn Objects> {
        &self.objects
    }

    /// The path of an object, as people are shown it.
    pub(crate) fn shown(&self, key: &str) -> String {
        format!("{}/{key}", self.place())
    }

    /// The keys of a folder that pravo may have made. What others leave beside them is passed over:
    /// `.DS_Store` and `._web.json` of macOS, `web.json~` and `.web.json.swp` of editors.
    ///
    /// # Errors
    /// A place that can't be read.
    pub async fn keys(&self, folder: &str, ending: &str) -> Result<Vec<String>, Error> {
        keys(self.objects.as_ref(), folder, ending).await
    }

    /// Reads what was listed, in its order. What was removed since is gone.
    pub(crate) async fn listing<T>(
        &self,
        keys: &[String],
        read: impl Fn(&str, Object) -> Result<T, Error>,
    ) -> Listing<T> {
        let (mut found, mut unreadable) = (Vec::new(), Vec::new());
        for piece in keys.chunks(512) {
            let objects = match self.objects.get_many(piece).await {
                Ok(objects) => objects.into_iter().map(Ok).collect(),
                Err(_) => self.one_by_one(piece).await,
            };
            for (key, object) in piece.iter().zip(objects) {
                match object.and_then(|object| object.map(|o| read(key, o)).transpose()) {
                    Ok(thing) => found.extend(thing),
                    Err(error) => unreadable.push((key.clone(), error)),
                }
            }
        }
        Listing { found, unreadable }
    }

    async fn one_by_one(&self, keys: &[String]) -> Vec<Result<Option<Object>, Error>> {
        let mut objects = Vec::with_capacity(keys.len());
        for key in keys {
            objects.push(self.objects.get(key).await);
        }
        objects
    }

    /// Refuses to write in the clear to a state that was sealed after this command opened it.
    pub(crate) async fn refuse_if_sealed_since(&self) -> Result<(), Error> {
        let is_sealed = |meta: Option<&Meta>| meta.is_some_and(|meta| meta.sealed);
        if !is_sealed(self.meta()) && is_sealed(read_meta(self.objects.as_ref()).await?.as_ref()) {
            return Err(self.unfit("was sealed in the meantime; run the command again"));
        }
        Ok(())
    }

    pub(crate) fn check_writable(&self) -> Result<(), Error> {
        if self.writable {
            return Ok(());
        }
        Err(Error::ReadOnly {
            place: self.place().to_owned(),
        })
    }

    /// Makes an object that must not exist. When the answer is lost, the object is read back:
    /// if it holds these very bytes they are ours.
    pub(crate) async fn create(
        &self,
        key: &str,
        text: String,
        lasting: Lasting,
    ) -> Result<Written, Error> {
        self.check_writable()?;
        let bytes = text.into_bytes();
        let answer = self.objects.create(key, bytes.clone(), lasting).await;
        self.read_back(key, &bytes, answer).await
    }

    /// Replaces an object that must have that version; reads back as [`State::create`] does.
    pub(crate) async fn replace(
        &self,
        key: &str,
        text: String,
        version: &Version,
        lasting: Lasting,
    ) -> Result<Written, Error> {
        self.check_writable()?;
        let bytes = text.into_bytes();
        let answer = self.objects.replace(key, bytes.clone(), version, lasting);
        let answer = answer.await;
        self.read_back(key, &bytes, answer).await
    }

    /// Writes an object through to the disk: in place of that version, or a new one without any.
    pub(crate) async fn put(
        &self,
        key: &str,
        text: String,
        over: Option<&Version>,
    ) -> Result<Written, Error> {
        match over {
            None => self.create(key, text, Lasting::Always).await,
            Some(version) => self.replace(key, text, version, Lasting::Always).await,
        }
    }

    async fn read_back(
        &self,
        key: &str,
        bytes: &[u8],
        answer: Result<Written, Error>,
    ) -> Result<Written, Error> {
        if answer.is_ok() {
            return answer;
        }
        match self.objects.get(key).await {
            Ok(Some(Object {
                bytes: kept,
                version,
            })) if kept == bytes => Ok(Written::Done(version)),
            _ => answer,
        }
    }

    /// Deletes an object that must have that version; whether it did. When the answer is lost and
    /// the object is gone, it did.
    pub(crate) async fn delete(&self, key: &str, version: &Version) -> Result<bool, Error> {
        self.check_writable()?;
        match self.objects.delete(key, version).await {
            Ok(done) => Ok(done),
            Err(error) => match self.objects.get(key).await {
                Ok(None) => Ok(true),
                _ => Err(error),
            },
        }
    }

    /// An error about the state as a whole. The problem goes on from "state at PLACE".
    pub fn unfit(&self, problem: impl Into<String>) -> Error {
        Error::Unfit {
            place: self.place().to_owned(),
            problem: problem.into(),
        }
    }

    /// An error about one object. The problem goes on from its name.
    pub fn broken(&self, key: &str, problem: impl Into<String>) -> Error {
        Error::Broken {
            file: self.shown(key),
            problem: problem.into(),
        }
    }
}

pub(crate) async fn keys(
    objects: &dyn Objects,
    folder: &str,
    ending: &str,
) -> Result<Vec<String>, Error> {
    let mut keys = objects.list(folder).await?;
    keys.retain(|key| is_own(key, folder, ending));
    Ok(keys)
}

pub(crate) fn is_own(key: &str, folder: &str, ending: &str) -> bool {
    key.ends_with(ending) && !key[folder.len()..].starts_with('.')
}

pub(crate) async fn read_meta(objects: &dyn Objects) -> Result<Option<Meta>, Error> {
    let Some(object) = objects.get(META).await? else {
        return Ok(None);
    };
    let place = || objects.place().to_owned();
    match Meta::parse(&object.bytes) {
        Ok(meta) => Ok(Some(meta)),
        Err(MetaError::Newer(format)) => Err(Error::Newer {
            place: place(),
            format,
        }),
        Err(MetaError::Wrong(problem)) => Err(Error::Broken {
            file: format!("{}/{META}", place()),
            problem,
        }),
    }
}

/// Reads the head. One that is missing beside records was lost; making a new one would hide that.
async fn find_meta(objects: &dyn Objects) -> Result<Option<Meta>, Error> {
    let meta = read_meta(objects).await?;
    if meta.is_some() || keys(objects, RECORDS, ".json").await?.is_empty() {
        return Ok(meta);
    }
    // Another command may have made the state and its first record between the two questions.
    if let Some(meta) = read_meta(objects).await? {
        return Ok(Some(meta));
    }
    Err(Error::Broken {
        file: format!("{}/{META}", objects.place()),
        problem: "is missing though there are records; put it back from a copy of the state"
            .to_owned(),
    })
}

async fn make_meta(objects: &dyn Objects, outside: &dyn Outside) -> Result<Meta, Error> {
    let made = Meta::make(outside);
    let text = made.to_text().into_bytes();
    let answer = objects.create(META, text, Lasting::Always).await;
    if let Ok(Written::Done(_)) = answer {
        return Ok(made);
    }
    // Another command was first, or the answer was lost: what is there counts.
    match read_meta(objects).await? {
        Some(meta) => Ok(meta),
        None => Err(answer.err().unwrap_or(Error::Conflict {
            file: format!("{}/{META}", objects.place()),
        })),
    }
}
