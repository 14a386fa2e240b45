//! Takes records into drafts. A record goes into all of its tables, or into none.

use std::collections::VecDeque;

use connect_model::DataError;
use connector::reuse::check_order;
use connector::{Fault, Feedback, Origin, SinkRecord};
use tokio::time::Instant;
use types::Offset;

use super::tables::{Refusal, Sample};
use super::{CALL_TIME, IcebergSink, Stage};
use crate::offsets::Input;
use crate::rows::Part;
use crate::upserts::{Event, check_truncation};

/// The limits are checked after so many records, because the check visits all tables.
const RECORDS_PER_CHECK: usize = 16;
const TOMBSTONE: &str = "the record is a tombstone, and the sink only appends; iceberg.tables.upsert-mode-enabled=true keeps \
    one row for each key and applies deletes, and the transform TombstoneHandler drops tombstones";

impl IcebergSink {
    pub(super) async fn take(
        &mut self,
        records: &mut VecDeque<SinkRecord>,
        feedback: &mut Feedback,
    ) -> Result<(), Fault> {
        let start = Instant::now();
        while matches!(self.stage, Stage::Filling(_)) && start.elapsed() < CALL_TIME {
            if self.is_full() {
                self.stage = Stage::Storing;
                break;
            }
            for _ in 0..RECORDS_PER_CHECK {
                let Some(record) = records.front() else { return Ok(()) };
                let (origin, input) = (record.origin.clone(), self.input_of(&record.origin)?);
                match self.add(records, &input, feedback).await {
                    Ok(()) => drop(records.pop_front()),
                    Err(Refusal::Fault(fault)) => return Err(fault),
                    Err(Refusal::Bad(error)) => {
                        // The task may fail at this record, and then no later one may be in a draft.
                        feedback.rejected.extend(records.pop_front().map(|_| (origin, error)));
                        return Ok(());
                    }
                }
                if let Some(base) = self.common_base(&input).filter(|base| origin.offset < *base) {
                    self.lanes.entry(origin.partition.clone()).and_modify(|lane| lane.floor = base);
                    feedback.seeks.insert(origin.partition.clone(), base);
                    return Ok(());
                }
            }
            tokio::task::coop::consume_budget().await;
        }
        Ok(())
    }

    fn is_full(&self) -> bool {
        let (rules, drafts) = (&self.warehouse.rules, self.drafts.values());
        drafts.clone().map(|it| it.size_bytes()).sum::<usize>() > rules.bytes_max
            || drafts.map(|it| it.unstored_files().max(1)).sum::<usize>() > rules.files_max
    }

    fn input_of(&self, origin: &Origin) -> Result<Input, Fault> {
        let partition = &origin.partition;
        let lane = self
            .lanes
            .get(partition)
            .ok_or_else(|| Fault::temporary(format!("{partition} is not assigned")))?;
        check_order(origin, lane.floor)?;
        Ok(lane.input.clone())
    }

    /// The offset before which no table needs a record, if all tables are known.
    fn common_base(&self, input: &Input) -> Option<Offset> {
        let mut tables = self.warehouse.rules.routing.listed()?.iter();
        tables.try_fold(Offset(i64::MAX), |least, name| {
            Some(least.min(self.drafts.get(name).filter(|it| !it.is_stale)?.base(input)?))
        })
    }

    /// Takes the first of the waiting records.
    async fn add(
        &mut self,
        waiting: &VecDeque<SinkRecord>,
        input: &Input,
        feedback: &mut Feedback,
    ) -> Result<(), Refusal> {
        let SinkRecord { record, origin } = &waiting[0];
        let (warehouse, rules, mut changes) = (&self.warehouse, &self.warehouse.rules, Vec::new());
        let event = match &record.value {
            value if rules.upserts => Event::of(value)?,
            value if value.value.is_null() => return Err(DataError::new(TOMBSTONE).into()),
            value => Event::Plain(Part::of(value)),
        };
        let sample = event.row().map(|row| Sample { row, key: &record.key, waiting });
        let names = rules.routing.tables_of(&record.value, rules.matching.nulls)?;
        let lane = self.lanes.get_mut(&origin.partition).expect("the input is that of a lane");
        for name in &names {
            let about = |refusal: Refusal| refusal.about(name);
            if self.missing.contains(name) && !rules.creates {
                return Err(about(warehouse.missing()));
            }
            if self.missing.contains(name) && sample.is_none() && !self.drafts.contains_key(name) {
                continue;
            }
            let draft = warehouse.draft(&mut self.drafts, name, sample).await;
            if !rules.creates && matches!(draft, Err(Refusal::Bad(_))) || matches!(draft, Ok(None)) {
                self.missing.insert(name.clone());
            }
            // A table that the first row will create has nothing to delete.
            let Some(draft) = draft.map_err(about)? else { continue };
            lane.check_table(&draft.table, &origin.partition, &*self.lookup).await?;
            if draft.base(input).is_some_and(|base| base > origin.offset) {
                continue;
            }
            if let Some(columns) = &draft.shape.key {
                let checked = columns.check_names(Part::of(&record.key), &draft.shape.matching);
                checked.map_err(|fault| {
                    fault.about(format_args!("{name}: {} at offset {}", origin.partition, origin.offset))
                })?;
            }
            let row = match (sample, &event) {
                (Some(sample), _) => Some(warehouse.row(draft, sample).await.map_err(about)?),
                (None, Event::Truncate) => {
                    check_truncation(draft, input, &origin.partition, &self.cluster).await??;
                    None
                }
                (None, _) => None,
            };
            let omitted = row.as_ref().map_or(0, |row| row.omitted);
            changes.push((name, event.change(record, row, &draft.shape, &rules.placeholder)?, omitted));
        }
        // An earlier task may have rejected this record, so dedupe must not count its id as delivered.
        feedback.dropped.extend((changes.is_empty() && !names.is_empty()).then(|| origin.clone()));
        let place = format_args!("{} at offset {}", origin.partition, origin.offset);
        self.notices.dropped("records that match no route-regex", names.is_empty().into(), place);
        for (name, change, omitted) in changes {
            self.notices.dropped("fields without a column", omitted, format_args!("{place} for {name}"));
            let draft = self.drafts.get_mut(name).expect("the draft has made the change");
            draft.push(input, origin, change)?;
            if self.stage == Stage::Filling(None) {
                self.stage = Stage::Filling(Some(Instant::now() + rules.commit_interval));
            }
        }
        Ok(())
    }
}
