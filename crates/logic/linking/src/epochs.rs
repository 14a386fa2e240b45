//! The leader epochs of a mirror stay above those of its source. Batches keep the source's epochs, and a consumer that has seen an epoch
//! ignores metadata with a lower one, without an error.

use types::LeaderEpoch;

/// How many elections the source can have before the mirror's epoch has to be raised again.
const LEAD: i32 = 10;
/// With this lead or less, it is raised, so that copying need not wait for the controller.
const LEAD_MIN: i32 = 3;

/// The highest epoch of a source that leaves enough for this cluster.
pub const SOURCE_MAX: LeaderEpoch = LeaderEpoch(i32::MAX / 2);

/// The epoch of a mirror whose source has this one.
pub fn above(source: LeaderEpoch) -> LeaderEpoch {
    LeaderEpoch(source.0.clamp(0, SOURCE_MAX.0) + LEAD)
}

/// The epoch to which `own` has to be raised, if any. A negative epoch of the source is unknown.
pub fn raised(own: LeaderEpoch, source: LeaderEpoch) -> Option<LeaderEpoch> {
    let is_near = (0..=SOURCE_MAX.0).contains(&source.0) && own.0 <= source.0 + LEAD_MIN;
    is_near.then(|| above(source))
}
