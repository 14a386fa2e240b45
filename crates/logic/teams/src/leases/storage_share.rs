//! The part of a team's free storage that one broker may fill.

use protocol::private_messages::lease_limits_request::TeamReport;
use protocol::private_messages::lease_limits_response::TeamLease;

use super::bounded;

/// See the module's text.
#[derive(Clone, Debug, Default)]
pub struct StorageShare {
    pub(super) limit: i64,
    /// What the whole team stored, and what this broker could add, at the report that the last lease answered.
    stored: i64,
    allowance: i64,
    /// Bytes admitted since that report, and how many of them before the latest report.
    admitted: i64,
    reported: i64,
    /// Since the latest report: the smallest batch that waits for an allowance, and whether one was rejected.
    wanted: Option<i64>,
    has_rejected: bool,
}

/// Whether a batch may be written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Admission {
    /// It may, and it is counted.
    Admitted,
    /// The team has room, but this broker needs another lease first.
    Undecided,
    /// It would take the team over its limit.
    Full,
}

impl StorageShare {
    /// The team's limit in bytes.
    pub fn limit(&self) -> i64 {
        self.limit
    }

    /// The bytes that the team stores, as far as this broker knows.
    pub fn stored(&self) -> i64 {
        self.stored + self.admitted
    }

    /// Decides on a batch of this size.
    pub fn admit(&mut self, bytes: usize) -> Admission {
        let bytes = bytes as i64;
        if self.stored() + bytes > self.limit {
            self.has_rejected = true;
            Admission::Full
        } else if self.admitted + bytes > self.allowance {
            self.wanted = Some(self.wanted.map_or(bytes, |wanted| wanted.min(bytes)));
            Admission::Undecided
        } else {
            self.admitted += bytes;
            Admission::Admitted
        }
    }

    /// Whether there is anything to report. After a rejection, the team may have deleted data.
    pub(super) fn is_active(&self) -> bool {
        self.admitted > 0 || self.wanted.is_some() || self.has_rejected
    }

    /// The caller measures the partitions afterwards, so that their sizes include what was admitted.
    pub(super) fn report(&mut self, report: &mut TeamReport) {
        report.allowance = (self.allowance - self.admitted).max(0);
        report.wanted_bytes = self.wanted.take().unwrap_or(0);
        report.has_written = self.admitted > 0;
        (self.reported, self.has_rejected) = (self.admitted, false);
    }

    /// Returns whether this broker has to give up a part of its allowance.
    pub(super) fn apply(&mut self, lease: &TeamLease) -> bool {
        let reported = std::mem::take(&mut self.reported);
        let is_smaller = lease.allowance < self.allowance - reported;
        (self.stored, self.allowance) = (bounded(lease.stored_bytes), bounded(lease.allowance));
        self.admitted -= reported;
        is_smaller
    }
}
