//! Whether a record is delivered, is skipped, or waits.
//!
//! A *run* is the reading of one partition by one task, without a jump. An id is delivered if a run's sink has taken its record,
//! and the same run has committed behind that record. Both facts stay true, so a store that forgets one only causes a repetition.

use std::fmt;

/// Where a record is in its topic.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Place {
    pub(super) partition: i32,
    pub(super) offset: i64,
}

/// The record that owns an id, or asks for it.
#[derive(Clone, Debug)]
pub(super) struct Mark {
    pub(super) stage: Stage,
    /// A unique name without spaces.
    pub(super) run: String,
    pub(super) place: Place,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Stage {
    /// The sink may still reject the record.
    Claimed,
    /// The sink has delivered or buffered the record.
    Taken,
    /// A plain consumer has finished its work.
    Done,
}

const STAGES: [(Stage, &str); 3] =
    [(Stage::Claimed, "claimed"), (Stage::Taken, "taken"), (Stage::Done, "done")];

/// What is known of a run.
#[derive(Clone, Copy)]
pub(super) struct Progress {
    /// The offset that it has committed, or 0.
    pub(super) committed: i64,
    /// How long a copy has waited for a further commit; `None` if none waits.
    pub(super) awaited_ms: Option<i64>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Verdict {
    /// The record gets the id, and is delivered.
    New,
    /// Nobody knows whether the owner is delivered, so the record takes its place.
    Doubt,
    /// The record is the delivered owner. A sink gets it again, since its offsets have gone back.
    Repeated,
    /// The record may have been the owner before. It is delivered, so that a sink repeats the same files.
    Former,
    /// The id is delivered, and the record is skipped.
    Copy,
    /// The record is skipped because the owner precedes it in its own run: no commit passes it before the owner is delivered.
    Behind,
    /// The owner is in another partition, and is not delivered yet.
    Wait,
}

/// The verdict for the record `own`, if its id has an `owner`, whose run has this `progress`.
pub(super) fn decide(own: &Mark, owner: &Mark, progress: Progress, lease_ms: i64) -> Verdict {
    let is_taken = owner.stage == Stage::Taken;
    // A mark that is passed and only claimed has lost a write, and no commit will change it.
    let is_passed = owner.place.offset < progress.committed;
    let is_delivered = owner.stage == Stage::Done || is_taken && is_passed;
    let shares_partition = owner.place.partition == own.place.partition;
    if owner.place == own.place {
        if is_delivered { Verdict::Repeated } else { Verdict::New }
    } else if shares_partition && own.place.offset < owner.place.offset {
        Verdict::Former
    } else if is_delivered {
        Verdict::Copy
    } else if is_taken && owner.run == own.run {
        Verdict::Behind
    } else if shares_partition || is_passed || progress.awaited_ms.is_some_and(|ms| ms >= lease_ms) {
        Verdict::Doubt
    } else {
        Verdict::Wait
    }
}

impl Mark {
    pub(super) fn parse(text: &str) -> Option<Self> {
        let [stage, run, partition, offset] = Vec::from_iter(text.split(' '))[..] else { return None };
        let (stage, _) = STAGES.into_iter().find(|(_, name)| *name == stage)?;
        let place = Place { partition: partition.parse().ok()?, offset: offset.parse().ok()? };
        Some(Self { stage, run: run.into(), place })
    }
}

impl fmt::Display for Mark {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Place { partition, offset } = self.place;
        write!(out, "{} {} {partition} {offset}", STAGES[self.stage as usize].1, self.run)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_waits_only_for_an_owner_that_no_commit_has_passed() {
        let verdict = |owner, committed| {
            let [own, owner] = ["claimed own 0 0", owner].map(|mark| Mark::parse(mark).unwrap());
            decide(&own, &owner, Progress { committed, awaited_ms: None }, 1000)
        };
        assert_eq!([5, 6].map(|at| verdict("taken other 1 5", at)), [Verdict::Wait, Verdict::Copy]);
        assert_eq!([5, 6].map(|at| verdict("claimed other 1 5", at)), [Verdict::Wait, Verdict::Doubt]);
    }
}
