//! The rate of an API destination, which all of its webhooks share.
//!
//! Workers do not talk about it. Each takes the part that its routers have among all buses that call the destination.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep_until};
use types::Mutex;

/// A late timer may be made up for, so that high rates are reached.
const SLACK: Duration = Duration::from_millis(10);

/// An author and an ARN. Anybody can name an ARN in a rule, but must not use up the rate of another user.
pub(crate) type Destination = (Option<String>, String);

/// For each destination, how many webhooks of each bus call it.
#[derive(Default)]
pub(crate) struct Callers(BTreeMap<Destination, BTreeMap<String, usize>>);

/// The destinations of one worker.
#[derive(Default)]
pub(crate) struct Rates {
    next: Mutex<BTreeMap<Destination, Arc<Next>>>,
    local: Arc<Mutex<Callers>>,
}

/// The time of the next request. The lock is fair, so no webhook starves.
type Next = tokio::sync::Mutex<Instant>;

/// The turns of one webhook.
pub(crate) struct Turns {
    destination: Destination,
    bus: String,
    next: Arc<Next>,
    local: Arc<Mutex<Callers>>,
}

impl Callers {
    pub fn add(&mut self, destination: Destination, bus: &str) {
        *self.0.entry(destination).or_default().entry(bus.into()).or_default() += 1;
    }

    pub fn remove(&mut self, destination: &Destination, bus: &str) {
        let Some(buses) = self.0.get_mut(destination) else { return };
        buses.entry(bus.into()).and_modify(|count| *count -= 1);
        buses.retain(|_, count| *count > 0);
        if buses.is_empty() {
            self.0.remove(destination);
        }
    }

    pub fn buses(&self, destination: &Destination) -> usize {
        self.0.get(destination).map_or(0, BTreeMap::len)
    }
}

impl Rates {
    pub fn of(&self, destination: Destination, bus: &str) -> Turns {
        self.local.lock().add(destination.clone(), bus);
        let mut all = self.next.lock();
        all.retain(|_, next| Arc::strong_count(next) > 1);
        let next = all.entry(destination.clone()).or_insert_with(|| Arc::new(Instant::now().into())).clone();
        Turns { destination, bus: bus.into(), next, local: self.local.clone() }
    }
}

impl Turns {
    /// This worker's part of the rate: above 0, and at most 1. `all` has the webhooks of all workers.
    pub fn part(&self, all: &Callers) -> f64 {
        let own = self.local.lock().buses(&self.destination);
        own as f64 / all.buses(&self.destination).max(own) as f64
    }

    /// Returns when one of `rate` requests a second may begin.
    pub async fn take(&self, rate: f64) {
        let mut next = self.next.lock().await;
        if *next > Instant::now() {
            sleep_until(*next).await;
        }
        let unused = next.elapsed().saturating_sub(SLACK);
        *next += unused + Duration::from_secs_f64(1.0 / rate);
    }
}

impl Drop for Turns {
    fn drop(&mut self) {
        self.local.lock().remove(&self.destination, &self.bus);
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
        for turns in &webhooks.map(|(user, arn)| rates.of((Some(user.into()), arn.into()), "shop")) {
            turns.take(2.0).await;
            halves.push(begun.elapsed().as_millis() / 500);
        }
        assert_eq!(halves, [0, 0, 0, 1, 2]);
    }

    #[test]
    fn the_parts_of_all_workers_add_up_to_the_rate_also_after_a_router_has_moved() {
        let destination = || (None, "a".to_owned());
        let mut all = Callers::default();
        let workers = [Rates::default(), Rates::default()];
        let mut turns = [(0, "a"), (1, "b"), (1, "b"), (1, "c"), (1, "d")].map(|(worker, bus)| {
            all.add(destination(), bus);
            workers[worker].of(destination(), bus)
        });
        assert_eq!([turns[0].part(&all), turns[1].part(&all)], [0.25, 0.75]);
        turns[4] = workers[0].of(destination(), "d");
        all.remove(&destination(), "b");
        assert_eq!([turns[0].part(&all), turns[1].part(&all)], [0.5, 0.5]);
    }
}
