//! Reads records as events.

use std::collections::VecDeque;
use std::ops::ControlFlow;
use std::pin::pin;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use client::consumer::{Consumer, ConsumerConfig, IsolationLevel, OffsetReset};
use client::{ClientError, NetworkClient, Offset, TopicPartition};
use connector::{Fault, Positions};
use tokio::time::{Instant, timeout_at};

use crate::event::{Event, Message, Ticket};
use crate::topics::Extent;

/// Reads committed records, and never skips any.
pub(crate) struct Reader(pub Consumer);

/// Records of one partition, whose tickets have only their places.
pub(crate) struct Polled {
    pub partition: TopicPartition,
    pub records: VecDeque<Event>,
    pub next: Offset,
}

impl Polled {
    /// The offset of the first record that was not taken out.
    pub fn position(&self) -> Offset {
        self.records.front().map_or(self.next, |record| Offset(record.ticket.offset))
    }
}

impl Reader {
    pub fn config() -> ConsumerConfig {
        let mut config = ConsumerConfig::default().auto_offset_reset(OffsetReset::Fail);
        (config.allow_auto_create_topics, config.fetch_max_bytes) = (false, 8 << 20);
        config.isolation_level(IsolationLevel::ReadCommitted)
    }

    pub fn at(client: &NetworkClient, positions: Positions) -> Result<Self, Fault> {
        let consumer = Consumer::new(client, Self::config());
        consumer.assign_at(positions)?;
        Ok(Self(consumer))
    }

    /// The future can be dropped. If a position no longer exists, the fault is temporary: the next reader counts what is missing.
    pub async fn poll(&self) -> Result<Polled, Fault> {
        let polled = loop {
            match self.0.poll().await {
                Ok(polled) => break polled,
                Err(ClientError::LogTruncated { partition, diverges_at: Some(offset), .. }) => {
                    tracing::warn!(partition, %offset, "the log was cut, and is read again from there");
                    let assigned = self.0.assignment();
                    assigned
                        .iter()
                        .filter(|it| it.to_string() == partition)
                        .try_for_each(|it| self.0.seek(it, offset))?;
                }
                Err(error) if connector::log::is_cut(&error) => return Err(Fault::temporary(error)),
                Err(error) => return Err(error.into()),
            }
        };
        let (partition, mut records) = (polled.partition.partition.0, VecDeque::new());
        _ = polled.for_each_with_batch(|batch, record| {
            let ticket = Ticket {
                partition,
                offset: record.offset.0,
                timestamp_ms: record.timestamp,
                leader_epoch: batch.map(|batch| batch.partition_leader_epoch.0),
                ..Ticket::default()
            };
            records.push_back(Event { message: Message::copy_of(&record), ticket });
            ControlFlow::<()>::Continue(())
        })?;
        Ok(Polled { partition: polled.partition, records, next: polled.next_position })
    }

    /// `None` if no records have arrived.
    pub fn try_poll(&self) -> Result<Option<Polled>, Fault> {
        match pin!(self.poll()).poll(&mut Context::from_waker(Waker::noop())) {
            Poll::Ready(polled) => polled.map(Some),
            Poll::Pending => Ok(None),
        }
    }
}

/// Calls `visit` with the records from `offsets` to the end of the extent, until it returns false. Returns whether that took less than
/// five seconds; otherwise records were left out.
pub(crate) async fn scan(
    client: &NetworkClient,
    extent: &Extent,
    offsets: &[i64],
    visit: &mut (dyn FnMut(Event) -> bool + Send),
) -> Result<bool, Fault> {
    let (mut open, ends) = (extent.positions(offsets), extent.positions(&extent.end.offsets));
    open.retain(|partition, offset| *offset < ends[partition]);
    let (reader, deadline) = (Reader::at(client, open.clone())?, Instant::now() + Duration::from_secs(5));
    while !open.is_empty() && Instant::now() < deadline {
        let Ok(polled) = timeout_at(deadline, reader.poll()).await else { break };
        let Polled { partition, records, next } = polled?;
        if !records.into_iter().take_while(|it| it.ticket.offset < ends[&partition].0).all(&mut *visit) {
            return Ok(true);
        }
        if next >= ends[&partition] {
            open.remove(&partition);
            reader.0.pause(&[partition])?;
        }
    }
    Ok(open.is_empty())
}
