//! One Job at a time changes a cluster: Helm stops waiting for a Job that goes on, and the next upgrade starts another one.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use serde_json::{Value, json};
use terminal::failure::Failure;
use tokio::time::Instant;
use types::calendar::DateTime;
use web::client::StatusCode;

use super::api::{Api, LEASES, text};
use super::{pause, stopped, tell};

const RENEWAL_INTERVAL: Duration = Duration::from_secs(2);
/// A holder that could not renew for so long ends.
const HELD_MAX: Duration = Duration::from_secs(15);
/// A Lease that has not changed for so long is free. Each Job measures this with its own clock.
const EXPIRY: Duration = Duration::from_secs(20);
const HOLDER: &str = "/spec/holderIdentity";

/// Waits for the Lease, at most for `patience` while another Job works, and holds it during the work. If the Lease is lost, the process ends.
pub(super) fn holding(
    api: &Api,
    name: &str,
    patience: Duration,
    work: &dyn Fn() -> Result<(), Failure>,
) -> Result<(), Failure> {
    let lease = take(api, name, patience)?;
    let ((working, ended), (renewed, renewals)) = (mpsc::channel::<()>(), mpsc::channel::<()>());
    std::thread::scope(|threads| {
        threads.spawn(move || {
            let mut lease = lease;
            while ended.recv_timeout(RENEWAL_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                match renew(api, name, &mut lease) {
                    Ok(()) => _ = renewed.send(()),
                    Err(failure) => give_up(&failure),
                }
            }
            // Otherwise the Lease expires.
            let _ = write(api, lease, "");
        });
        // A renewal may take longer than the Lease lasts.
        threads.spawn(move || {
            let ended = std::iter::repeat_with(|| renewals.recv_timeout(HELD_MAX)).find_map(Result::err);
            if ended == Some(RecvTimeoutError::Timeout) {
                give_up(&stopped("the API server does not respond"));
            }
        });
        let outcome = work();
        drop(working);
        outcome
    })
}

fn take(api: &Api, name: &str, patience: Duration) -> Result<Value, Failure> {
    let (mut seen, mut seen_since, began) = (Value::Null, Instant::now(), Instant::now());
    loop {
        let lease = api.get(LEASES, name)?.unwrap_or_else(|| json!({ "metadata": { "name": name } }));
        let holder = text(&lease, HOLDER);
        if holder.is_empty() || lease == seen && seen_since.elapsed() > EXPIRY {
            if let Some(taken) = write(api, lease, &io::host_name())? {
                return Ok(taken);
            }
        } else if lease != seen {
            if holder != text(&seen, HOLDER) {
                tell(format_args!("waiting for the pod {holder}, which holds the Lease {name}"));
            } else if began.elapsed() > patience.max(EXPIRY * 6) {
                return Err(stopped(format!(
                    "the pod {holder} is still at work: run this again when it has ended"
                )));
            }
            (seen, seen_since) = (lease, Instant::now());
        }
        pause();
    }
}

fn renew(api: &Api, name: &str, lease: &mut Value) -> Result<(), Failure> {
    let own = io::host_name();
    // A request that was repeated conflicts with its first attempt.
    let renewed = match write(api, lease.take(), &own)? {
        None => api.get(LEASES, name)?.filter(|found| text(found, HOLDER) == own),
        renewed => renewed,
    };
    *lease = renewed.ok_or_else(|| stopped("another Job has taken it"))?;
    Ok(())
}

/// `None` if another Job was faster.
fn write(api: &Api, mut lease: Value, holder: &str) -> Result<Option<Value>, Failure> {
    let DateTime { date, hour, minute, second } = DateTime::of_seconds(io::Clock::System.now_ms() / 1000);
    let now =
        format!("{}-{:02}-{:02}T{hour:02}:{minute:02}:{second:02}.000000Z", date.year, date.month, date.day);
    lease["spec"] =
        json!({ "holderIdentity": holder, "leaseDurationSeconds": EXPIRY.as_secs(), "renewTime": now });
    api.write(LEASES, &lease)?.unless(&[StatusCode::CONFLICT])
}

#[allow(clippy::disallowed_methods, reason = "the work must not take one more step, and has no files")]
fn give_up(reason: &Failure) -> ! {
    tell(format_args!("error[kubernetes]: the Lease is lost: {reason}; the same upgrade continues the work"));
    std::process::exit(1)
}
