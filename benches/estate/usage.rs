//! Measures a command apart from the plugins that it starts, by sampling `/proc`.

use crate::Result;
use std::collections::BTreeMap;
use std::fs;
use std::process::Command;
use std::time::{Duration, Instant};

/// The time between samples. The end of a plugin may be missed by this much.
const INTERVAL: Duration = Duration::from_millis(10);

/// The unit of the CPU times in `/proc`.
const TICKS_A_SECOND: f64 = 100.0;

pub(crate) struct Usage {
    pub(crate) seconds: f64,
    pub(crate) engine: Share,
    /// The CPU time of all plugins, and the memory of the largest.
    pub(crate) plugins: Share,
}

#[derive(Clone, Copy, Default)]
pub(crate) struct Share {
    pub(crate) cpu_seconds: f64,
    pub(crate) mebibytes: u64,
}

impl Usage {
    /// Runs a command to its end.
    pub(crate) fn of(command: &mut Command) -> Result<Self> {
        let started = Instant::now();
        let mut child = command.spawn()?;
        let mut engine = Share::default();
        let mut plugins = BTreeMap::<u32, Share>::new();

        let status = loop {
            std::thread::sleep(INTERVAL);
            engine.sample(child.id());
            for plugin in children(child.id()) {
                plugins.entry(plugin).or_default().sample(plugin);
            }
            if let Some(status) = child.try_wait()? {
                break status;
            }
        };
        if !status.success() {
            return Err(format!("{command:?} ended with {status}").into());
        }

        Ok(Self {
            seconds: started.elapsed().as_secs_f64(),
            engine,
            plugins: Share {
                cpu_seconds: plugins.values().map(|it| it.cpu_seconds).sum(),
                mebibytes: plugins.values().map(|it| it.mebibytes).max().unwrap_or(0),
            },
        })
    }

    /// Adds a command that ran before this one.
    pub(crate) fn add(&mut self, other: &Self) {
        self.seconds += other.seconds;
        for (own, other) in [
            (&mut self.engine, other.engine),
            (&mut self.plugins, other.plugins),
        ] {
            own.cpu_seconds += other.cpu_seconds;
            own.mebibytes = own.mebibytes.max(other.mebibytes);
        }
    }

    pub(crate) fn cpu_seconds(&self) -> f64 {
        self.engine.cpu_seconds + self.plugins.cpu_seconds
    }
}

impl Share {
    /// Reads the figures of a process. Those that it no longer has are left as they are.
    fn sample(&mut self, process: u32) -> Option<()> {
        let stat = fs::read_to_string(format!("/proc/{process}/stat")).ok()?;
        let (_, after_name) = stat.rsplit_once(')')?;
        let user_and_system = after_name.split_whitespace().skip(11).take(2);
        let ticks: f64 = user_and_system
            .filter_map(|it| it.parse::<f64>().ok())
            .sum();
        self.cpu_seconds = ticks / TICKS_A_SECOND;

        let status = fs::read_to_string(format!("/proc/{process}/status")).ok()?;
        let (_, peak) = status.split_once("VmHWM:")?;
        self.mebibytes = peak.split_whitespace().next()?.parse::<u64>().ok()? / 1024;
        Some(())
    }
}

fn children(process: u32) -> Vec<u32> {
    let mut found = Vec::new();
    for thread in fs::read_dir(format!("/proc/{process}/task"))
        .into_iter()
        .flatten()
        .flatten()
    {
        let listed = fs::read_to_string(thread.path().join("children")).unwrap_or_default();
        found.extend(
            listed
                .split_whitespace()
                .filter_map(|it| it.parse::<u32>().ok()),
        );
    }
    found
}
