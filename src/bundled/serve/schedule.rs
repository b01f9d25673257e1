//! Sets the scheduling policy of a bundled plugin.

/// Keeps this process from taking the processor away from its host whenever a call wakes it. The
/// two would then take turns on one core while another is idle. Its share of time stays the same.
#[cfg(target_os = "linux")]
#[expect(unsafe_code, reason = "no library in use offers these calls")]
pub(super) fn spare_host() {
    // SAFETY: both are plain system calls, and all zeros are a valid `sched_param`.
    unsafe {
        // A policy that somebody chose stays, and a refusal only costs time.
        if libc::sched_getscheduler(0) == libc::SCHED_OTHER {
            libc::sched_setscheduler(0, libc::SCHED_BATCH, &std::mem::zeroed());
        }
    }
}

#[cfg(not(target_os = "linux"))]
pub(super) fn spare_host() {}
