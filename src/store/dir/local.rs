//! Detects file systems whose metadata and syncs are reliable.

use std::path::Path;

/// Returns true if a path is on a common local file system of Linux. A network mount caches
/// metadata, which would hide writes from other machines.
#[cfg(target_os = "linux")]
pub(super) fn is_local(path: &Path) -> bool {
    const EXT4: u32 = 0xEF53;
    const XFS: u32 = 0x5846_5342;
    const BTRFS: u32 = 0x9123_683E;
    const ZFS: u32 = 0x2FC1_2FC1;
    const TMPFS: u32 = 0x0102_1994;
    const OVERLAY: u32 = 0x794C_7630;
    rustix::fs::statfs(path).is_ok_and(|found| {
        matches!(
            found.f_type as u32,
            EXT4 | XFS | BTRFS | ZFS | TMPFS | OVERLAY
        )
    })
}

#[cfg(not(target_os = "linux"))]
pub(super) fn is_local(_: &Path) -> bool {
    false
}
