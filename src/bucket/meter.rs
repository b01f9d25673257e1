//! Counts the traffic of a bucket, and notes what its store says beside its answers.

use crate::lock;
use aws_sdk_s3::primitives::{DateTime, DateTimeFormat};
use pravo_model::Time;
use std::sync::{Arc, Mutex};

/// The requests to a bucket, and the bytes of their bodies.
#[derive(Clone, Copy, Debug, Default)]
pub struct Traffic {
    /// Requests, with their repeats.
    pub requests: u64,
    /// Bytes to the store.
    pub sent: u64,
    /// Bytes from the store, in answers that state their length.
    pub received: u64,
}

/// Counts the traffic and notes the clock of the store.
#[derive(Clone, Debug, Default)]
pub(crate) struct Meter {
    traffic: Arc<Mutex<Traffic>>,
    clock: Arc<Mutex<Option<Time>>>,
    expiring_rule: Arc<Mutex<Option<String>>>,
}

impl Meter {
    pub(crate) fn note_request(&self, length: u64) {
        let mut traffic = lock(&self.traffic);
        traffic.requests += 1;
        traffic.sent += length;
    }

    /// Notes an answer, with the value of its `Date` header.
    pub(crate) fn note_answer(&self, length: u64, date: Option<&str>) {
        lock(&self.traffic).received += length;
        if let Some(date) = date
            && let Ok(date) = DateTime::from_str(date, DateTimeFormat::HttpDate)
        {
            *lock(&self.clock) = date.to_millis().ok().and_then(Time::from_unix_ms);
        }
    }

    /// Notes the header `x-amz-expiration` of an object that has to last.
    pub(crate) fn note_expiration(&self, header: &str) {
        let rule = header.split_once("rule-id=").map_or("", |(_, rule)| rule);
        *lock(&self.expiring_rule) = Some(rule.trim_matches(['"', ' ']).to_owned());
    }

    pub(crate) fn take_expiring_rule(&self) -> Option<String> {
        lock(&self.expiring_rule).take()
    }

    pub(crate) fn traffic(&self) -> Traffic {
        *lock(&self.traffic)
    }

    pub(crate) fn clock(&self) -> Option<Time> {
        *lock(&self.clock)
    }
}
