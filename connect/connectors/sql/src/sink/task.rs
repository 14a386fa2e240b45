//! A task of the sink. Each `put` commits one transaction or rejects one record, so the task buffers nothing.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use connect_model::DataError;
use connector::{Fault, Feedback, Flush, Lookup, Positions, Sink, SinkRecord, Step};
use tokio::time::Instant;
use types::TopicPartition;

use super::change::Change;
use super::ledger::{Ends, Ledger};
use super::rules::Rules;
use super::script::Script;
use super::table::Table;
use crate::database::{Error, Session};

/// A transaction takes no further record above this size.
const SCRIPT_BYTES: usize = 1 << 20;
/// After a transaction of this length, the next one is smaller.
const SLOW_TIME: Duration = Duration::from_secs(10);
const TABLES_MAX: usize = 2000;

pub(super) struct Writer {
    rules: Arc<Rules>,
    session: Session,
    tables: BTreeMap<Vec<String>, Table>,
    ledger: Option<Ledger>,
    lookup: Arc<dyn Lookup>,
    /// The most records in the next transaction. It is halved after an error, until a bad record is alone.
    limit: usize,
}

impl Writer {
    pub(super) fn new(rules: Arc<Rules>, connector: &str, session: Session, lookup: Arc<dyn Lookup>) -> Self {
        Self {
            ledger: Ledger::new(&rules, connector),
            limit: rules.batch_records,
            tables: BTreeMap::new(),
            rules,
            session,
            lookup,
        }
    }

    async fn write(
        &mut self,
        records: &mut VecDeque<SinkRecord>,
        feedback: &mut Feedback,
    ) -> Result<(), Fault> {
        if let Some(ledger) = &mut self.ledger {
            for record in &*records {
                ledger.check(&record.origin, &*self.lookup).await?;
            }
        }
        let mut has_fresh_tables = self.tables.is_empty();
        while let Some(first) = records.front() {
            let began = Instant::now();
            let (count, outcome) = match self.compose(records).await {
                Ok((count, statements)) => {
                    let origins = records.range(..count).map(|it| &*it.origin);
                    let ends = origins.map(|it| (&it.partition, (it.offset.plus(1), Some(it)))).collect();
                    (count, self.commit(&statements, &ends, feedback).await)
                }
                Err(error) => (1, Err(error)),
            };
            let is_quick = outcome.is_ok() && began.elapsed() < SLOW_TIME;
            self.limit = if is_quick { self.limit * 2 } else { count / 2 }.clamp(1, self.rules.batch_records);
            match outcome {
                Ok(true) => drop(records.drain(..count)),
                Ok(false) => {}
                Err(Error::Fault(fault)) if fault.is_temporary() => return Err(fault),
                Err(Error::Data(_)) if count > 1 => continue,
                // Somebody may have altered the table.
                Err(_) if !has_fresh_tables => {
                    self.tables.clear();
                    has_fresh_tables = true;
                    continue;
                }
                Err(Error::Fault(fault)) => return Err(fault),
                // The worker offers later records only after the dead letter is written, so no stored offset passes it before.
                Err(Error::Data(why)) => {
                    feedback.rejected.push((first.origin.clone(), DataError::new(why)));
                    records.pop_front();
                }
            }
            break;
        }
        Ok(())
    }

    /// The number of records in the next transaction, and its statements. An error is about the first record.
    async fn compose(&mut self, records: &VecDeque<SinkRecord>) -> Result<(usize, String), Error> {
        let (mut script, mut count) = (Script::default(), 0);
        while count < self.limit.min(records.len()) && script.size_bytes() < SCRIPT_BYTES {
            match self.add(&records[count], &mut script).await {
                Ok(()) => count += 1,
                Err(error) if count == 0 => return Err(error),
                Err(_) => break,
            }
        }
        Ok((count, script.finish()))
    }

    async fn add(&mut self, record: &SinkRecord, script: &mut Script) -> Result<(), Error> {
        let Some(change) = Change::of(record, &self.rules)? else { return Ok(()) };
        if self.tables.len() > TABLES_MAX {
            self.tables.clear();
        }
        let table = self.tables.entry(change.table.clone()).or_default();
        table.fit(&mut self.session, &change, &self.rules).await?;
        if table.exists() {
            script.add(&change, &table.cells(&change, &self.rules)?, self.rules.url.dialect);
        }
        Ok(())
    }

    /// As [`Ledger::commit`].
    async fn commit(
        &mut self,
        statements: &str,
        ends: &Ends<'_>,
        feedback: &mut Feedback,
    ) -> Result<bool, Error> {
        match &mut self.ledger {
            Some(ledger) => ledger.commit(&mut self.session, statements, ends, feedback).await,
            None if statements.is_empty() => Ok(true),
            None => self.session.transact(statements).await.map(|()| true),
        }
    }
}

impl Sink for Writer {
    fn assigned<'a>(&'a mut self, partitions: &'a [TopicPartition], feedback: &'a mut Feedback) -> Step<'a> {
        Box::pin(async {
            let Some(ledger) = self.ledger.as_mut().filter(|_| !partitions.is_empty()) else { return Ok(()) };
            Ok(ledger.assign(&mut self.session, partitions, feedback).await?)
        })
    }

    fn put<'a>(&'a mut self, records: &'a mut VecDeque<SinkRecord>, feedback: &'a mut Feedback) -> Step<'a> {
        Box::pin(self.write(records, feedback))
    }

    /// Moves the stored offsets behind dead letters and filtered records.
    fn flush<'a>(
        &'a mut self,
        _why: Flush,
        positions: &'a mut Positions,
        feedback: &'a mut Feedback,
    ) -> Step<'a> {
        let ends = positions.iter().map(|(partition, next)| (partition, (*next, None))).collect();
        Box::pin(async move { Ok(self.commit("", &ends, feedback).await.map(drop)?) })
    }

    fn removed<'a>(&'a mut self, partitions: &'a [TopicPartition]) -> Step<'a> {
        if let Some(ledger) = &mut self.ledger {
            ledger.remove(partitions);
        }
        Box::pin(async { Ok(()) })
    }
}
