//! The memory of a plugin's process.

/// Returns the private memory of a process in bytes, including swap but not mapped files. Returns
/// `None` if the system does not report it.
pub(crate) fn of_process(pid: u32) -> Option<u64> {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
    let kibibytes = |name: &str| {
        let line = status.lines().find_map(|line| line.strip_prefix(name))?;
        line.split_whitespace().next()?.parse::<u64>().ok()
    };
    Some(1024 * (kibibytes("RssAnon:")? + kibibytes("VmSwap:").unwrap_or(0)))
}
