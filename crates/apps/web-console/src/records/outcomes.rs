//! What has become of the transactions of records that were read with `uncommitted=on`. Brokers tell that only to a reader of committed
//! records, so these records are read a second time.

use std::collections::BTreeMap;
use std::iter::once;

use record_loops::console::{Event, Found, Next};
use terminal::failure::Failure;

use super::reader::Reader;
use crate::visit::Visit;

/// Records whose offsets differ by less are read together.
const GAP_MAX: i64 = 1000;

/// The outcomes of some records, by partition and offset.
#[derive(Debug, Default)]
pub(crate) struct Outcomes(BTreeMap<(i32, i64), &'static str>);

impl Outcomes {
    pub(crate) const ABORTED: &str = "aborted";
    const COMMITTED: &str = "committed";
    /// In an open transaction, or in one that follows an open transaction in its partition.
    pub(crate) const UNDECIDED: &str = "not yet committed";

    /// Finds the outcomes of the transactional `records`; none unless the visit includes uncommitted records.
    pub(crate) fn of<'a>(visit: &Visit, records: impl Iterator<Item = &'a Found>) -> Result<Self, Failure> {
        let asked = records.filter(|it| it.is_transactional && visit.query.has("uncommitted"));
        let mut outcomes = Self(asked.map(|it| ((it.partition, it.offset), Self::UNDECIDED)).collect());
        if !outcomes.0.is_empty() {
            outcomes.read(&Visit { query: visit.query.clone().without("uncommitted"), ..visit.clone() })?;
        }
        Ok(outcomes)
    }

    /// The outcome of a record, if it is known.
    pub(crate) fn of_record(&self, record: &Found) -> Option<&'static str> {
        self.0.get(&(record.partition, record.offset)).copied()
    }

    fn read(&mut self, committed: &Visit) -> Result<(), Failure> {
        let mut reader = Reader::of_log(committed)?.undecoded();
        let stable = reader.ranges()?;
        // The records of a partition that has just lost its leader, and those that were just deleted, get no outcome.
        self.0.retain(|(partition, offset), _| stable.get(partition).is_some_and(|it| it.start <= *offset));
        let decided = Vec::from_iter(
            self.0
                .keys()
                .copied()
                .filter(|(index, offset)| stable.get(index).is_some_and(|it| it.contains(offset))),
        );
        self.0.extend(decided.iter().map(|place| (*place, Self::ABORTED)));
        for run in decided.chunk_by(|one, next| one.0 == next.0 && next.1 - one.1 < GAP_MAX) {
            let ((partition, first), (_, last)) = (run[0], run[run.len() - 1]);
            reader.read(&once((partition, first..last + 1)).collect(), &mut |event| {
                if let Event::Record(_, record, _) = event {
                    self.0.entry((partition, record.offset.0)).and_modify(|it| *it = Self::COMMITTED);
                }
                Ok(Next::Read)
            })?;
        }
        Ok(())
    }
}
