//! Processes of this machine.

use pravo_model::{HostId, ProcessStatus};
use pravo_store::{Processes, SystemProcesses};
use std::process::{Command, Stdio};

#[test]
fn a_process_is_alive_until_it_ends() {
    let processes = SystemProcesses::new();
    let host = processes.host();
    let mut child = Command::new("sleep")
        .arg("60")
        .stdout(Stdio::null())
        .spawn()
        .unwrap();
    let pid = child.id();
    let start = processes.start_of(pid);
    assert_eq!(
        processes.process_status(&host, pid, start.as_deref()),
        ProcessStatus::Alive
    );
    let by_name = HostId::new(host.name());
    assert_eq!(
        processes.process_status(&by_name, pid, start.as_deref()),
        ProcessStatus::Alive
    );
    // Without its start the number may be that of another process.
    assert_eq!(
        processes.process_status(&host, pid, None),
        ProcessStatus::Unknown
    );
    child.kill().unwrap();
    // It has ended, but nobody has waited for it yet.
    let ended = std::time::Instant::now();
    while processes.start_of(pid).is_some() && ended.elapsed().as_secs() < 10 {
        std::thread::sleep(std::time::Duration::from_millis(5));
    }
    assert_eq!(
        processes.process_status(&host, pid, start.as_deref()),
        ProcessStatus::Gone
    );
    child.wait().unwrap();
    assert_eq!(
        processes.process_status(&host, pid, None),
        ProcessStatus::Gone
    );
}

#[test]
fn a_reused_number_is_another_process() {
    let processes = SystemProcesses::new();
    let (host, own) = (processes.host(), std::process::id());
    let another = format!("1{}", processes.start_of(own).unwrap());
    assert_eq!(
        processes.process_status(&host, own, Some(&another)),
        ProcessStatus::Gone
    );
}

#[test]
fn nobody_knows_the_processes_of_another_machine() {
    let processes = SystemProcesses::new();
    let own = std::process::id();
    let other = HostId::known(processes.host().name(), "another boot", "");
    for host in [HostId::new("elsewhere"), HostId::new(""), other] {
        assert_eq!(
            processes.process_status(&host, own, None),
            ProcessStatus::Unknown,
            "{host}"
        );
    }
    assert_eq!(
        processes.process_status(&processes.host(), 0, None),
        ProcessStatus::Unknown
    );
}
