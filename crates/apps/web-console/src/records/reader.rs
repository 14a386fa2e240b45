//! Reads ranges of offsets from the partitions of a topic.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use client::admin::OffsetSpec;
use client::consumer::{Consumer, ConsumerConfig, IsolationLevel, OffsetReset, PartitionRecords};
use record::RecordView;
use terminal::failure::{Failure, FailureClass};
use types::{Offset, TopicName, TopicPartition};

use super::Ranges;
use super::decode::Decoder;
use crate::visit::Visit;

/// The time between two [`Event::Tick`]s.
const TICK: Duration = Duration::from_millis(250);

/// Partitions that are read at one time, each with up to a megabyte in memory.
pub(super) const PARTITIONS_MAX: usize = 16;

/// What happens while records are read.
pub(crate) enum Event<'a> {
    /// A record of this partition.
    Record(i32, &'a RecordView<'a>),
    /// The range of this partition is read.
    Finished(i32),
    /// Some time has passed, with or without records.
    Tick,
}

/// Takes the events, and says whether reading goes on.
pub(crate) type Listener<'a> = dyn FnMut(Event<'_>) -> Result<ControlFlow<()>, Failure> + 'a;

/// A consumer of one topic.
pub(crate) struct Reader<'a> {
    visit: &'a Visit,
    topic: TopicName,
    consumer: Consumer,
    decoder: Option<Decoder>,
    next_tick: Instant,
    /// The partitions with a leader.
    pub(crate) online: Vec<i32>,
    /// Those without.
    pub(crate) offline: Vec<i32>,
}

impl<'a> Reader<'a> {
    /// A reader of the visit's topic. `wait`: how long a broker holds a request when there is nothing to read.
    pub(crate) fn new(
        visit: &'a Visit,
        isolation_level: IsolationLevel,
        wait: Duration,
    ) -> Result<Self, Failure> {
        let topic = visit.topic()?;
        let described = visit.wait(visit.admin().describe_topics(&[topic.to_owned()]))?;
        let partitions =
            described.into_values().next().transpose()?.map(|it| it.partitions).unwrap_or_default();
        let indexes = |is_led| {
            partitions
                .iter()
                .filter(|it| it.leader.is_some() == is_led)
                .map(|it| it.index.0)
                .collect::<Vec<_>>()
        };
        let config = ConsumerConfig {
            isolation_level,
            // Retention may delete records while they are read.
            offset_reset: OffsetReset::Earliest,
            allow_auto_create_topics: false,
            fetch_max_wait: wait,
            fetch_max_bytes: 8 << 20,
            max_poll_records: 1 << 30,
            ..ConsumerConfig::default()
        };
        Ok(Self {
            visit,
            topic: topic.into(),
            consumer: Consumer::new(visit.admin().client(), config),
            decoder: Decoder::of(topic),
            next_tick: Instant::now() + TICK,
            online: indexes(true),
            offline: indexes(false),
        })
    }

    /// One that reads what is there, and hardly waits.
    pub(crate) fn of_log(visit: &'a Visit, isolation_level: IsolationLevel) -> Result<Self, Failure> {
        Self::new(visit, isolation_level, Duration::from_millis(2))
    }

    /// The same, but the records of Kafka's own topics keep their bytes.
    pub(crate) fn undecoded(mut self) -> Self {
        self.decoder = None;
        self
    }

    /// The offsets of the online partitions. For a time after its last record, a partition has none.
    pub(crate) fn offsets(&self, spec: OffsetSpec) -> Result<BTreeMap<i32, i64>, Failure> {
        let specs = self.online.iter().map(|index| (self.partition(*index), spec)).collect();
        let isolation_level = self.consumer.config().isolation_level;
        let mut offsets = BTreeMap::new();
        for (partition, listed) in
            self.visit.wait(self.visit.admin().list_offsets(&specs, isolation_level))?
        {
            offsets.extend(listed?.offset.map(|offset| (partition.partition.0, offset.0)));
        }
        Ok(offsets)
    }

    /// All offsets that the online partitions have now.
    pub(crate) fn ranges(&self) -> Result<Ranges, Failure> {
        let (begins, ends) = (self.offsets(OffsetSpec::Earliest)?, self.offsets(OffsetSpec::Latest)?);
        Ok(begins.iter().filter_map(|(index, begin)| Some((*index, *begin..*ends.get(index)?))).collect())
    }

    /// Reads the ranges, a few at a time, until the listener says `Break`.
    pub(crate) fn read(
        &mut self,
        ranges: &Ranges,
        listen: &mut Listener<'_>,
    ) -> Result<ControlFlow<()>, Failure> {
        let ranges: Vec<_> = ranges.clone().into_iter().filter(|(_, range)| !range.is_empty()).collect();
        for some in ranges.chunks(PARTITIONS_MAX) {
            let patience = self.visit.cluster.settings.timeout;
            if self.read_together(some.iter().cloned().collect(), patience, listen)?.is_break() {
                return Ok(ControlFlow::Break(()));
            }
        }
        Ok(ControlFlow::Continue(()))
    }

    /// Reads from these offsets on, until the listener says `Break`.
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
        patience: Duration,
        listen: &mut Listener<'_>,
    ) -> Result<ControlFlow<()>, Failure> {
        let starts: Vec<_> =
            left.iter().map(|(index, it)| (self.partition(*index), Offset(it.start))).collect();
        self.consumer.assign_at(starts.clone())?;
        self.consumer.resume(&starts.into_iter().map(|(partition, _)| partition).collect::<Vec<_>>())?;
        let mut heard_at = Instant::now();
        while !left.is_empty() {
            let (records, reached) = self.poll(&left)?;
            if let Some(records) = &records
                && let Some(range) = left.get(&records.partition.partition.0)
                && self.pass_on(records, range, listen)?.is_break()
            {
                return Ok(ControlFlow::Break(()));
            }
            for (partition, position) in reached {
                heard_at = Instant::now();
                let index = partition.partition.0;
                if left.get(&index).is_some_and(|range| position.0 >= range.end) {
                    left.remove(&index);
                    self.consumer.pause(&[partition])?;
                    if listen(Event::Finished(index))?.is_break() {
                        return Ok(ControlFlow::Break(()));
                    }
                }
            }
            if heard_at.elapsed() > patience {
                let names: Vec<_> = left.keys().map(|index| self.partition(*index).to_string()).collect();
                let text = format!("no records came from {}", names.join(", "));
                return Err(Failure::new(FailureClass::Unanswered, "unanswered", text));
            }
            if !left.is_empty() && self.tick(listen)?.is_break() {
                return Ok(ControlFlow::Break(()));
            }
        }
        Ok(ControlFlow::Continue(()))
    }

    /// Waits at most until the next tick. Returns records, and the positions that have moved.
    fn poll(
        &self,
        left: &Ranges,
    ) -> Result<(Option<PartitionRecords>, Vec<(TopicPartition, Offset)>), Failure> {
        // A range may end with markers of transactions, which no poll returns.
        let is_read = |partition: &TopicPartition, end: Offset| {
            left.get(&partition.partition.0).is_some_and(|range| end.0 >= range.end)
        };
        self.visit.wait(async {
            tokio::select! {
                biased;
                records = self.consumer.poll() => {
                    let records = records?;
                    let moved = vec![(records.partition.clone(), records.next_position)];
                    Ok((Some(records), moved))
                }
                ends = self.consumer.reached_ends(is_read) => Ok((None, ends)),
                () = tokio::time::sleep_until(self.next_tick.into()) => Ok((None, Vec::new())),
            }
        })
    }

    fn pass_on(
        &mut self,
        records: &PartitionRecords,
        range: &std::ops::Range<i64>,
        listen: &mut Listener<'_>,
    ) -> Result<ControlFlow<()>, Failure> {
        let index = records.partition.partition.0;
        let mut pass = |record: RecordView<'_>| {
            let decoded = self.decoder.and_then(|decoder| decoder.decode(record.key?, record.value));
            let record = match &decoded {
                Some((key, value)) => RecordView {
                    key: Some(key.as_bytes()),
                    value: value.as_deref().map(str::as_bytes),
                    ..record
                },
                None => record,
            };
            match listen(Event::Record(index, &record))? {
                // An expression may take long for each record.
                ControlFlow::Continue(()) if record.offset.0 % 16 == 0 => self.tick(listen),
                flow => Ok(flow),
            }
        };
        let ended = records.for_each(|record| match record.offset.0 {
            offset if offset < range.start => ControlFlow::Continue(()),
            offset if offset >= range.end => ControlFlow::Break(Ok(ControlFlow::Continue(()))),
            _ => match pass(record) {
                Ok(ControlFlow::Continue(())) => ControlFlow::Continue(()),
                ended => ControlFlow::Break(ended),
            },
        })?;
        ended.break_value().unwrap_or(Ok(ControlFlow::Continue(())))
    }

    /// Tells the listener if it is time. The end of the session ends the reading.
    fn tick(&mut self, listen: &mut Listener<'_>) -> Result<ControlFlow<()>, Failure> {
        if Instant::now() < self.next_tick {
            return Ok(ControlFlow::Continue(()));
        }
        self.next_tick = Instant::now() + TICK;
        match self.visit.is_logged_in() {
            true => listen(Event::Tick),
            false => Err(crate::pages::login::needed()),
        }
    }

    fn partition(&self, index: i32) -> TopicPartition {
        TopicPartition::new(self.topic.clone(), index)
    }
}
