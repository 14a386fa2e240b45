//! Turns among all workers, for a change that the brokers cannot make conditional. A lease is an object with a random value.

use std::time::Duration;

use io::BoxFuture;
use serde_json::Value;
use tokio::time::{Instant, sleep, timeout};

use super::Session;
use crate::error::{Error, Outcome};
use crate::names::new_id;

const KIND: &str = "lease";
const WORK_TIME_MAX: Duration = Duration::from_secs(15);
/// A lease that a request has seen for so long has lost its holder. Unlike a stored deadline, this needs no clocks that agree.
const LEASE_TIME: Duration = Duration::from_secs(30);
const PAUSE: Duration = Duration::from_millis(100);

impl Session {
    /// Does `work` while no other request has the lease of this name. Fails with `Unavailable` if the work is too slow for that.
    pub(super) async fn with_lease(&self, name: &str, work: BoxFuture<'_, Outcome>) -> Outcome {
        let own = Value::from(new_id());
        loop {
            let abandoned = self.await_lease(name).await?;
            match self.pass_lease(name, abandoned.as_ref(), Some(&own)).await {
                Err(Error::Raced) => {}
                taken => break taken?,
            }
        }
        // A change that has timed out can still arrive, so its lease is left to expire.
        let done = timeout(WORK_TIME_MAX, work)
            .await
            .map_err(|_| Error::Unavailable(format!("the brokers do not show the change of {name} yet")))?;
        done.and(self.pass_lease(name, Some(&own), None).await)
    }

    /// Waits until the lease is free, or else returns it when it has expired.
    async fn await_lease(&self, name: &str) -> Outcome<Option<Value>> {
        let mut seen = None;
        let mut since = Instant::now();
        while let Some(holder) = self.objects(KIND).await?.remove(name) {
            if seen.as_ref() != Some(&holder) {
                seen = Some(holder);
                since = Instant::now();
            } else if since.elapsed() >= LEASE_TIME {
                return Ok(seen);
            }
            sleep(PAUSE).await;
        }
        Ok(None)
    }

    async fn pass_lease(&self, name: &str, from: Option<&Value>, to: Option<&Value>) -> Outcome {
        self.change_object(KIND, name, &|holder| (holder == from).then(|| to.cloned()).ok_or(Error::Raced))
            .await
    }
}
