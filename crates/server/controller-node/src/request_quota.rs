//! How long clients may occupy threads of this controller (`request_percentage`, KIP-124).

use std::time::Duration;

use metadata::ClientQuotasImage;
use quota::{Client, QuotaKey, RateQuota};
use tokio::time::Instant;
use types::{Mutex, SampleWindows};

/// The quotas of all clients of this controller, and what they have used.
#[derive(Debug)]
pub(crate) struct RequestQuota {
    started_at: Instant,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    quota: RateQuota,
    /// The metadata with the limits of `quota`.
    limits_of: ClientQuotasImage,
}

impl RequestQuota {
    pub(crate) fn new(windows: SampleWindows) -> Self {
        let state = State { quota: RateQuota::of_requests(windows), limits_of: ClientQuotasImage::default() };
        Self { started_at: Instant::now(), state: Mutex::new(state) }
    }

    /// Records the time that a request has occupied a thread. `quotas` are those in the metadata now. Returns how long its client
    /// has to wait.
    pub(crate) fn record(&self, quotas: &ClientQuotasImage, client: Client<'_>, time: Duration) -> Duration {
        let state = &mut *self.state.lock();
        state.quota.limits_mut().update(QuotaKey::Request, quotas.changes_since(&state.limits_of));
        state.limits_of = quotas.clone();
        state.quota.record_time(client, time, self.started_at.elapsed())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture;

    #[tokio::test(start_paused = true)]
    async fn who_has_used_more_than_the_quota_waits() {
        let (ann, bob) = (Client { user: "ann", client_id: "app" }, Client { user: "bob", client_id: "app" });
        let quotas = fixture::user_quota("ann", "request_percentage", 1.0);
        let quota = RequestQuota::new(SampleWindows::default());
        let second = Duration::from_secs(1);
        assert_eq!(quota.record(&quotas, ann, Duration::from_millis(1)), Duration::ZERO);
        assert_eq!(quota.record(&quotas, ann, second), second, "no longer than a window");
        assert_eq!(quota.record(&quotas, bob, second), Duration::ZERO);
        assert_eq!(quota.record(&ClientQuotasImage::default(), ann, second), Duration::ZERO);
    }
}
