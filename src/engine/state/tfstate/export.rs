//! Writes the state as a file for OpenTofu or Terraform.

use crate::context::Context;
use crate::error::Error;
use crate::project::Project;
use pravo_state::record::tfstate;
use pravo_state::{Address, AttributePath, LockKind, Mode, PathStep, Record, json};
use std::io::{self, Write};
use std::path::Path;
use tempfile::NamedTempFile;

/// Writes a new file that only its owner can read. Returns each resource with its address there.
///
/// # Errors
/// Fails if the file exists, or if an apply holds a lock, as its changes would be missing.
pub fn export(project: &Project, path: &Path) -> Result<Vec<(Address, String)>, Error> {
    let context = &Context::begin(project);
    let state = Context::existing(context.read_state()?)?;
    let (records, outputs) = (
        context.wait(state.records())?,
        context.wait(state.outputs())?,
    );
    let locks = context.wait(state.list_locks())?.found;
    if let Some(lock) = locks
        .iter()
        .find(|lock| lock.kind == LockKind::Lock && lock.txn.is_some())
    {
        let advice = "wait for that apply, or run \"pravo apply\" if it was cut off";
        return Err(Error::locked(format!("{}; {advice}", lock.refusal())));
    }
    let mut records = Vec::from_iter(records.values().map(|stored| stored.value.clone()));
    keep_configured_marks(context, &mut records);
    let records = Vec::from_iter(&records);
    let lineage = state.lineage().unwrap_or_default();
    let (file, names) = tfstate::export(&records, &outputs.unwrap_or_default(), lineage);
    write_new(&context.root.join(path), &json::pretty(&file)).map_err(|error| {
        match error.kind() {
            io::ErrorKind::AlreadyExists => format!(
                "{} exists; move it away, or give another name",
                path.display()
            ),
            kind => format!("cannot write {}: {kind}", path.display()),
        }
    })?;
    if state.is_sealed() {
        context.warn(&format!("{} is not encrypted", path.display()));
    }
    let protected = records
        .iter()
        .filter(|record| record.prevent_destroy || record.forget);
    let protected = Vec::from_iter(protected.map(|record| record.addr.as_str()));
    if !protected.is_empty() {
        context.warn(&format!(
            "a state file can't protect {} from being destroyed; check the lifecycle blocks",
            pravo_plan::some_of(&protected)
        ));
    }
    let resources = records
        .into_iter()
        .filter(|record| record.mode == Mode::Managed && !record.gone);
    let named =
        resources.filter_map(|it| Some((it.addr.clone(), names.get(&it.addr)?.to_string())));
    Ok(named.collect())
}

fn write_new(path: &Path, text: &str) -> io::Result<()> {
    let mut file = NamedTempFile::new_in(path.parent().unwrap_or(path))?;
    file.write_all(text.as_bytes())?;
    file.as_file().sync_all()?;
    file.persist_noclobber(path)?;
    Ok(())
}

/// Drops the sensitive marks of the attributes that only a provider sets.
///
/// pravo also marks a result that repeats a secret. Terraform derives its marks from the schema and
/// the configuration alone, and would plan an update to remove any other. If the specification
/// can't be evaluated, all marks stay and a warning says so.
fn keep_configured_marks(context: &Context, records: &mut [Record]) {
    if records.iter().all(|it| it.extras.sensitive.is_empty()) {
        return;
    }
    let Ok(mut specification) = context.load() else {
        context.warn(
            "the specification can't be evaluated, so all sensitive marks are exported and \
             Terraform may plan updates that only remove one; run \"pravo validate\" to see why",
        );
        return;
    };
    for record in records
        .iter_mut()
        .filter(|it| !it.extras.sensitive.is_empty())
    {
        record.extras.sensitive.retain(|text| {
            let path = AttributePath::parse(text).unwrap_or_default();
            let Some(PathStep::Attribute(name)) = path.0.first() else {
                return true;
            };
            !specification.leaves_unset(&record.addr, name)
        });
    }
}
