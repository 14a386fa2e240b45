//! When a leader compares its state with the share coordinator's.
//!
//! Nobody tells a leader that a group was reset or deleted, and the session of a former member keeps the old state in its memory. Both
//! need an empty group. So the leader checks when a session begins to read the partition, and after the time in which a member may have
//! been removed and have joined again. A fetch waits only for the checks that were asked for before it.

/// One comparison. A later one is greater.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Check(u64);

/// The checks of one share partition.
#[derive(Debug)]
pub struct Checks {
    requested: Check,
    requested_at_ms: i64,
    passed: Check,
}

impl Checks {
    /// For a state that is about to be read.
    pub fn new(now_ms: i64) -> Self {
        Self { requested: Check::default(), requested_at_ms: now_ms, passed: Check::default() }
    }

    /// Asks for a check that begins after this moment.
    pub fn request(&mut self, now_ms: i64) {
        self.requested = Check(self.requested.0 + 1);
        self.requested_at_ms = now_ms;
    }

    /// The last one that was asked for.
    pub fn last(&self) -> Check {
        self.requested
    }

    /// The time since then.
    pub fn age_ms(&self, now_ms: i64) -> i64 {
        now_ms - self.requested_at_ms
    }

    /// The check to make, which stands for all earlier ones.
    pub fn due(&self) -> Option<Check> {
        (self.passed < self.requested).then_some(self.requested)
    }

    /// The check from [`Self::due`] has found the same state.
    pub fn pass(&mut self, check: Check) {
        self.passed = check;
    }

    /// Whether this check or a later one has found the same state.
    pub fn has_passed(&self, check: Check) -> bool {
        check <= self.passed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_check_under_way_serves_only_those_who_asked_before() {
        let mut checks = Checks::new(0);
        assert_eq!((checks.due(), checks.has_passed(checks.last())), (None, true));
        checks.request(5);
        let early = checks.last();
        let under_way = checks.due().unwrap();
        checks.request(7);
        checks.pass(under_way);
        assert!(checks.has_passed(early) && !checks.has_passed(checks.last()));
        assert_eq!((checks.due(), checks.age_ms(10)), (Some(checks.last()), 3));
    }
}
