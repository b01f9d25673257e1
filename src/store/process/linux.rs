//! Process information on Linux, from `/proc`.

use std::fs;

/// Returns the boot id, or an empty string if it is unknown.
pub(super) fn boot() -> String {
    let text = fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap_or_default();
    text.trim().to_owned()
}

/// Returns the process namespace, such as `4026531836`, or an empty string if it is unknown.
pub(super) fn namespace() -> String {
    let link = fs::read_link("/proc/self/ns/pid").unwrap_or_default();
    let text = link.to_string_lossy();
    text.chars().filter(char::is_ascii_digit).collect()
}

/// Returns the boot time by the current clock, or an empty string if it is unknown. It changes when
/// the clock is set, as happens in each machine that is restored from a snapshot.
pub(super) fn boot_time() -> String {
    let text = fs::read_to_string("/proc/stat").unwrap_or_default();
    let time = text.lines().find_map(|line| line.strip_prefix("btime "));
    time.unwrap_or_default().to_owned()
}

/// Returns the ticks from boot to the start of the process (field 22 of `stat`), or an empty string
/// if that can't be read. Returns `None` for a zombie.
pub(super) fn start_of(pid: u32) -> Option<String> {
    // The table of another namespace has other processes under the same numbers.
    let own = fs::read_link("/proc/self").unwrap_or_default();
    if own.as_os_str() != std::process::id().to_string().as_str() {
        return Some(String::new());
    }
    let bytes = fs::read(format!("/proc/{pid}/stat")).unwrap_or_default();
    let text = String::from_utf8_lossy(&bytes);
    // The program name is in parentheses, and may itself contain spaces and parentheses.
    let (_, rest) = text.rsplit_once(')').unwrap_or_default();
    let mut fields = rest.split_whitespace();
    if matches!(fields.next(), Some("Z" | "X")) {
        return None;
    }
    Some(fields.nth(18).unwrap_or_default().to_owned())
}
