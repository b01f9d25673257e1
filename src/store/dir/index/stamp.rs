//! Tells from the metadata of a file whether it has changed.

use pravo_state::Time;
use rustix::fs::Stat;
use serde::{Deserialize, Serialize};
use std::path::Path;

/// The inode, size and change time of a file. The kernel sets that time with each write, rename and
/// change of permissions, and no program can set it back.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Stamp {
    inode: u64,
    size: i64,
    seconds: i64,
    nanoseconds: i64,
}

impl Stamp {
    #[allow(clippy::unnecessary_cast, reason = "the types differ between systems")]
    pub(super) fn of(file: &Stat) -> Self {
        Self {
            inode: file.st_ino as u64,
            size: file.st_size as i64,
            seconds: file.st_ctime as i64,
            nanoseconds: file.st_ctime_nsec as i64,
        }
    }

    /// Whether every write from now on gives another stamp. Two writes within one tick of the file
    /// system's clock may get the same time, and some of these clocks count whole seconds.
    pub(super) fn is_settled(self, now: Time) -> bool {
        let tick = if self.nanoseconds == 0 { 2000 } else { 50 };
        self.seconds.saturating_mul(1000) < now.unix_ms() - self.nanoseconds / 1_000_000 - tick
    }
}

/// Whether the stamps of a file system are known to be current. A network mount answers from a
/// cache, and would hide what another machine wrote.
#[cfg(target_os = "linux")]
pub(super) fn is_reliable(path: &Path) -> bool {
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
pub(super) fn is_reliable(_: &Path) -> bool {
    false
}
