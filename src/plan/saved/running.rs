//! Tells the writes of a plan's own parts from those that make it stale.
//!
//! A part writes its records one by one, and marks its changes only at its end. In between, the
//! file lists it as running, so that other parts can start.

use super::{PlanPart, SavedPlanData};
use crate::Plan;
use pravo_model::{Address, Holder, HostId};
use serde::{Deserialize, Serialize};

/// A part of a plan file that a process has begun to apply.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunningPart {
    /// The machine.
    pub host: HostId,
    /// The process id on that machine.
    pub pid: u32,
    /// The start time of the process, which detects a reused id.
    pub pid_start: Option<String>,
    /// The nodes whose records it may write.
    pub addresses: Vec<Address>,
}

impl RunningPart {
    /// Describes a part that this command is about to apply.
    pub fn new(holder: &Holder, part: &PlanPart) -> Self {
        Self {
            host: holder.host.clone(),
            pid: holder.pid,
            pid_start: holder.pid_start.clone(),
            addresses: part.plan.expects.keys().cloned().collect(),
        }
    }
}

impl SavedPlanData {
    /// Takes a part off the list. A process that has begun it twice keeps its other entry.
    pub fn end_part(&mut self, part: &RunningPart) {
        if let Some(index) = self.running.iter().position(|other| other == part) {
            self.running.remove(index);
        }
    }

    /// Like [`SavedPlanData::rest`], but expects nothing of the records that other parts are
    /// writing or have written, according to the `latest` content of the file. Every record that
    /// `part` itself changes or reads is still expected.
    pub fn rest_beside_others(&self, part: &PlanPart, latest: &Self) -> Plan {
        let running = latest.running.iter().flat_map(|other| &other.addresses);
        let applied = latest
            .plan
            .changes
            .iter()
            .filter(|change| change.extras.applied.is_some())
            .map(|change| &change.address);

        let mut rest = self.rest().plan;
        for address in running.chain(applied) {
            if !part.plan.expects.contains_key(address) && !part.plan.reads.contains_key(address) {
                rest.expects.remove(address);
            }
        }
        rest
    }
}
