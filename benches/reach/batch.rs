//! Starts jobs, and adds up what they cost.

use crate::Result;
use crate::common::root::Root;
use pravo_test_bucket::Server;
use std::fs::{self, File};
use std::path::PathBuf;
use std::process::{Child, Stdio};
use std::time::{Duration, Instant};
use wait4::Wait4;

pub const LATENCY: Duration = Duration::from_millis(30);

/// Jobs on one bucket.
pub struct Batch<'a> {
    server: &'a Server,
    started: Instant,
    /// The running jobs, each with the file of its errors.
    running: Vec<(Child, PathBuf)>,
    ended: usize,
    cpu: Duration,
}

impl<'a> Batch<'a> {
    pub fn new(server: &'a Server) -> Self {
        server.store().latency = LATENCY;
        server.store().clear_counts();
        Self {
            server,
            started: Instant::now(),
            running: Vec::new(),
            ended: 0,
            cpu: Duration::ZERO,
        }
    }

    /// Starts an apply with an empty cache.
    pub fn start(&mut self, clone: &Root, flags: &[&str]) -> Result<()> {
        let errors = clone.path("errors");
        let mut command = clone.command("apply -auto-approve -lock-timeout=30m");
        command.args(flags).env("PRAVO_CACHE_DIR", ".empty-cache");
        command.stdout(Stdio::null()).stderr(File::create(&errors)?);
        self.running.push((command.spawn()?, errors));
        Ok(())
    }

    /// Waits until all jobs have succeeded.
    pub fn wait(&mut self) -> Result<()> {
        for (job, errors) in self.running.drain(..) {
            let usage = job.wait4()?;
            if !usage.status.success() {
                return Err(fs::read_to_string(errors)?.into());
            }
            self.cpu += usage.rusage.utime + usage.rusage.stime;
            self.ended += 1;
        }
        Ok(())
    }

    /// Prints the figures so far, and returns the seconds since the start.
    pub fn report(&self) -> f64 {
        let seconds = self.started.elapsed().as_secs_f64();
        let cpu = self.cpu.as_secs_f64() / self.ended as f64;

        let store = self.server.store();
        let requests = store.log.len() / self.ended;
        let megabytes = |is_sent: bool| {
            let log = store.log.iter();
            let own = log.filter(|(request, _)| request.starts_with("PUT") == is_sent);
            own.map(|(_, bytes)| *bytes as f64).sum::<f64>() / 1e6 / self.ended as f64
        };
        println!(
            "{:>3} jobs {seconds:>7.1} s, {:>4} round trips; for each {cpu:>5.2} s of CPU, \
             {requests:>3} requests, {:>5.2} MB up and {:>5.2} MB down",
            self.ended,
            store.rounds,
            megabytes(true),
            megabytes(false)
        );
        seconds
    }
}
