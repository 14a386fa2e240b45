//! Each replica of a local topic cleans its own log, and keeps tombstones while its metadata has a replica out of sync. Here, that metadata
//! can be older than `delete.retention.ms`. So a replica that is away for longer can miss the tombstones of that time, and keep their values.

use std::collections::BTreeMap;
use std::time::Duration;

use types::NodeId;

#[derive(Default)]
pub(super) struct Absences {
    /// Since when each replica is out of sync, and the first offset that it may lack.
    current: BTreeMap<NodeId, (Duration, i64)>,
    /// The starts and ends of the offsets that were written during long absences.
    missed: BTreeMap<i64, i64>,
}

impl Absences {
    /// A replica that has been in sync until `now` has all below `settled_end`.
    pub(super) fn note(&mut self, absent: &[NodeId], now: Duration, settled_end: i64) {
        self.current.retain(|node, _| absent.contains(node));
        for node in absent {
            self.current.entry(*node).or_insert((now, settled_end));
        }
    }

    /// The replicas that are away for longer than `retention` may miss tombstones up to `end`.
    pub(super) fn expire(&mut self, now: Duration, retention: Duration, end: i64) {
        let long = self.current.values().filter(|(since, _)| *since + retention < now);
        self.missed.extend(long.map(|(_, start)| (*start, end)));
    }

    pub(super) fn may_have_missed(&self, offset: i64) -> bool {
        self.missed.range(..=offset).any(|(_, end)| offset < *end)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_tombstones_of_one_long_absence_are_exempt() {
        let mut absences = Absences::default();
        for (second, node) in (0_u32..).zip([1, 1, 2, 2, 1, 1, 1, 2]) {
            let now = Duration::from_secs(second.into());
            absences.note(&[NodeId(node)], now, second.into());
            absences.expire(now, Duration::from_secs(1), second.into());
        }
        let exempt: Vec<i64> = (0..9).filter(|offset| absences.may_have_missed(*offset)).collect();
        assert_eq!(exempt, [4, 5]);
    }
}
