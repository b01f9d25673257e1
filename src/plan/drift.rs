//! Detects drift by comparing a read with the record.

use crate::saved::closure;
use crate::{Action, Change, Plan, Reason};
use pravo_model::schema::Schema;
use pravo_model::{
    Address, Attributes, Data, PrivateData, ProviderConfig, Record, Time, TransactionId, json,
};

/// The result of comparing a read with the record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadResult {
    /// The object is as recorded.
    Same,
    /// The object differs.
    Differs,
    /// The object differs only between null and empty values, and references have to see that.
    Alike,
    /// The object differs because of what an apply has just done to another one.
    SideEffect,
    /// The object is gone, which the record does not say yet.
    Gone,
    /// The object is gone, as the record says already.
    StillGone,
    /// The object is there, though the record says it is gone.
    Back,
    /// The object differs or is gone under another provider configuration than the recorded one.
    /// The configuration may be the cause, so this is planned but not recorded.
    UnderOtherConfig,
}

impl ReadResult {
    /// Compares a read with the record. `recorded` and `read` must be in canonical form, and a null
    /// `read` means that the object is gone. Older providers return an empty string, list or map
    /// for values that were null after the apply, which does not count as a difference.
    pub fn classify(record: &Record, recorded: &Data, read: &Data) -> Self {
        match (read.is_null(), record.gone) {
            (true, true) => Self::StillGone,
            (true, false) => Self::Gone,
            (false, true) => Self::Back,
            (false, false) if is_alike(recorded, read) => Self::Same,
            (false, false) => Self::Differs,
        }
    }

    /// Returns true if the result counts as drift.
    pub fn is_drift(self) -> bool {
        matches!(self, Self::Differs | Self::Gone | Self::Back)
    }

    /// Returns true if the record has to be updated with the result.
    pub fn is_news(self) -> bool {
        self.is_drift()
            || matches!(
                self,
                Self::Alike | Self::SideEffect | Self::UnderOtherConfig
            )
    }
}

/// Adds the attributes that differ to the record's list of drifted attributes.
pub fn note_attributes(record: &mut Record, recorded: &Data, read: &Data) {
    let Data::Map(attributes) = read else {
        return;
    };
    for (name, value) in attributes {
        if !is_alike(recorded.get(name).unwrap_or(&Data::Null), value) {
            record.extras.drifted_in.push(name.to_owned());
        }
    }
    record.extras.drifted_in.sort();
    record.extras.drifted_in.dedup();
}

/// Returns true if the provider plans to put back a recorded value that the read did not return.
/// Then the difference is drift, even if it is only one between null and empty.
pub fn is_put_back(recorded: &Data, read: &Data, planned: &Data) -> bool {
    let Data::Map(attributes) = recorded else {
        return false;
    };
    attributes.iter().any(|(name, value)| {
        let has_value = |object: &Data| object.get(name).is_some_and(|own| own.means(value));
        !has_value(read) && has_value(planned)
    })
}

/// Returns true if two values are the same except for what is null in one and empty in the other.
/// An entry of a map counts even if its value is empty.
pub(crate) fn is_alike(one: &Data, other: &Data) -> bool {
    match (one, other) {
        (Data::Map(a), Data::Map(b)) => {
            let is_in_b = |(name, a): (&str, &Data)| match b.get(name) {
                Some(b) => is_alike(a, b),
                None => a.is_null(),
            };
            let is_in_a = |(name, b): (&str, &Data)| a.contains_key(name) || b.is_null();
            a.iter().all(is_in_b) && b.iter().all(is_in_a)
        }
        (Data::List(a), Data::List(b)) => {
            a.len() == b.len() && a.iter().zip(b).all(|(a, b)| is_alike(a, b))
        }
        _ => one.means(other) || is_empty(one) && is_empty(other),
    }
}

fn is_empty(value: &Data) -> bool {
    match value {
        Data::Null => true,
        Data::String(text) => text.is_empty(),
        Data::List(items) => items.is_empty(),
        Data::Map(entries) => entries.is_empty(),
        _ => false,
    }
}

/// The result of a read, as it is written to a record.
#[derive(Clone, Debug)]
pub struct ReadBack<'a> {
    /// The result of the comparison.
    pub found: ReadResult,
    /// The object as read; null when it is gone.
    pub object: &'a Data,
    /// The provider's private data after the read.
    pub private: &'a [u8],
    /// The configuration of the provider instance.
    pub provider_config: &'a ProviderConfig,
    /// The identity that the provider gave with it, and the version of its schema.
    pub identity: Option<(Attributes, i64)>,
    /// The time of the read.
    pub now: Time,
    /// The transaction that writes it.
    pub txn: &'a TransactionId,
}

/// Returns the record after a read. It always gets a new refresh time. If the object changed, it
/// also gets the new attributes and the next revision, and is marked if that is drift. An object
/// that is gone keeps its attributes.
///
/// # Errors
/// Fails if a value can't be stored in a record.
pub fn read_back(
    record: &Record,
    schema: &Schema,
    read: &ReadBack<'_>,
) -> Result<Record, json::Error> {
    let mut next = record.clone();
    next.refreshed_at = Some(read.now);
    next.updated_at = Some(read.now);
    next.txn = Some(read.txn.clone());
    next.extras.provider_config = read.provider_config.clone();
    if next.generation.is_none() {
        next.generation = Some(read.txn.clone());
    }
    if !read.object.is_null() {
        next.extras.private = PrivateData::new(read.private.to_vec());
        next.gone = false;
        if let Some((identity, version)) = &read.identity {
            next.extras.identity = Some(identity.clone());
            next.extras.identity_schema_version = Some(*version);
        }
    }
    if read.found.is_drift() {
        next.extras.drifted_at = next.extras.drifted_at.or(Some(read.now));
        next.gone = read.object.is_null();
    }
    if read.found.is_news() {
        next.revision += 1;
        if !read.object.is_null() {
            let kind = schema.block.implied_type();
            next.attributes = Attributes::from_data(read.object, &kind)?;
            next.schema_version = schema.version;
        }
    }
    Ok(next)
}

/// The result of a drift check.
#[derive(Clone, Debug)]
pub struct DriftReport {
    /// The number of recorded resources.
    pub total: usize,
    /// The number of them that were read.
    pub read: usize,
    /// The number that are older than their refresh age, and were left for the next check.
    pub due: usize,
    /// The resources that have drifted, in the order of the plan.
    pub changed: Vec<Drifted>,
}

/// A resource that changed outside pravo.
#[derive(Clone, Debug)]
pub struct Drifted {
    /// The resource.
    pub address: Address,
    /// True if the object is gone, and false if it differs.
    pub gone: bool,
    /// The action that the next plan takes. `None` after `drift -sweep`, which does not plan.
    pub action: Option<Action>,
    /// The reasons for that action.
    pub reasons: Vec<Reason>,
    /// False if the next plan changes neither this resource nor one that depends on it. Always true
    /// after `drift -sweep`, which can't tell.
    pub needs_change: bool,
    /// What was done to the object, as if a plan had done it. `None` if the object is gone, or its
    /// earlier values are not known.
    pub outside_change: Option<Box<Change>>,
}

impl DriftReport {
    /// Builds the report from a plan that read every record and whose `needs` are filled.
    pub fn of(plan: &Plan) -> Self {
        // Drift reaches a dependent only through the values that it reads.
        let has_other_inputs = |change: &&Change| {
            change.is_change()
                && change.reasons.iter().any(|reason| {
                    matches!(
                        reason,
                        Reason::SpecificationChanged(..)
                            | Reason::InputsUnknown(_)
                            | Reason::Triggered(_)
                    )
                })
        };
        let readers = plan.changes.iter().filter(has_other_inputs);
        let read = closure(readers.map(|change| &change.address).collect(), &plan.needs);
        let drifted = plan.changes.iter().filter(|change| change.drifted);
        let describe = |change: &Change| {
            Drifted::of(change, change.is_change() || read.contains(&change.address))
        };
        Self {
            total: plan.summary.resources,
            read: plan.summary.resources_read,
            due: 0,
            changed: drifted.map(describe).collect(),
        }
    }

    /// Returns true if anything changed outside pravo.
    pub fn is_drift(&self) -> bool {
        !self.changed.is_empty()
    }
}

/// Returns an object with the values that it had before its drift, as far as its planned change
/// tells. If its configuration is the same, they are those that the plan puts back.
pub fn before_drift(planned: &Change) -> Option<Data> {
    let mut object = Data::clone(planned.before.as_ref()?);
    let Data::Map(entries) = &mut object else {
        return None;
    };

    if !planned.may_have_other_config() {
        for name in planned.drifted_attributes() {
            let value = planned.after.as_ref()?.get(name);
            if let Some(value) = value.filter(|it| it.is_wholly_known()) {
                entries.insert(name.as_str(), value.clone());
            }
        }
    }
    Some(object)
}

impl Drifted {
    /// Describes a resource that was read under another configuration of its provider, and that
    /// differs from its record. It has a `planned` change unless nothing was planned.
    pub fn unrecorded(address: &Address, planned: Option<&Change>) -> Self {
        match planned {
            Some(change) => Self {
                gone: change.action == Action::Create,
                ..Self::of(change, change.is_change())
            },
            None => Self {
                address: address.clone(),
                gone: false,
                action: None,
                reasons: Vec::new(),
                needs_change: true,
                outside_change: None,
            },
        }
    }

    fn of(change: &Change, needs_change: bool) -> Self {
        let reasons = change.reasons.iter();
        Self {
            address: change.address.clone(),
            gone: change.gone,
            action: Some(change.action),
            reasons: reasons
                .filter(|it| !it.is_about_refresh())
                .cloned()
                .collect(),
            needs_change,
            outside_change: None,
        }
    }
}

#[cfg(test)]
mod tests;
