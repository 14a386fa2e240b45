//! How much clients may produce, fetch and request from this broker (KIP-13, KIP-124, KIP-546).

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use metadata::ClientQuotasImage;
use quota::{Client, QuotaKey, RateQuota, Usage};
use tokio::time::Instant;
use types::{Mutex, SampleWindows};

/// The quotas of all clients, and what they have used. The limits follow the metadata.
#[derive(Debug)]
pub struct ClientQuotas {
    /// Whether anybody is limited: most clusters have no quotas, and measure nothing.
    is_limited: AtomicBool,
    started_at: Instant,
    producer: Mutex<RateQuota>,
    consumer: Mutex<RateQuota>,
    request: Mutex<RateQuota>,
}

/// What becomes of the records that a consumer has requested.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FetchDecision {
    /// They are sent, and the client waits before its next request.
    Send {
        /// How long; zero if it is within its quota.
        wait: Duration,
    },
    /// They are not sent: the client has to request them again.
    Withhold {
        /// How long it waits before that.
        wait: Duration,
    },
}

impl ClientQuotas {
    /// Quotas without limits, until [`Self::apply`] gives them some.
    pub(crate) fn new(windows: SampleWindows, started_at: Instant) -> Self {
        let bytes = || Mutex::new(RateQuota::new(windows, Duration::MAX));
        Self {
            is_limited: AtomicBool::new(false),
            started_at,
            producer: bytes(),
            consumer: bytes(),
            request: Mutex::new(RateQuota::of_requests(windows)),
        }
    }

    /// Changes the limits from those of `before` to those of `image`.
    pub(crate) fn apply(&self, before: &ClientQuotasImage, image: &ClientQuotasImage) {
        let changes = Vec::from_iter(image.changes_since(before));
        let mut is_limited = false;
        for (key, quota) in [
            (QuotaKey::Producer, &self.producer),
            (QuotaKey::Consumer, &self.consumer),
            (QuotaKey::Request, &self.request),
        ] {
            let mut quota = quota.lock();
            quota.limits_mut().update(key, changes.iter().copied());
            is_limited |= !quota.is_unlimited();
        }
        self.is_limited.store(is_limited, Ordering::Relaxed);
    }

    /// Whether anybody is limited.
    pub fn is_limited(&self) -> bool {
        self.is_limited.load(Ordering::Relaxed)
    }

    /// Records bytes that a client has produced. Returns how long it has to wait.
    pub fn record_produced(&self, client: Client<'_>, bytes: usize) -> Duration {
        let now = self.started_at.elapsed();
        self.producer.lock().record(client, bytes as f64, now)
    }

    /// Decides whether a client receives these bytes now, and records them if so.
    ///
    /// More than the client may have at once, which is a single large batch, is sent if it has not used its quota before: it could
    /// never read on otherwise.
    pub fn record_fetched(&self, client: Client<'_>, bytes: usize) -> FetchDecision {
        let (now, amount) = (self.started_at.elapsed(), bytes as f64);
        let mut quota = self.consumer.lock();
        if quota.is_unlimited() {
            return FetchDecision::Send { wait: Duration::ZERO };
        }
        let is_oversized = quota.burst(client).is_some_and(|burst| amount > burst);
        let may_exceed = is_oversized && quota.debt(client, now).is_zero();
        let wait = quota.record(client, amount, now);
        if wait.is_zero() || may_exceed {
            return FetchDecision::Send { wait };
        }
        quota.take_back(client, amount, now);
        FetchDecision::Withhold { wait }
    }

    /// Records bytes that a client receives whatever its quota is. Returns how long it has to wait.
    pub fn record_sent(&self, client: Client<'_>, bytes: usize) -> Duration {
        self.consumer.lock().record(client, bytes as f64, self.started_at.elapsed())
    }

    /// The most bytes that a client can fetch at once, if it is limited.
    pub fn fetch_bytes_max(&self, client: Client<'_>) -> Option<usize> {
        // A conversion to an integer saturates.
        self.consumer.lock().burst(client).map(|bytes| bytes as usize)
    }

    /// Records the time that requests of a client have occupied a thread. Returns how long it has to wait.
    pub fn record_request(&self, client: Client<'_>, time: Duration) -> Duration {
        let now = self.started_at.elapsed();
        self.request.lock().record_time(client, time, now)
    }

    /// What clients with limits use, for metrics.
    pub(crate) fn usage(&self, key: QuotaKey) -> Vec<Usage> {
        let quota = match key {
            QuotaKey::Producer => &self.producer,
            QuotaKey::Consumer => &self.consumer,
            QuotaKey::Request => &self.request,
            // The controller measures it.
            QuotaKey::ControllerMutation => return Vec::new(),
        };
        quota.lock().usage(self.started_at.elapsed())
    }
}
