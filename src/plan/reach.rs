//! Decides which nodes a plan has to plan, and which records it has to read from their providers.
//!
//! The evaluator asks [`causes`] and [`decide_read`] about each node. Both are pure functions, and
//! their answers are what `pravo why` prints.
//!
//! A node without a cause is skipped, and its provider never hears of it. So everything that could
//! make a provider plan a change has to be a cause here.
//!
//! Read next: `propagation.rs` carries the changes on to the dependents.

mod age;
mod read;
mod refresh;

pub use age::Age;
pub use read::{ReadDecision, ReadFacts, decide_read};
pub use refresh::{Refresh, UnknownRefresh};

use crate::known_types::{self, ReadSharing};
use crate::{Path, Reason, Triggers};
use pravo_model::record::Mode;
use pravo_model::time::brief_span;
use pravo_model::{Address, Lock, ProviderConfig, Record, RecordedLifecycle, Time};
use std::time::Duration;

/// Returns the reasons why a node must be planned. There are none if its record is up to date.
/// `drift` is true if a read in this run found a difference.
///
/// Changed dependencies or lifecycle settings only need a new record, not the provider
/// ([`Reason::is_about_record`]). Dependencies are given as a reason only if there is no other.
pub fn causes(record: Option<&Record>, now: &DeclaredNode<'_>, drift: bool) -> Vec<Reason> {
    let Some(record) = record else {
        return vec![Reason::New];
    };

    let mut causes = Vec::from_iter(configuration_cause(record, now));
    if record.tainted && !causes.contains(&Reason::LastApplyUnfinished) {
        causes.push(Reason::LastApplyUnfinished);
    }
    if record.extras.needs_plan {
        causes.push(Reason::AppliedOtherwise);
    }
    causes.extend(provider_causes(record, now));
    causes.extend(drift_cause(record, drift));
    causes.extend(drift_in(record));

    if causes.is_empty() && *record.dependencies != *now.dependencies {
        causes.push(Reason::DependenciesChanged);
    }

    causes.extend(lifecycle_causes(record, now));
    if record.is_taken_over() {
        // A state file has neither, so recording them is no change that anybody has made.
        causes.retain(|it| !matches!(it, Reason::LifecycleChanged(..) | Reason::TriggersDiffer));
    }

    causes.sort();
    causes
}

/// The current facts about a node, from the specification and the installed provider.
#[derive(Clone, Copy, Debug)]
pub struct DeclaredNode<'a> {
    /// Resource or data source.
    pub mode: Mode,
    /// The resource type, such as `aws_vpc`.
    pub type_name: &'a str,
    /// The source of the provider, with its host.
    pub source: &'a str,
    /// The key of the provider instance.
    pub provider_key: &'a str,
    /// The version of the plugin.
    pub provider_version: &'a str,
    /// The schema version of the type.
    pub schema_version: i64,
    /// The hash of the configuration, or `None` while that is not fully known.
    pub config_hash: Option<&'a str>,
    /// The nodes whose values the configuration waits for.
    pub waits_for: &'a [Address],
    /// The direct dependencies, sorted.
    pub dependencies: &'a [Address],
    /// The settings of `$lifecycle`.
    pub recorded_lifecycle: RecordedLifecycle,
    /// The parts that `ignore_changes` names.
    pub ignored: &'a [Path],
    /// The module whose block has commands for its destruction, if any has.
    pub destroy_commands: Option<&'a str>,
    /// The values of `replace_triggered_by`, or `None` if they are known to match the record.
    pub triggers: Option<&'a Triggers>,
}

/// Compares the configuration with the one that was last applied.
fn configuration_cause(record: &Record, now: &DeclaredNode<'_>) -> Option<Reason> {
    // There is no hash while a value is unknown, such as the ID of a subnet that is replaced.
    let Some(hash) = now.config_hash else {
        return Some(Reason::InputsUnknown(now.waits_for.to_vec()));
    };
    if record.is_taken_over() {
        return Some(Reason::Imported(String::new()));
    }

    // Only a finished apply writes the hash.
    let recorded = record.config_hash.as_str();
    if recorded.is_empty() {
        return Some(match &record.extras.imported {
            Some(id) => Reason::Imported(id.clone()),
            None => Reason::LastApplyUnfinished,
        });
    }

    (hash != recorded).then(|| Reason::SpecificationChanged(recorded.into(), hash.into()))
}

/// Returns true if the only cause is that a record comes from Terraform's file. That has no hash,
/// so only the provider can tell if the configuration has changed.
pub fn only_lacks_hash(record: &Record, causes: &[Reason]) -> bool {
    record.is_taken_over() && matches!(causes, [Reason::Imported(_)])
}

/// Compares the type, the provider and the schema with those that wrote the record.
fn provider_causes(record: &Record, now: &DeclaredNode<'_>) -> Vec<Reason> {
    let type_name = record.origin.type_name.as_str();
    let source = record.origin.provider.as_str();
    let version = record.origin.provider_version.as_str();
    let key = record.origin.provider_key.as_str();

    let mut causes = Vec::new();
    if record.mode != now.mode || type_name != now.type_name {
        causes.push(Reason::TypeChanged(type_name.into(), now.type_name.into()));
    }
    if type_name == now.type_name && record.schema_version != now.schema_version {
        causes.push(Reason::SchemaVersion(
            record.schema_version,
            now.schema_version,
        ));
    }

    // A state file of Terraform does not say which version wrote it.
    if source != now.source {
        causes.push(Reason::SourceChanged(source.into(), now.source.into()));
    } else if version != now.provider_version && !record.is_from_tfstate() {
        causes.push(Reason::ProviderVersion(
            now.provider_version.into(),
            version.into(),
        ));
    }
    if key != now.provider_key {
        causes.push(Reason::InstanceChanged(key.into(), now.provider_key.into()));
    }
    causes
}

/// Returns the drift that this run or an earlier one has found. It stays a cause until an apply.
fn drift_cause(record: &Record, is_found_now: bool) -> Option<Reason> {
    if is_found_now {
        return Some(Reason::Drift);
    }
    match record.extras.drifted_at {
        Some(since) => Some(Reason::DriftEarlier(since.to_string())),
        None => record.gone.then_some(Reason::Drift),
    }
}

/// Returns the causes that come from `$lifecycle` and `$from`.
fn lifecycle_causes(record: &Record, now: &DeclaredNode<'_>) -> Vec<Reason> {
    let mut causes = Vec::new();
    if let Some(former) = record.extras.moved_from.first() {
        causes.push(Reason::Moved(former.clone()));
    }

    let keys = crate::ignored::map_keys(now.ignored);
    if keys != record.extras.ignored_keys {
        let mut no_longer_ignored = record.extras.ignored_keys.clone();
        no_longer_ignored.retain(|key| !keys.contains(key));
        causes.push(if no_longer_ignored.is_empty() {
            Reason::NewlyIgnored
        } else {
            Reason::NoLongerIgnored(no_longer_ignored)
        });
    }

    if let Some(triggers) = now.triggers.filter(|triggers| !triggers.are_of(record)) {
        let changed = triggers.changed(record);
        causes.push(if changed.is_empty() {
            Reason::TriggersDiffer
        } else {
            Reason::Triggered(changed)
        });
    }

    if record.extras.destroy_commands.as_deref() != now.destroy_commands && !record.is_taken_over()
    {
        causes.push(Reason::DestroyCommandsChanged);
    }
    if !record.extras.deposed.is_empty() {
        causes.push(Reason::Deposed);
    }
    if record.recorded_lifecycle() != now.recorded_lifecycle {
        causes.push(Reason::LifecycleChanged(
            record.recorded_lifecycle(),
            now.recorded_lifecycle,
        ));
    }
    causes
}

/// Returns a reason that names the drifted attributes of a record.
pub fn drift_in(record: &Record) -> Option<Reason> {
    let known = !record.gone && !record.extras.drifted_in.is_empty();
    known.then(|| Reason::DriftIn(record.extras.drifted_in.clone()))
}

/// The facts that decide if one record is refreshed.
#[derive(Clone, Copy, Debug)]
pub struct RefreshInputs<'a> {
    /// The value of `-refresh`.
    pub refresh: Refresh,
    /// The refresh age of the node.
    pub age: &'a Age,
    /// True if the age is set on the node itself.
    pub own_age: bool,
    /// True if the node is reached, or a reached node reads it.
    pub looked_at: bool,
    /// A lock that an apply left behind on it.
    pub lock: Option<&'a Lock>,
    /// Its provider's current configuration, or `None` while that is not fully known.
    pub provider_config: Option<&'a ProviderConfig>,
}

/// The reason why a record is refreshed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReadCause {
    /// It is older than its refresh age.
    Older,
    /// Something suggests that it is wrong, whatever its age.
    Forced(Reason),
}

/// Returns the reason to refresh a node whose lock an apply left behind. Returns `None` for the
/// lock of a plan.
pub fn lock_left(lock: &Lock) -> Option<Reason> {
    let holder = lock.holder.escaped();
    let who = holder.who().to_owned();
    let host = holder.host.name().to_owned();
    let txn = lock.txn.as_ref()?.to_string();
    Some(Reason::LockLeft(Box::new([txn, who, host])))
}

/// Returns the reason why a record can't be trusted before a refresh: an apply stopped at it, or
/// its outcome is unknown.
pub fn doubt(record: &Record, lock: Option<&Lock>) -> Option<Reason> {
    if let Some(reason) = lock.and_then(lock_left) {
        return Some(reason);
    }

    // An apply clears the time of the last read if it can't tell what happened. A record from a
    // state file never had one.
    let is_just_imported =
        (record.is_from_tfstate() && record.revision == 1) || record.is_taken_over();
    let is_unknown = record.refreshed_at.is_none() && !is_just_imported;
    is_unknown.then_some(Reason::OutcomeUnknown)
}

/// Returns true if the provider instance is configured differently than when the record was
/// written. A record that comes from a state file does not say how it was configured, and one
/// without a digest may have had a hidden configuration.
pub fn has_other_provider_config(record: &Record, now: &ProviderConfig) -> bool {
    let recorded = &record.extras.provider_config;
    if recorded.digest.is_none() && (record.is_from_tfstate() || now.is_hidden()) {
        return false;
    }
    recorded.digest != now.digest
        || recorded.has_other_origins(now)
        || recorded.plain_parts != now.plain_parts
}

/// Returns the reason why a plan refreshes a record, or `None` if it does not.
pub fn read_cause(
    record: &Record,
    refresh_inputs: &RefreshInputs<'_>,
    now: Time,
) -> Option<ReadCause> {
    if refresh_inputs.refresh == Refresh::Nothing {
        return None;
    }

    // These hold whatever the age of the record.
    if let Some(doubt) = doubt(record, refresh_inputs.lock) {
        return Some(ReadCause::Forced(doubt));
    }
    if let Some(config) = refresh_inputs.provider_config
        && has_other_provider_config(record, config)
    {
        return Some(ReadCause::Forced(Reason::ProviderConfigChanged));
    }
    if refresh_inputs.refresh == Refresh::All {
        return Some(ReadCause::Forced(Reason::RefreshAll));
    }

    // By default, an old record that no change reaches is left unread.
    let is_too_old = refresh_inputs.age.is_older(record.refreshed_at, now);
    let age_counts = refresh_inputs.looked_at
        || refresh_inputs.own_age
        || refresh_inputs.refresh == Refresh::Expired;
    if is_too_old && (age_counts || record.gone) {
        return Some(ReadCause::Older);
    }

    // The read that found it gone may have looked in the wrong account.
    record.gone.then_some(ReadCause::Forced(Reason::MarkedGone))
}

/// Returns true if a data source would give its recorded answer again, as long as its configuration
/// is the recorded one. `version` is that of the installed plugin.
pub fn has_lasting_answer(record: &Record, version: &str) -> bool {
    let origin = &record.origin;
    let sharing = known_types::read_sharing(record.mode, &origin.provider, &origin.type_name);

    // A plugin without a version is a local build, which may have changed.
    sharing == Some(ReadSharing::PerArguments)
        && !version.is_empty()
        && origin.provider_version == version
        && doubt(record, None).is_none()
}

/// Returns the reason why the record of a skipped node was not refreshed.
pub fn not_read(record: &Record, age: &Age, now: Time) -> Reason {
    let span = record
        .refreshed_at
        .map_or(Duration::ZERO, |at| now.since(at));
    Reason::NotRead(brief_span(span).into(), age.as_str().into())
}

#[cfg(test)]
mod tests;
