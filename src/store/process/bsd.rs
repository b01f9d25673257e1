//! Process information on macOS, from `ps` and `sysctl`.

use std::process::Command;

/// Returns the boot id, or an empty string if it is unknown.
pub(super) fn boot() -> String {
    say("sysctl", &["-n", "kern.bootsessionuuid"]).unwrap_or_default()
}

/// Returns an empty string, because macOS has no process namespaces.
pub(super) fn namespace() -> String {
    String::new()
}

/// Returns an empty string, because macOS adjusts its boot time too often for it to be useful.
pub(super) fn boot_time() -> String {
    String::new()
}

/// Returns the start time as `ps` prints it, which may be empty. Returns `None` for a zombie.
pub(super) fn start_of(pid: u32) -> Option<String> {
    let pid = pid.to_string();
    let field = |name| say("ps", &["-o", name, "-p", &pid]).unwrap_or_default();
    if field("stat=").starts_with('Z') {
        return None;
    }
    Some(field("lstart="))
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
