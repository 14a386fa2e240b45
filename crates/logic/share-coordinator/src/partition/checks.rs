//! State checks: when a leader compares its state of a share partition with the share coordinator's state.
//!
//! Nobody tells a leader that a group was reset or deleted, and the session of a former member keeps the old state in the leader's memory.
//! Only an empty group can be reset or deleted. So the leader checks when a session adds the partition, and again after each session
//! timeout, in which a member may have been removed and have joined again. A fetch waits only for the checks that were requested up to the
//! beginning of the fetch.

/// The sequence number of a check. A later check has a greater number.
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
    /// No check is due at first, because the state is about to be read.
    pub fn new(now_ms: i64) -> Self {
        Self { requested: Check::default(), requested_at_ms: now_ms, passed: Check::default() }
    }

    /// Requests a new check. A check that is already under way does not satisfy the request.
    pub fn request(&mut self, now_ms: i64) {
        self.requested = Check(self.requested.0 + 1);
        self.requested_at_ms = now_ms;
    }

    /// The last check that was requested.
    pub fn last(&self) -> Check {
        self.requested
    }

    /// The time since the last request for a check, or since the state was first read.
    pub fn age_ms(&self, now_ms: i64) -> i64 {
        now_ms - self.requested_at_ms
    }

    /// The check to make next, if any. That check also satisfies all earlier requests.
    pub fn due(&self) -> Option<Check> {
        (self.passed < self.requested).then_some(self.requested)
    }

    /// Notes that the check from [`Self::due`] has found the state unchanged.
    pub fn pass(&mut self, check: Check) {
        self.passed = check;
    }

    /// Whether `check` or a later check has found the state unchanged.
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
