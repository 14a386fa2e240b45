//! Decides how often a cluster is sampled while a user views a page, and how much each sample requests. This module does no IO.

use std::time::Duration;

use super::Figures;

/// The pause between samples of a small cluster.
pub(super) const REST_MIN: Duration = Duration::from_secs(4);

/// The pause between samples of a large cluster.
pub(super) const REST_MAX: Duration = Duration::from_secs(16);

/// The pause for each partition and each group, between [`REST_MIN`] and [`REST_MAX`].
const REST_PER_ITEM: Duration = Duration::from_micros(1500);

/// The pause is at least this many times the sample's duration, so that a slow cluster is sampled less often.
const REST_FACTOR: u32 = 10;

/// The age at which the details and the findings of a large cluster are requested again.
const THOROUGH_AGE_MAX: Duration = Duration::from_secs(45);

/// How much a sample requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Depth {
    /// Only states, log end offsets, sizes and groups.
    Quick,
    /// Also log start offsets, cleanup policies, and the checks of `milena doctor`.
    Thorough,
}

/// The depth of the sample after `before`. `age` is the time since the last thorough sample.
pub(super) fn depth(before: &Figures, age: Duration) -> Depth {
    if rest_for_size(before) <= REST_MIN || age >= THOROUGH_AGE_MAX { Depth::Thorough } else { Depth::Quick }
}

/// The pause after a sample that has lasted for `duration`; [`REST_MIN`] is not applied. The duration does not count in an outage,
/// because waiting for a broker puts no load on the cluster.
pub(super) fn rest(figures: &Figures, duration: Duration) -> Duration {
    let busy = if has_outage(figures) { Duration::ZERO } else { duration };
    rest_for_size(figures).max(busy * REST_FACTOR).min(REST_MAX)
}

/// Whether the figures show a problem. The checks then run with each sample, and once more after the problem has ended.
pub(super) fn has_problem(figures: &Figures) -> bool {
    has_outage(figures) || figures.topics.iter().any(|topic| topic.under_replicated > 0)
}

fn has_outage(figures: &Figures) -> bool {
    figures.is_partial || figures.nodes.values().any(|(state, _)| *state != "in service")
}

fn rest_for_size(figures: &Figures) -> Duration {
    let partitions: usize = figures.topics.iter().map(|topic| topic.partitions()).sum();
    REST_PER_ITEM * u32::try_from(partitions + figures.group_count).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_cluster_is_asked_less_and_an_outage_delays_no_sample() {
        let [small, large] = [1000, 11_000].map(|group_count| Figures { group_count, ..Figures::default() });
        let duration = Duration::from_millis(50);
        assert!(rest(&small, duration) <= REST_MIN);
        assert_eq!(depth(&small, REST_MIN), Depth::Thorough);
        assert_eq!((rest(&large, duration), has_problem(&large)), (REST_MAX, false));
        assert_eq!(
            [1, 2, 3].map(|count| depth(&large, REST_MAX * count)),
            [Depth::Quick, Depth::Quick, Depth::Thorough]
        );
        let broken = Figures { is_partial: true, ..small };
        assert!(rest(&broken, REST_MAX) <= REST_MIN && has_problem(&broken));
    }
}
