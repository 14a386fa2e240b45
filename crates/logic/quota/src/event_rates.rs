//! The rate of events, such as new connections, for each key that has a limit (KIP-612).

use std::collections::BTreeMap;
use std::time::Duration;

use types::{SampleWindows, Samples};

use crate::wait::wait;

/// Below this number nothing is forgotten.
const FEW: usize = 64;

/// The events of the last windows by key. Keys without recent events are forgotten.
#[derive(Clone, Debug)]
pub struct EventRates<K> {
    windows: SampleWindows,
    rates: BTreeMap<K, Samples>,
    /// How many there may be before the next look for those that can go.
    count_max: usize,
}

impl<K: Ord> EventRates<K> {
    /// No events yet.
    pub fn new(windows: SampleWindows) -> Self {
        Self { windows, rates: BTreeMap::new(), count_max: FEW }
    }

    /// Notes an event, and returns how long to wait until there were no more than `bound` a second: at most one window, as in
    /// Kafka, and zero if that is so already.
    pub fn record(&mut self, key: K, bound: f64, now: Duration) -> Duration {
        let windows = self.windows;
        if self.rates.len() >= self.count_max && !self.rates.contains_key(&key) {
            self.rates.retain(|_, events| events.has_recent(windows, now));
            self.count_max = (2 * self.rates.len()).max(FEW);
        }
        let events = self.rates.entry(key).or_default();
        events.record(windows, 1.0, now);
        wait(events, windows, bound, now).min(windows.size)
    }

    /// Takes back an event that did not happen after all.
    pub fn take_back(&mut self, key: &K, now: Duration) {
        if let Some(events) = self.rates.get_mut(key) {
            events.record(self.windows, -1.0, now);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const AT_ONCE: Duration = Duration::ZERO;

    #[test]
    fn events_above_the_rate_wait_for_at_most_a_window() {
        let mut rates = EventRates::new(SampleWindows::default());
        let waits: Vec<_> = (0..30).map(|_| rates.record("a", 2.0, AT_ONCE).as_millis()).collect();
        // Ten windows are free after some quiet time.
        assert!(waits[..20].iter().all(|wait| *wait == 0), "{waits:?}");
        assert_eq!(waits[20..23], [500, 1_000, 1_000]);
        assert_eq!(rates.record("b", 2.0, AT_ONCE), AT_ONCE, "each key for itself");
    }

    #[test]
    fn events_that_did_not_happen_do_not_count() {
        let mut rates = EventRates::new(SampleWindows::default());
        for _ in 0..1_000 {
            assert_eq!(rates.record("a", 1.0, AT_ONCE), AT_ONCE);
            rates.take_back(&"a", AT_ONCE);
        }
    }

    #[test]
    fn keys_without_recent_events_are_forgotten() {
        let mut rates = EventRates::new(SampleWindows::default());
        for second in 0..10_000 {
            rates.record(second, 1.0, Duration::from_secs(second));
        }
        assert!(rates.rates.len() <= FEW, "{}", rates.rates.len());
    }
}
