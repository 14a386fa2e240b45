//! Increases the timeout for addresses that did not answer (KIP-601). Otherwise, clients of a slow network would give up just before
//! the connection is established, and add more load with each attempt.

use std::collections::BTreeMap;
use std::sync::MutexGuard;
use std::time::Duration;

use io::Entropy;
use types::{Backoff, Mutex};

use super::{Connection, ConnectionError, ConnectionSettings, Connector};
use crate::tls::ClientTls;

/// Counts the failed connections to each address since the last successful one.
pub struct BackoffConnector {
    inner: Connector,
    /// `socket.connection.setup.timeout.max.ms`.
    timeout_max: Duration,
    entropy: Entropy,
    failures: Mutex<BTreeMap<String, u32>>,
}

impl BackoffConnector {
    pub(super) fn new(inner: Connector, timeout_max: Duration, entropy: Entropy) -> Self {
        Self { inner, timeout_max, entropy, failures: Mutex::default() }
    }

    /// The same, with TLS over the streams of its connector.
    pub(super) fn with_tls(&self, tls: ClientTls) -> Self {
        Self::new(self.inner.clone().with_tls(tls), self.timeout_max, self.entropy.clone())
    }

    pub(super) fn inner(&self) -> &Connector {
        &self.inner
    }

    pub(super) async fn connect(
        &self,
        address: &str,
        settings: ConnectionSettings,
    ) -> Result<Connection, ConnectionError> {
        let failures = self.failures().get(address).copied().unwrap_or(0);
        let connect_timeout = self.timeout(settings.connect_timeout, failures);
        let made = self.inner.connect(address, ConnectionSettings { connect_timeout, ..settings }).await;
        match &made {
            Ok(_) => drop(self.failures().remove(address)),
            Err(_) => drop(self.failures().insert(address.to_owned(), failures.saturating_add(1))),
        }
        made
    }

    /// Doubles with each failure. A random change of up to 20 % keeps nodes from retrying at the same time.
    fn timeout(&self, first: Duration, failures: u32) -> Duration {
        if failures == 0 || first >= self.timeout_max {
            return first;
        }
        Backoff { first, max: self.timeout_max }.jittered(failures, |end| self.entropy.below(end))
    }

    fn failures(&self) -> MutexGuard<'_, BTreeMap<String, u32>> {
        self.failures.lock()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicBool, Ordering};

    use tokio::time::Instant;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn who_does_not_answer_gets_more_time_until_he_does() {
        let answers = Arc::new(AtomicBool::new(false));
        let is_there = answers.clone();
        let inner = Connector::Simulated(Arc::new(move |_| match is_there.load(Ordering::Relaxed) {
            true => Box::pin(async { Ok(Box::new(tokio::io::duplex(1).0) as _) }),
            false => Box::pin(std::future::pending()),
        }));
        let connector = inner.with_growing_timeout(Duration::from_secs(30), Entropy::from_seed(1));
        let time_of = async |address: &str| {
            let began = Instant::now();
            let settings =
                ConnectionSettings { connect_timeout: Duration::from_secs(10), ..Default::default() };
            drop(connector.connect(address, settings).await);
            began.elapsed().as_secs()
        };
        assert_eq!(time_of("a:1").await, 10);
        assert!((16..=24).contains(&time_of("a:1").await));
        assert!((24..=30).contains(&time_of("a:1").await));
        assert_eq!(time_of("b:1").await, 10, "another address has its own time");
        answers.store(true, Ordering::Relaxed);
        assert_eq!(time_of("a:1").await, 0);
        answers.store(false, Ordering::Relaxed);
        assert_eq!(time_of("a:1").await, 10);
    }
}
