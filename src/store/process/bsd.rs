//! macOS: what `ps` and `sysctl` say.

use std::process::Command;

/// Which start of the system this is; empty when it is not known.
pub(super) fn boot() -> String {
    say("sysctl", &["-n", "kern.bootsessionuuid"]).unwrap_or_default()
}

/// There is one numbering of processes.
pub(super) fn namespace() -> String {
    String::new()
}

/// Not used: macOS corrects it too often.
pub(super) fn boot_time() -> String {
    String::new()
}

/// The moment the process started, as `ps` prints it. Empty if it prints none. `None` for a process
/// that has ended but was not waited for.
pub(super) fn start_of(pid: u32) -> Option<String> {
    let pid = pid.to_string();
    let field = |name| say("ps", &["-o", name, "-p", &pid]).unwrap_or_default();
    if field("stat=").starts_with('Z') {
        return None;
    }
    let mut start = field("lstart=");
    if !start.is_empty() {
        start.push_str(super::IN_UTC);
    }
    Some(start)
}

fn say(program: &str, arguments: &[&str]) -> Option<String> {
    let answer = Command::new(program)
        .args(arguments)
        .env("LC_ALL", "C")
        .env("TZ", "UTC0")
        .output()
        .ok()?;
    let text = String::from_utf8(answer.stdout).ok()?;
    Some(text.trim().to_owned())
}
