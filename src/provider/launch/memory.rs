//! The memory of a plugin's process.

/// Reads how many bytes a process keeps for itself, also in swap and without the files that it has
/// mapped. Answers nothing where the system does not tell.
pub(crate) fn of_process(pid: u32) -> Option<u64> {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
    let kibibytes = |name: &str| {
        let line = status.lines().find_map(|line| line.strip_prefix(name))?;
        line.split_whitespace().next()?.parse::<u64>().ok()
    };
    Some(1024 * (kibibytes("RssAnon:")? + kibibytes("VmSwap:").unwrap_or(0)))
}
