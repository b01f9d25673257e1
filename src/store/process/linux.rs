//! Linux: `/proc`.

use std::fs;

/// Which start of the system this is; empty when it is not known.
pub(super) fn boot() -> String {
    let text = fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap_or_default();
    text.trim().to_owned()
}

/// Which process numbers are meant, such as `4026531836`; empty when it is not known.
pub(super) fn namespace() -> String {
    let link = fs::read_link("/proc/self/ns/pid").unwrap_or_default();
    let text = link.to_string_lossy();
    text.chars().filter(char::is_ascii_digit).collect()
}

/// When the system started, by its present clock; empty when it is not known. It changes when the
/// clock is set, as it is in each machine that is restored from a snapshot.
pub(super) fn boot_time() -> String {
    let text = fs::read_to_string("/proc/stat").unwrap_or_default();
    let time = text.lines().find_map(|line| line.strip_prefix("btime "));
    time.unwrap_or_default().to_owned()
}

/// Ticks between the start of the system and that of the process: field 22 of its `stat`. Empty if
/// that can't be read. `None` for a process that has ended but was not waited for.
pub(super) fn start_of(pid: u32) -> Option<String> {
    // The table of another namespace has other processes under the same numbers.
    let own = fs::read_link("/proc/self").unwrap_or_default();
    if own.as_os_str() != std::process::id().to_string().as_str() {
        return Some(String::new());
    }
    let bytes = fs::read(format!("/proc/{pid}/stat")).unwrap_or_default();
    let text = String::from_utf8_lossy(&bytes);
    // The name of the program stands in brackets and may hold spaces and brackets itself.
    let (_, rest) = text.rsplit_once(')').unwrap_or_default();
    let mut fields = rest.split_whitespace();
    if matches!(fields.next(), Some("Z" | "X")) {
        return None;
    }
    Some(fields.nth(18).unwrap_or_default().to_owned())
}
