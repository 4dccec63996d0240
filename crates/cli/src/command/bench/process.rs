//! Reads this thread's CPU time and this process's memory use from `/proc`. Without `/proc`, wall-clock time replaces CPU time.

use std::time::{Duration, Instant};
use std::{fs, thread};

/// A stopwatch for the CPU time of the current thread.
pub(crate) struct CpuClock {
    started_at: Instant,
    start_cpu_ns: Option<u64>,
}

impl CpuClock {
    pub(crate) fn start() -> Self {
        CpuClock {
            started_at: Instant::now(),
            start_cpu_ns: thread_cpu_ns(),
        }
    }

    pub(crate) fn elapsed_us(&self) -> u64 {
        match (self.start_cpu_ns, thread_cpu_ns()) {
            (Some(start), Some(now)) => (now - start) / 1_000,
            _ => u64::try_from(self.started_at.elapsed().as_micros()).unwrap_or(u64::MAX),
        }
    }
}

/// Reads the first field of `schedstat`. Sleeps briefly first, because the kernel updates it when the thread is descheduled.
fn thread_cpu_ns() -> Option<u64> {
    thread::sleep(Duration::from_nanos(1));
    let text = fs::read_to_string("/proc/thread-self/schedstat").ok()?;
    text.split_whitespace().next()?.parse().ok()
}

/// The peak resident set size of the process since [`reset_peak_rss`]; `None` without `/proc`.
pub(crate) fn peak_rss_bytes() -> Option<u64> {
    let text = fs::read_to_string("/proc/self/status").ok()?;
    let line = text.lines().find_map(|line| line.strip_prefix("VmHWM:"))?;
    let kib: u64 = line.trim().strip_suffix("kB")?.trim().parse().ok()?;
    Some(kib << 10)
}

/// Resets the peak resident set size. If the system does not allow that, the peak covers the lifetime of the process.
pub(super) fn reset_peak_rss() {
    // Writing 5 resets `VmHWM`; see proc(5).
    let _ = fs::write("/proc/self/clear_refs", "5");
}
