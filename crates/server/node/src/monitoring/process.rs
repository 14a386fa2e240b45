//! The process and the threads that serve clients.

use std::time::Duration;

use io::Clock;
use metrics::Page;
use metrics::items::process;
use tokio::runtime::Handle;
use tokio::time::Instant;
use types::Mutex;

/// Idle times are those of the last one to two minutes.
const WINDOW: Duration = Duration::from_secs(60);

/// The processor time of the threads that serve clients.
#[derive(Debug)]
pub(super) struct ServingThreads {
    runtime: Handle,
    /// When the node began to start, in milliseconds since 1970.
    started_at_ms: i64,
    window: Mutex<Window>,
}

/// Two earlier times, and how long the threads had been busy then.
#[derive(Debug)]
struct Window {
    older: (Instant, Duration),
    newer: (Instant, Duration),
}

impl ServingThreads {
    pub(super) fn new(runtime: Handle) -> Self {
        let now = (Instant::now(), busy(&runtime));
        let window = Mutex::new(Window { older: now, newer: now });
        Self { runtime, started_at_ms: Clock::System.now_ms(), window }
    }

    /// The part of the time in which they had nothing to do.
    fn idle(&self) -> f64 {
        let mut window = self.window.lock();
        let now = (Instant::now(), busy(&self.runtime));
        if now.0 - window.newer.0 >= WINDOW {
            window.older = std::mem::replace(&mut window.newer, now);
        }
        let (since, busy_before) = window.older;
        let elapsed = (now.0 - since).as_secs_f64() * self.runtime.metrics().num_workers() as f64;
        if elapsed == 0.0 {
            return 1.0;
        }
        (1.0 - now.1.saturating_sub(busy_before).as_secs_f64() / elapsed).clamp(0.0, 1.0)
    }
}

fn busy(runtime: &Handle) -> Duration {
    let metrics = runtime.metrics();
    (0..metrics.num_workers()).map(|worker| metrics.worker_total_busy_duration(worker)).sum()
}

/// Writes what the system knows of this process. Values that it does not tell are omitted.
pub(super) fn write(threads: &ServingThreads, page: &mut Page) {
    page.add(&process::BUILD, &[env!("CARGO_PKG_VERSION")], 1_u64);
    let idle = threads.idle();
    page.add(&process::NETWORK_IDLE, &[], idle);
    page.add(&process::HANDLER_IDLE, &[], idle);
    page.add(&process::CPU_SECONDS, &[], io::Clock::System.cpu_time().unwrap_or_default().as_secs_f64());
    page.add(&process::START_TIME, &[], threads.started_at_ms as f64 / 1e3);
    if let Some(limit) = rustix::process::getrlimit(rustix::process::Resource::Nofile).current {
        page.add(&process::DESCRIPTORS_MAX, &[], limit);
    }
    if let Ok(open) = io::process::open_descriptors() {
        page.add(&process::OPEN_DESCRIPTORS, &[], open);
    }
    let read = |name: &str| std::fs::read_to_string(format!("/proc/self/{name}")).unwrap_or_default();
    let (status, io) = (read("status"), read("io"));
    for (text, name, metric, unit) in [
        (&status, "VmRSS:", &process::RESIDENT_BYTES, 1_024),
        (&status, "Threads:", &process::THREADS, 1),
        (&io, "read_bytes:", &process::DISK_READ, 1),
        (&io, "write_bytes:", &process::DISK_WRITTEN, 1),
    ] {
        if let Some(value) = field(text, name) {
            page.add(metric, &[], value * unit);
        }
    }
}

/// The number in the line that begins with `name`. A unit after it is ignored.
fn field(text: &str, name: &str) -> Option<u64> {
    let line = text.lines().find_map(|line| line.strip_prefix(name))?;
    line.split_whitespace().next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_found_by_their_names() {
        let text = "VmHWM:\t   9 kB\nVmRSS:\t   4096 kB\nThreads:\t7\n";
        let found = ["VmRSS:", "Threads:", "read_bytes:"].map(|name| field(text, name));
        assert_eq!(found, [Some(4_096), Some(7), None]);
    }
}
