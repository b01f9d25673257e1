//! Detects changes to a file from its metadata.

use pravo_model::Time;
use rustix::fs::Stat;
use serde::{Deserialize, Serialize};

/// The inode, size and change time of a file. The kernel sets that time with each write, rename and
/// change of permissions, and no program can set it back.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct FileStamp {
    inode: u64,
    size: i64,
    seconds: i64,
    nanoseconds: i64,
}

impl FileStamp {
    #[allow(clippy::unnecessary_cast, reason = "the types differ between systems")]
    pub(super) fn of(file: &Stat) -> Self {
        Self {
            inode: file.st_ino as u64,
            size: file.st_size as i64,
            seconds: file.st_ctime as i64,
            nanoseconds: file.st_ctime_nsec as i64,
        }
    }

    /// Returns true if any later write will change the stamp. Two writes within one tick of the
    /// file system's clock may get the same time, and some of these clocks count whole seconds.
    pub(super) fn is_reliable(self, now: Time) -> bool {
        let tick = if self.nanoseconds == 0 { 2000 } else { 50 };
        self.seconds.saturating_mul(1000) < now.unix_ms() - self.nanoseconds / 1_000_000 - tick
    }
}
