//! Reads ranges of offsets from the partitions of a topic.

use std::collections::BTreeMap;
use std::time::Duration;

use client::admin::{OffsetSpec, TopicDescription};
use client::consumer::{Consumer, ConsumerConfig, IsolationLevel, OffsetReset, PartitionRecords};
use operations::workers::without_secrets;
use record_loops::console::{Event, Feed, Listener, Next, PARTITIONS_MAX, Ranges, SchemaDecoder};
use terminal::failure::{Failure, FailureClass};
use tokio::time::Instant;
use types::{Offset, TopicName, TopicPartition, Uuid};

use crate::visit::Visit;
use crate::watch::Figures;

type Positions = Vec<(TopicPartition, Offset)>;

/// A consumer of one topic.
pub(crate) struct Reader<'a> {
    visit: &'a Visit,
    topic: TopicName,
    /// The consumer; `None` only while the reader is being dropped.
    consumer: Option<Consumer>,
    pub(crate) feed: Feed<'a>,
    /// The id of the topic.
    pub(crate) id: Uuid,
    /// The partitions with a leader.
    pub(crate) online: Vec<i32>,
    /// The partitions without a leader.
    pub(crate) offline: Vec<i32>,
    /// The partitions whose range an open transaction has shortened.
    pub(crate) open_transactions: Vec<i32>,
    /// Whether ranges end before open transactions.
    stops_at_transactions: bool,
}

impl<'a> Reader<'a> {
    /// Creates a reader for the topic that the URL names. `wait` is the consumer's `fetch.max.wait.ms`.
    pub(crate) fn new(visit: &'a Visit, wait: Duration) -> Result<Self, Failure> {
        let isolation_level = match visit.query.has("uncommitted") {
            true => IsolationLevel::ReadUncommitted,
            false => IsolationLevel::ReadCommitted,
        };
        let topic = visit.topic()?;
        let TopicDescription { id, partitions, .. } = visit.describe_anew(topic)?;
        let indexes = |is_led| {
            partitions
                .iter()
                .filter(|it| it.leader.is_some() == is_led)
                .map(|it| it.index.0)
                .collect::<Vec<_>>()
        };
        let config = ConsumerConfig {
            isolation_level,
            // Retention may delete records while they are read. The consumer then continues at the new log start offset.
            offset_reset: OffsetReset::Earliest,
            allow_auto_create_topics: false,
            fetch_max_wait: wait,
            fetch_max_bytes: 8 << 20,
            max_poll_records: 1 << 30,
            ..ConsumerConfig::default()
        };
        let forms = ["key-as", "value-as"].map(|name| visit.query.text(name));
        // The binary records of Kafka's own topics begin with a version, which looks like a schema id.
        let registry = visit.registry().ok().filter(|_| !Figures::is_internal(topic));
        let schemas = registry.map(|registry| SchemaDecoder::new(registry, &visit.console.runtime));
        let check_session =
            move || if visit.is_logged_in() { Ok(()) } else { Err(crate::access::login_needed()) };
        Ok(Self {
            visit,
            topic: topic.into(),
            consumer: Some(Consumer::new(visit.admin().client(), config)),
            feed: Feed::new(topic, forms, schemas, without_secrets, Box::new(check_session)),
            id,
            online: indexes(true),
            offline: indexes(false),
            open_transactions: Vec::new(),
            stops_at_transactions: isolation_level == IsolationLevel::ReadCommitted,
        })
    }

    /// Creates a reader for records that are already in the log. The reader's fetches wait only 2 ms for new records.
    pub(crate) fn of_log(visit: &'a Visit) -> Result<Self, Failure> {
        Self::new(visit, Duration::from_millis(2))
    }

    /// Makes reading fail if records are deleted before they are read. Otherwise the reader continues after them.
    pub(crate) fn without_gaps(mut self) -> Self {
        let config = ConsumerConfig { offset_reset: OffsetReset::Fail, ..self.consumer().config().clone() };
        self.consumer = Some(Consumer::new(self.visit.admin().client(), config));
        self
    }

    /// Makes ranges include open transactions, so that reading waits until they end.
    pub(crate) fn awaiting_transactions(mut self) -> Self {
        self.stops_at_transactions = false;
        self
    }

    /// Switches decoding off, so that the reader returns the original bytes of all records.
    pub(crate) fn undecoded(mut self) -> Self {
        self.feed.stop_decoding();
        self
    }

    /// The offset of each online partition for `spec`. If `spec` is a time after a partition's last record, the result omits that
    /// partition.
    pub(crate) fn offsets(&self, spec: OffsetSpec) -> Result<BTreeMap<i32, i64>, Failure> {
        self.list_offsets(spec, IsolationLevel::ReadUncommitted)
    }

    fn list_offsets(
        &self,
        spec: OffsetSpec,
        isolation_level: IsolationLevel,
    ) -> Result<BTreeMap<i32, i64>, Failure> {
        let specs = self.online.iter().map(|index| (self.partition(*index), spec)).collect();
        let mut offsets = BTreeMap::new();
        for (partition, listed) in
            self.visit.wait(self.visit.admin().list_offsets(&specs, isolation_level))?
        {
            offsets.extend(listed?.offset.map(|offset| (partition.partition.0, offset.0)));
        }
        Ok(offsets)
    }

    /// The current range of offsets in each online partition, from the earliest offset to the end or to an open transaction.
    pub(crate) fn ranges(&mut self) -> Result<Ranges, Failure> {
        let begins = self.offsets(OffsetSpec::Earliest)?;
        let mut ends = self.offsets(OffsetSpec::Latest)?;
        if self.stops_at_transactions {
            // These offsets are requested last, so only a transaction can make them the lower ones.
            let stable = self.list_offsets(OffsetSpec::Latest, IsolationLevel::ReadCommitted)?;
            let is_open = |index: &i32| stable.get(index) < ends.get(index);
            self.open_transactions = self.online.iter().copied().filter(is_open).collect();
            ends = stable;
        }
        Ok(begins.iter().filter_map(|(index, begin)| Some((*index, *begin..*ends.get(index)?))).collect())
    }

    /// Reads the ranges, at most 16 partitions at a time. Returns `false` if the listener has stopped the reading.
    pub(crate) fn read(&mut self, ranges: &Ranges, listen: &mut Listener<'_>) -> Result<bool, Failure> {
        let ranges: Vec<_> = ranges.clone().into_iter().filter(|(_, range)| !range.is_empty()).collect();
        for some in ranges.chunks(PARTITIONS_MAX) {
            let timeout = self.visit.cluster.settings.timeout;
            if !self.read_together(some.iter().cloned().collect(), timeout, listen)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Reads from the given offsets onward, until the listener stops the reading.
    pub(crate) fn follow(
        &mut self,
        from: &BTreeMap<i32, i64>,
        listen: &mut Listener<'_>,
    ) -> Result<(), Failure> {
        let ranges = from.iter().map(|(index, offset)| (*index, *offset..i64::MAX)).collect();
        self.read_together(ranges, Duration::MAX, listen).map(drop)
    }

    fn read_together(
        &mut self,
        mut left: Ranges,
        timeout: Duration,
        listen: &mut Listener<'_>,
    ) -> Result<bool, Failure> {
        let starts: Vec<_> =
            left.iter().map(|(index, it)| (self.partition(*index), Offset(it.start))).collect();
        self.consumer().assign_at(starts.clone())?;
        self.consumer().resume(&starts.into_iter().map(|(partition, _)| partition).collect::<Vec<_>>())?;
        let mut advanced_at = Instant::now();
        while !left.is_empty() {
            let (records, reached) = self.poll(&left)?;
            let mut next = Next::Read;
            if let Some(records) = &records
                && let Some(range) = left.get_mut(&records.partition.partition.0)
            {
                next = self.feed.pass_on(records, range, listen)?;
            }
            for (partition, position) in reached {
                advanced_at = Instant::now();
                let index = partition.partition.0;
                if next != Next::Stop
                    && left.get(&index).is_some_and(|it| next == Next::Skip || position.0 >= it.end)
                {
                    left.remove(&index);
                    self.consumer().pause(&[partition])?;
                    if next == Next::Read {
                        next = listen(Event::Finished(index))?;
                    }
                }
            }
            if advanced_at.elapsed() > timeout {
                let names: Vec<_> = left.keys().map(|index| self.partition(*index).to_string()).collect();
                let text = format!(
                    "no records came from {}: a broker is slow, or a transaction is open",
                    names.join(", ")
                );
                return Err(Failure::new(FailureClass::Unanswered, "unanswered", text));
            }
            if next == Next::Stop || self.feed.tick(listen)? == Next::Stop {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Polls the consumer, at most until the next `Event::Tick` is due. Returns the records, and the consumer's new position in each
    /// partition where it has moved.
    fn poll(&self, left: &Ranges) -> Result<(Option<PartitionRecords>, Positions), Failure> {
        // A range may end with transaction markers, which the consumer's `poll` does not return. Only the consumer's position then shows
        // that the range has been read to its end.
        let is_read = |partition: &TopicPartition, end: Offset| {
            left.get(&partition.partition.0).is_some_and(|range| end.0 >= range.end)
        };
        self.visit.wait(async {
            tokio::select! {
                biased;
                records = self.consumer().poll() => {
                    let records = records?;
                    let moved = vec![(records.partition.clone(), records.next_position)];
                    Ok((Some(records), moved))
                }
                ends = self.consumer().reached_ends(is_read) => Ok((None, ends)),
                () = tokio::time::sleep_until(self.feed.next_tick) => Ok((None, Vec::new())),
            }
        })
    }

    fn consumer(&self) -> &Consumer {
        self.consumer.as_ref().expect("it is not dropped")
    }

    fn partition(&self, index: i32) -> TopicPartition {
        TopicPartition::new(self.topic.clone(), index)
    }
}

impl Drop for Reader<'_> {
    /// Closes the consumer. Otherwise the consumer's fetch sessions would stay in the brokers' caches, and take slots from other
    /// consumers.
    fn drop(&mut self) {
        if let Some(consumer) = self.consumer.take() {
            io::spawn_on(&self.visit.console.runtime, consumer.close());
        }
    }
}
