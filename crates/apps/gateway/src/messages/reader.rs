//! Reads a topic from a cursor.
//!
//! *Invariant:* the cursor moves only past records that are in the output, past offsets without a record, or with a notice `gap`.

use std::sync::Arc;
use std::time::Duration;

use client::admin::OffsetSpec;
use client::consumer::{IsolationLevel, PartitionRecords};
use client::{ClientError, ErrorCode, TopicMetadata};
use tokio::time::{Instant, timeout_at};
use types::LeaderEpoch;
use web_api::Refusal;

use super::cursor::{Cursor, Position, Positions};
use super::fetcher::{Fetched, Fetcher};
use super::options::{Options, Wait};
use super::output::Output;
use super::source::Source;
use super::start::{self, Selection};
use super::turns::Share;
use crate::error::{Code, Result};
use crate::json::object;
use crate::polled::Polled;
use crate::user::User;

/// A response with an end fails if records that exist do not arrive for this time.
const STALL_TIME: Duration = Duration::from_secs(60);

const BUSY: Refusal = Refusal::Busy("readers that are behind");

pub(super) struct Reader {
    user: User,
    options: Options,
    topic: Arc<TopicMetadata>,
    cursor: Cursor,
    /// The ends at the time of the request; empty for a response without an end.
    ends: Positions,
    /// The partitions whose end is an open transaction.
    open_transactions: Vec<i32>,
    /// The number of records in the output.
    count: usize,
    source: Source,
}

impl Reader {
    pub(super) async fn open(user: User, topic: Arc<TopicMetadata>, options: Options) -> Result<Self> {
        let admin = user.login.admin();
        let cursor = start::cursor(admin, &topic, &options).await?;
        let (ends, open_transactions) = match options.wait {
            Wait::Forever => (Positions::new(), Vec::new()),
            Wait::UpTo(_) => Selection::of(&topic, &options)?.ends(admin, options.isolation).await?,
        };
        Ok(Self {
            user,
            options,
            topic,
            cursor,
            ends,
            open_transactions,
            count: 0,
            source: Source::Undecided,
        })
    }

    pub(super) async fn run(mut self, output: &mut Output) -> Result<()> {
        output.start(&self.cursor);
        self.adopt(self.topic.clone(), output)?;
        while let Some(error) = self.check_ends().await? {
            self.skip_gaps(Some(error), output).await?;
        }
        if self.ends.iter().any(|(index, end)| self.cursor.next[index].offset > end.offset) {
            self.skip_gaps(None, output).await?;
        }
        let began = Instant::now();
        while !self.is_full() {
            output.flush().await?;
            let is_behind = self.ends.iter().any(|(index, end)| self.cursor.next[index].offset < end.offset);
            let deadline = match self.options.wait {
                Wait::UpTo(wait) if !is_behind && (self.count > 0 || began.elapsed() >= wait) => break,
                Wait::UpTo(wait) if !is_behind => Some(began + wait),
                Wait::UpTo(_) => Some(Instant::now() + STALL_TIME),
                Wait::Forever => None,
            };
            let next = self.source.next(&self.user, &self.topic, &self.cursor, self.options.isolation);
            let fetched = match deadline {
                Some(deadline) => timeout_at(deadline, next).await,
                None => Ok(next.await),
            };
            match fetched {
                Ok(Fetched::Records(records, epoch)) => self.write(records, epoch, output).await?,
                Ok(Fetched::Changed(topic)) => {
                    if topic.id != self.topic.id {
                        self.ends.clear();
                    }
                    self.adopt(topic, output)?;
                }
                Ok(Fetched::Failed(error)) => self.skip_gaps(Some(error), output).await?,
                Err(_) if is_behind && matches!(self.source, Source::Undecided) => {
                    return Err(BUSY.into());
                }
                Err(_) if is_behind => {
                    return Err(Code::Retriable.because("a partition has records that no broker sends"));
                }
                Err(_) | Ok(Fetched::Quiet) => {}
            }
        }
        let mut end = object! { "next": self.cursor.to_string() };
        if !self.open_transactions.is_empty() {
            end = end.with("open_transactions", &self.open_transactions);
        }
        output.notice("end", &end, Some(&self.cursor));
        Ok(())
    }

    /// Lets new leaders check the positions that seem to have no records after them, and returns the first objection. A response with
    /// an end would not wait for those leaders.
    #[io::boxed]
    async fn check_ends(&mut self) -> Result<Option<ClientError>> {
        let mut doubtful = self.cursor.clone();
        doubtful.next.retain(|index, at| {
            self.ends
                .get(index)
                .is_some_and(|end| at.offset >= end.offset && (0..end.epoch.0).contains(&at.epoch.0))
        });
        if doubtful.next.is_empty() {
            return Ok(None);
        }
        let deadline = Instant::now() + STALL_TIME;
        let _turn = timeout_at(deadline, Share::of(&self.user).turn()).await.map_err(|_| BUSY)?;
        let mut fetcher = Fetcher::new(&self.user, self.topic.clone(), &doubtful, self.options.isolation);
        loop {
            match timeout_at(deadline, fetcher.next()).await {
                Ok(Fetched::Records(..) | Fetched::Quiet) if fetcher.is_in_logs(&doubtful) => break,
                Ok(Fetched::Records(..) | Fetched::Quiet) => {}
                Ok(Fetched::Changed(_)) => return Ok(None),
                Ok(Fetched::Failed(error)) => return Ok(Some(error)),
                Err(_) => return Err(Code::Retriable.because("the leader of a partition does not respond")),
            }
        }
        for (index, at) in doubtful.next {
            self.cursor.next.insert(index, Position::new(at.offset, self.ends[&index].epoch));
        }
        Ok(None)
    }

    fn is_full(&self) -> bool {
        Some(self.count) == self.options.limit
    }

    #[io::boxed]
    async fn write(
        &mut self,
        mut records: PartitionRecords,
        epoch: LeaderEpoch,
        output: &mut Output,
    ) -> Result<()> {
        let index = records.partition.partition;
        // With the epoch of the present leader, the next request has nothing to check at the end of this log.
        let epoch = self.ends.get(&index).map_or(epoch, |end| end.epoch.max(epoch));
        while records.position < records.next_position {
            for record in Polled::take_first(&mut records, self.source.copied_bytes_max())? {
                let json = output.json(&record).await?;
                self.cursor.next.insert(index, Position::new(record.offset.plus(1), epoch));
                output.record(&json, Some(&self.cursor)).await?;
                self.count += 1;
                if self.is_full() {
                    return Ok(());
                }
            }
        }
        self.cursor.next.insert(index, Position::new(records.next_position, epoch));
        Ok(())
    }

    /// Fits the cursor to the topic. Partitions that are new to the cursor begin at 0, so that removed records are told.
    fn adopt(&mut self, topic: Arc<TopicMetadata>, output: &mut Output) -> Result<()> {
        let is_same = topic.id == self.cursor.topic_id;
        let known =
            |index| self.cursor.next.get(&index).copied().filter(|_| is_same).unwrap_or(Position::FIRST);
        let next =
            Selection::of(&topic, &self.options)?.0.into_iter().map(|it| (it.partition, known(it.partition)));
        self.cursor = Cursor { topic_id: topic.id, next: next.collect() };
        (self.topic, self.source) = (topic, Source::Undecided);
        if !is_same {
            output.notice("gap", &object! { "reason": "recreated" }, Some(&self.cursor));
        }
        Ok(())
    }

    /// Moves the cursor into the logs, and tells each move. Returns `error` if it is about anything else.
    #[io::boxed]
    async fn skip_gaps(&mut self, error: Option<ClientError>, output: &mut Output) -> Result<()> {
        let diverged = match error {
            Some(ClientError::LogTruncated { partition, diverges_at, .. }) => Some((partition, diverges_at)),
            Some(error) if error.code() != Some(ErrorCode::OffsetOutOfRange) => return Err(error.into()),
            _ => None,
        };
        self.source = Source::Undecided;
        let selection = Selection::of(&self.topic, &self.options)?;
        let offsets =
            |spec| selection.offsets(self.user.login.admin(), spec, IsolationLevel::ReadUncommitted);
        let (starts, ends) = (offsets(OffsetSpec::Earliest).await?, offsets(OffsetSpec::Latest).await?);
        let before = self.cursor.clone();
        for partition in &selection.0 {
            let index = partition.partition;
            let Position { offset: from, epoch } = before.next[&index];
            let start = starts[&index].offset;
            let end = ends[&index];
            let valid = diverged.as_ref().filter(|(name, _)| *name == partition.to_string());
            let to = valid.map_or(from, |(_, until)| until.unwrap_or(start)).min(end.offset).max(start);
            self.ends.entry(index).and_modify(|old| old.offset = old.offset.min(end.offset));
            // A log that is too short can also differ before its end. Only the former epoch still reveals that.
            let epoch = if valid.is_some() || to == start { end.epoch } else { epoch };
            self.cursor.next.insert(index, Position::new(to, epoch));
            if to != from {
                let reason = if to > from { "removed" } else { "truncated" };
                let gap = object! { "reason": reason, "partition": index, "from": from, "to": to };
                output.notice("gap", &gap, Some(&self.cursor));
                output.flush().await?;
            }
        }
        if self.cursor == before {
            // Brokers disagree for a moment. Without a pause, the reader would ask them in a tight loop.
            tokio::time::sleep(self.user.login.client().config().retry_backoff).await;
        }
        Ok(())
    }
}
