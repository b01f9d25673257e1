//! Identifies this machine, and checks if the process behind a lock is still running.

#[cfg(target_os = "linux")]
mod linux;
#[cfg(target_os = "linux")]
use linux as system;
#[cfg(not(target_os = "linux"))]
mod bsd;
#[cfg(not(target_os = "linux"))]
use bsd as system;

use pravo_model::{HostId, ProcessStatus};
use rustix::io::Errno;
use rustix::process::{Pid, test_kill_process};

/// Provides information about the processes on this machine.
pub trait Processes: Send + Sync + 'static {
    /// Returns this machine, with its boot id and process namespace if they are known.
    fn host(&self) -> HostId;

    /// Returns the start time of a process in the system's format, or an empty string if the system
    /// does not report it. Returns `None` if the process does not exist or is a zombie.
    fn start_of(&self, pid: u32) -> Option<String>;

    /// Checks if a recorded process is still running. That is only possible on the same machine,
    /// and needs the start time, because process ids are reused.
    fn process_status(&self, host: &HostId, pid: u32, start: Option<&str>) -> ProcessStatus {
        let own = self.host();
        if pid == 0 || !own.is_same(host) {
            return ProcessStatus::Unknown;
        }
        let is_gone = match (self.start_of(pid), start) {
            (None, _) => true,
            (Some(now), Some(then)) if !now.is_empty() && now == then => {
                return ProcessStatus::Alive;
            }
            (Some(now), Some(then)) => !now.is_empty() && !then.is_empty(),
            (Some(_), None) => false,
        };
        if is_gone && is_certainly_same(&own, host) {
            return ProcessStatus::Gone;
        }
        ProcessStatus::Unknown
    }
}

/// Returns true if two hosts agree in every part that both have. That leaves it open if their name
/// or their boot could not be found out.
fn is_certainly_same(one: &HostId, other: &HostId) -> bool {
    let pairs = one.as_str().split('/').zip(other.as_str().split('/'));
    pairs
        .enumerate()
        .all(|(at, (a, b))| a == b && (at > 1 || !a.is_empty()))
}

/// The processes of this machine.
#[derive(Clone, Debug)]
pub struct SystemProcesses {
    host: HostId,
}

impl SystemProcesses {
    /// Detects this machine.
    pub fn new() -> Self {
        let name = rustix::system::uname()
            .nodename()
            .to_string_lossy()
            .into_owned();
        let name = name.replace('/', "-");
        let host = HostId::known(&name, &system::boot(), &system::namespace());
        // Clones of a running machine differ only in this.
        let host = HostId::new(format!("{host}/{}", system::boot_time()));
        Self { host }
    }
}

impl Default for SystemProcesses {
    fn default() -> Self {
        Self::new()
    }
}

impl Processes for SystemProcesses {
    fn host(&self) -> HostId {
        self.host.clone()
    }

    fn start_of(&self, pid: u32) -> Option<String> {
        // The process table may hide other users. The kernel's answer to a signal does not.
        let number = i32::try_from(pid).ok().and_then(Pid::from_raw)?;
        let exists = || test_kill_process(number) != Err(Errno::SRCH);
        system::start_of(pid).filter(|_| exists())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A machine on which every process has this start.
    struct Machine(&'static str, Option<&'static str>);

    impl Processes for Machine {
        fn host(&self) -> HostId {
            HostId::new(self.0)
        }

        fn start_of(&self, _: u32) -> Option<String> {
            self.1.map(str::to_owned)
        }
    }

    #[test]
    fn a_process_is_gone_only_if_that_is_certain() {
        use ProcessStatus::{Alive, Gone, Unknown};
        let here = "a/boot/ns/100";
        for (machine, host, start, want) in [
            (Machine(here, None), here, "5", Gone),
            (Machine(here, None), "a/boot/ns", "5", Gone),
            (Machine(here, Some("6")), here, "5", Gone),
            (Machine(here, Some("5")), here, "5", Alive),
            (Machine(here, Some("")), here, "5", Unknown),
            (Machine(here, None), "a/boot/ns/160", "5", Unknown),
            (Machine(here, None), "a/boot//100", "5", Unknown),
            (Machine(here, None), "a///", "5", Unknown),
            (Machine("a///", None), "a///", "5", Unknown),
            (Machine("a/boot//", None), "a/boot//", "9:00", Gone),
            (Machine(here, Some("8:00")), here, "9:00", Gone),
        ] {
            let found = machine.process_status(&HostId::new(host), 7, Some(start));
            assert_eq!(found, want, "{} {:?} {host} {start}", machine.0, machine.1);
        }
    }
}
