//! The rate of an API destination, which all of its webhooks in a worker share.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep_until};
use types::Mutex;

/// A late timer may be made up for, so that high rates are reached.
const SLACK: Duration = Duration::from_millis(10);

/// An author and an ARN. Anybody can name an ARN in a rule, but must not use up the rate of another user.
type Destination = (Option<String>, String);

#[derive(Default)]
pub(crate) struct Rates(Mutex<BTreeMap<Destination, Arc<Turns>>>);

/// The time of the next request. The lock is fair, so no webhook starves.
pub(crate) struct Turns(tokio::sync::Mutex<Instant>);

impl Rates {
    pub fn of(&self, destination: Destination) -> Arc<Turns> {
        let mut all = self.0.lock();
        all.retain(|_, turns| Arc::strong_count(turns) > 1);
        all.entry(destination).or_insert_with(|| Arc::new(Turns(Instant::now().into()))).clone()
    }
}

impl Turns {
    /// Returns when one of `rate` requests a second may begin.
    pub async fn take(&self, rate: f64) {
        let mut next = self.0.lock().await;
        if *next > Instant::now() {
            sleep_until(*next).await;
        }
        let unused = next.elapsed().saturating_sub(SLACK);
        *next += unused + Duration::from_secs_f64(1.0 / rate);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_webhooks_of_one_author_for_one_destination_take_turns() {
        let rates = Rates::default();
        let begun = Instant::now();
        let webhooks = [("ann", "a"), ("bob", "a"), ("ann", "b"), ("ann", "a"), ("ann", "a")];
        let mut halves = Vec::new();
        for turns in &webhooks.map(|(user, arn)| rates.of((Some(user.into()), arn.into()))) {
            turns.take(2.0).await;
            halves.push(begun.elapsed().as_millis() / 500);
        }
        assert_eq!(halves, [0, 0, 0, 1, 2]);
    }
}
