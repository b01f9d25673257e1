//! Keeps the states of tests.
//!
//! A state begins in memory. Before an apply that may make something real, it moves to the shelf, a
//! directory or a bucket. Its manifest is written first and removed last, so a killed command
//! leaves no state that the next one can't find.

use super::script::{PreparedRun, TestScript};
use crate::context::Context;
use crate::error::Error;
use crate::platform::git;
use pravo_model::hash::sha256_hex;
use pravo_model::meta::Cloud;
use pravo_model::mock::is_mock;
use pravo_model::{
    Address, BucketLocation, Holder, Lock, Mode, StateLocation, TransactionId, json,
};
use pravo_spec::CachedConfig;
use pravo_store::{META, MemoryStore, OUTPUTS, ObjectStore, RECORDS, State, WriteOutcome};
use pravo_terraform::is_configuration_file;
use pravo_terraform::suite::Recorded;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::sync::Arc;

const DEFAULT_PLACE: &str = ".pravo/tests";

/// The directory of the manifests. The states lie beside it, each under its ID.
const MANIFESTS: &str = "runs/";

/// The state of one module in one script.
pub(super) struct TestState {
    pub(super) objects: Arc<dyn ObjectStore>,
    /// The last run that applied to it, once it is on the shelf.
    pub(super) last_apply: Option<(CleanupManifest, PreparedRun)>,
}

/// All that another command needs to destroy the objects of a state.
#[derive(Serialize, Deserialize)]
pub(super) struct CleanupManifest {
    pub(super) id: String,
    /// The root, if others may share its shelf.
    #[serde(default)]
    root: Option<String>,
    /// The digest of its files, if it is in no git checkout.
    #[serde(default)]
    digest: Option<String>,
    /// The path of the script.
    pub(super) path: String,
    /// The name and the index of the run that applied last.
    pub(super) run: String,
    pub(super) step: usize,
    pub(super) tags: Vec<String>,
    pub(super) recorded: Recorded,
    /// The command, in the form of a lock.
    holder: String,
}

/// The place of the states that have to survive a kill.
pub(super) struct TestStateStore {
    context: Context,
    place: StateLocation,
    /// The name of the root, unless the shelf lies in it.
    root: Option<String>,
    /// The digest of its files. Outside git, only this shows that two directories are one root.
    digest: Option<String>,
    manifests: Arc<dyn ObjectStore>,
}

impl Default for TestState {
    fn default() -> Self {
        Self {
            objects: Arc::new(MemoryStore::new()),
            last_apply: None,
        }
    }
}

impl TestState {
    /// Returns a copy in memory, for a plan that must leave no move or import behind.
    pub(super) fn copy(&self, context: &Context) -> Result<Arc<dyn ObjectStore>, Error> {
        let copy = MemoryStore::new();
        context.wait(copy_objects(&*self.objects, &copy))?;
        Ok(Arc::new(copy))
    }
}

impl CleanupManifest {
    pub(super) fn holder(&self) -> Option<Holder> {
        Some(Holder::clone(
            &Lock::parse(self.holder.as_bytes()).ok()?.holder,
        ))
    }

    fn key(&self) -> String {
        format!("{MANIFESTS}{}.json", self.id)
    }
}

impl TestStateStore {
    pub(super) fn open(context: &Context, written: Option<&str>) -> Result<Self, Error> {
        let place = parse_place(context, written.unwrap_or(DEFAULT_PLACE))?;
        if let StateLocation::Bucket(_) = place {
            context.storage.refuse_clear(&place.to_string())?;
        }
        Ok(Self {
            manifests: context.storage.objects(&place)?,
            context: context.clone(),
            place,
            root: written.map(|_| name_of_root(&context.root)),
            digest: written.and_then(|_| digest_outside_git(&context.root)),
        })
    }

    /// Returns the root of a test, if that is not this one.
    pub(super) fn other_root<'a>(&self, manifest: &'a CleanupManifest) -> Option<&'a String> {
        let (own, theirs) = self.root.as_ref().zip(manifest.root.as_ref())?;
        let is_copy = self.digest.is_some() && self.digest == manifest.digest;
        (own != theirs && !is_copy).then_some(theirs)
    }

    pub(super) fn place_of(&self, id: &str) -> StateLocation {
        let mut place = self.place.clone();
        match &mut place {
            StateLocation::Local(path) => path.push(id),
            StateLocation::Bucket(bucket) => bucket.prefix = format!("{}/{id}", bucket.prefix),
        }
        place
    }

    /// Opens a state. It is too short-lived for a cache.
    pub(super) fn objects(&self, id: &str) -> Result<Arc<dyn ObjectStore>, Error> {
        Ok(match self.place_of(id) {
            StateLocation::Local(path) => self.context.storage.directory(&path),
            StateLocation::Bucket(bucket) => self.context.storage.new_bucket(&bucket, None)?,
        })
    }

    /// Writes the manifest for an apply, and moves its state to the shelf if it is not there.
    pub(super) fn note_apply(
        &self,
        state: &mut TestState,
        script: &dyn TestScript,
        step: usize,
        prepared: &PreparedRun,
    ) -> Result<(), Error> {
        let context = &prepared.context;
        let new_id = || TransactionId::make(&*context.clock()).to_string();
        let locker = context.locker(context.wait(State::open_read(Arc::clone(&state.objects)))?);
        let lock = Lock {
            holder: locker.holder().clone().into(),
            ..Lock::lost(Address::parse("test")?)
        };
        let manifest = CleanupManifest {
            id: state
                .last_apply
                .as_ref()
                .map_or_else(new_id, |(it, _)| it.id.clone()),
            root: self.root.clone(),
            digest: self.digest.clone(),
            path: script.path(),
            run: script.steps()[step].name.clone(),
            step,
            tags: self.context.tags.clone(),
            recorded: prepared.recorded.clone(),
            holder: lock.to_text(),
        };

        let text = serde_json::to_vec(&manifest).map_err(|error| error.to_string())?;
        context.wait(self.manifests.prepare())?;
        context.wait(overwrite(&*self.manifests, &manifest.key(), text))?;

        if state.last_apply.is_none() {
            let objects = self.objects(&manifest.id)?;
            context.wait(copy_objects(&*state.objects, &*objects))?;
            state.objects = objects;
        }
        state.last_apply = Some((manifest, prepared.clone()));
        Ok(())
    }

    pub(super) fn manifests(&self) -> Result<Vec<CleanupManifest>, Error> {
        let mut all = Vec::new();
        for key in self.context.wait(self.manifests.list(MANIFESTS))? {
            let name = key[MANIFESTS.len()..].strip_suffix(".json");
            let Some(id) = name.filter(|it| TransactionId::parse(it).is_ok()) else {
                continue;
            };
            let Some(object) = self.context.wait(self.manifests.get(&key))? else {
                continue;
            };

            let manifest = serde_json::from_slice::<CleanupManifest>(&object.bytes)
                .ok()
                .filter(|it| it.id == id);
            all.push(manifest.ok_or_else(|| {
                format!(
                    "{}/{key} is damaged; destroy the objects in {} by hand, and remove both",
                    self.place,
                    self.place_of(id)
                )
            })?);
        }
        Ok(all)
    }

    /// Removes a state that has no objects left, and then its manifest.
    pub(super) fn remove(&self, manifest: &CleanupManifest) -> Result<(), Error> {
        let objects = self.objects(&manifest.id)?;
        let mut keys = Vec::new();
        for directory in [RECORDS, "locks/", "txn/", "cache/"] {
            keys.extend(self.context.wait(objects.list(directory))?);
        }
        for key in keys.iter().map(String::as_str).chain([OUTPUTS, META]) {
            self.context.wait(delete(&*objects, key))?;
        }

        if let StateLocation::Local(path) = self.place_of(&manifest.id) {
            // Only empty directories and the store's own files are left.
            fs::remove_dir_all(self.context.root.join(path)).ok();
        }
        self.context.wait(delete(&*self.manifests, &manifest.key()))
    }
}

/// Prepares the records of the nodes that change between a mock and a real provider. A mocked
/// object never existed, so its record goes. A real one can be mocked only in a copy of the state.
pub(super) fn follow_mocks(
    context: &Context,
    objects: &Arc<dyn ObjectStore>,
    root: &CachedConfig,
    is_lasting: bool,
) -> Result<(), Error> {
    let state = context.wait(State::open_write(Arc::clone(objects), &*context.clock()))?;
    let records = context.wait(state.records())?;

    for node in root.nodes().iter().filter(|it| it.mode == Mode::Managed) {
        let Some(stored) = records.get(&node.address) else {
            continue;
        };

        let key = &node.resource_type.provider_key;
        match (is_mock(&stored.origin.provider_key), is_mock(key)) {
            (true, false) => context.wait(state.delete_record(&stored.addr, &stored.version))?,
            (false, true) if !is_lasting => {
                let mut record = stored.value.clone();
                record.origin_mut().provider_key = key.clone();
                context.wait(state.put_record(&record, Some(&stored.version)))?;
            }
            _ => {}
        }
    }
    Ok(())
}

/// Returns a name that a root has on every machine: its path in the checkout, or its last part.
fn name_of_root(root: &Path) -> String {
    let home = git::home_of(root);
    let top = git::checkout_of(root).or(home.parent()).unwrap_or(home);
    format!("./{}", home.strip_prefix(top).unwrap_or(home).display())
}

/// Returns the digest of the configuration and the variables of a root that git does not know.
fn digest_outside_git(root: &Path) -> Option<String> {
    if git::checkout_of(root).is_some() {
        return None;
    }

    let mut files = BTreeMap::new();
    for entry in fs::read_dir(root).ok()? {
        let name = entry.ok()?.file_name().to_string_lossy().into_owned();
        let is_input = [".cue", ".tfvars", ".tfvars.json"].map(|it| name.ends_with(it));
        if is_configuration_file(&name) || is_input.contains(&true) {
            let bytes = fs::read(root.join(&name)).ok()?;
            files.insert(name, sha256_hex(&bytes));
        }
    }
    Some(sha256_hex(json::pretty(&files).as_bytes()))
}

fn parse_place(context: &Context, text: &str) -> Result<StateLocation, Error> {
    let Some((scheme, rest)) = text.split_once("://") else {
        return Ok(StateLocation::Local(text.into()));
    };

    let wrong = || {
        Error::failed(
            "-state: want a directory, s3://BUCKET/PREFIX, gs://BUCKET/PREFIX or az://ACCOUNT/CONTAINER/PREFIX",
        )
    };
    let (cloud, (account, rest)) = match scheme {
        "s3" => (Cloud::Aws, ("", rest)),
        "gs" => (Cloud::Google, ("", rest)),
        "az" => (Cloud::Azure, rest.split_once('/').ok_or_else(wrong)?),
        _ => return Err(wrong()),
    };
    let (bucket, prefix) = rest
        .trim_end_matches('/')
        .split_once('/')
        .ok_or_else(wrong)?;

    let has_endpoint = ["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"]
        .iter()
        .any(|it| context.platform.variable(it).is_some());
    Ok(StateLocation::Bucket(
        BucketLocation {
            cloud,
            account: account.to_owned(),
            bucket: bucket.to_owned(),
            prefix: prefix.to_owned(),
            path_style: has_endpoint,
            ..BucketLocation::default()
        }
        .into(),
    ))
}

async fn copy_objects(
    from: &dyn ObjectStore,
    to: &dyn ObjectStore,
) -> Result<(), pravo_store::Error> {
    to.prepare().await?;
    let records = from.list(RECORDS).await?;
    for key in [META, OUTPUTS]
        .into_iter()
        .chain(records.iter().map(String::as_str))
    {
        if let Some(object) = from.get(key).await? {
            overwrite(to, key, object.bytes).await?;
        }
    }
    Ok(())
}

async fn overwrite(
    objects: &dyn ObjectStore,
    key: &str,
    bytes: Vec<u8>,
) -> Result<(), pravo_store::Error> {
    let version = objects.get(key).await?.map(|it| it.version);
    match objects.put(key, bytes, version.as_ref()).await? {
        WriteOutcome::Done(_) => Ok(()),
        WriteOutcome::Refused => Err(pravo_store::Error::Conflict {
            file: format!("{}/{key}", objects.location()),
        }),
    }
}

async fn delete(objects: &dyn ObjectStore, key: &str) -> Result<(), pravo_store::Error> {
    if let Some(object) = objects.get(key).await? {
        objects.delete(key, &object.version).await?;
    }
    Ok(())
}
