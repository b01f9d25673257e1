//! Decides where a plan gets the values of a node from: its provider, its record, or the apply.

use super::{ReadCause, Refresh, RefreshInputs, has_other_provider_config, lock_left, read_cause};
use crate::Age;
use crate::Reason;
use pravo_model::{Mode, Record, Time};

/// All facts that decide if a node is read.
#[derive(Clone, Copy, Debug)]
pub struct ReadFacts<'a> {
    /// Resource or data source.
    pub mode: Mode,
    /// Its record.
    pub record: Option<&'a Record>,
    /// The flag, the age, the lock and the provider's configuration.
    pub inputs: RefreshInputs<'a>,
    /// False if the provider can't be asked before an apply. For a data source that is also so
    /// while its arguments are unknown, or it waits for a change.
    pub can_ask: bool,
    /// True if the record is no answer to the present configuration: the arguments of a data source
    /// differ, or the type of a resource does.
    pub is_new_question: bool,
    /// True if the files that the configuration names differ from the recorded ones.
    pub has_other_files: bool,
    /// True if a resource that a data source depends on was applied after its last read.
    pub has_newer_input: bool,
    /// True if this plan may keep the answer of a data source that follows from its arguments.
    pub has_lasting_answer: bool,
    /// True if `-refresh=false` concerns only resources, as it does in Terraform.
    pub always_reads_data: bool,
}

/// The source of a node's values.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReadDecision {
    /// The provider is asked.
    Read(ReadCause),
    /// The provider is asked. If that fails, the record is used, with a warning.
    ReadOrReuse(ReadCause),
    /// The record is used, if there is one.
    Reuse,
    /// The data source is unknown until the apply reads it.
    LeaveToApply,
}

impl ReadDecision {
    /// Returns the reason to ask the provider, if there is one.
    pub fn cause(self) -> Option<ReadCause> {
        match self {
            Self::Read(cause) | Self::ReadOrReuse(cause) => Some(cause),
            Self::Reuse | Self::LeaveToApply => None,
        }
    }
}

/// Decides whether a node is read, reused or left to the apply.
pub fn decide_read(facts: &ReadFacts<'_>, now: Time) -> ReadDecision {
    let is_off = facts.inputs.refresh == Refresh::Nothing;
    let is_data_off = is_off && !facts.always_reads_data;
    match facts.mode {
        Mode::Managed if is_off || !facts.can_ask => ReadDecision::Reuse,
        Mode::Managed => {
            cause_for_resource(facts, now).map_or(ReadDecision::Reuse, ReadDecision::Read)
        }

        // Until its dependencies are applied, a data source would find the old object, or none.
        Mode::Data if !facts.can_ask => ReadDecision::LeaveToApply,
        Mode::Data if is_data_off && facts.is_new_question => ReadDecision::LeaveToApply,
        Mode::Data if is_data_off => ReadDecision::Reuse,
        Mode::Data => match cause_for_data_source(facts, now) {
            cause if facts.is_new_question => ReadDecision::Read(cause.unwrap_or(ReadCause::Older)),
            // The flag is also for a provider that can't be reached.
            Some(cause) if is_off => ReadDecision::ReadOrReuse(cause),
            Some(cause) => ReadDecision::Read(cause),
            None => ReadDecision::Reuse,
        },
    }
}

fn cause_for_resource(facts: &ReadFacts<'_>, now: Time) -> Option<ReadCause> {
    let forced = |is_due: bool, reason| is_due.then_some(ReadCause::Forced(reason));
    read_cause(facts.record?, &facts.inputs, now)
        .or_else(|| forced(facts.is_new_question, Reason::ReadForConversion))
        .or_else(|| forced(facts.has_other_files, Reason::FilesChanged))
}

fn cause_for_data_source(facts: &ReadFacts<'_>, now: Time) -> Option<ReadCause> {
    let inputs = &facts.inputs;
    if inputs.refresh == Refresh::All {
        return Some(ReadCause::Forced(Reason::RefreshAll));
    }

    let both = facts.record.zip(inputs.provider_config);
    if both.is_some_and(|(record, config)| has_other_provider_config(record, config)) {
        return Some(ReadCause::Forced(Reason::ProviderConfigChanged));
    }
    if let Some(left) = inputs.lock.and_then(lock_left) {
        return Some(ReadCause::Forced(left));
    }

    // A policy document gives the same answer to the same arguments, so a quick plan keeps it.
    let is_kept = facts.has_lasting_answer && inputs.refresh != Refresh::Expired;
    let refreshed_at = facts.record.and_then(|it| it.refreshed_at);
    let has_age_ended = inputs.age.is_older(refreshed_at, now)
        || facts.has_newer_input && *inputs.age != Age::Never;
    if !is_kept && has_age_ended {
        return Some(ReadCause::Older);
    }
    facts
        .has_other_files
        .then_some(ReadCause::Forced(Reason::FilesChanged))
}
