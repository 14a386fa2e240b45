//! Polls a consumer until its partitions are read. The check for the end visits every partition after each poll.

use std::collections::BTreeMap;
use std::time::Duration;

use client::ClientError;
use client::consumer::{Consumer, PartitionRecords};
use record_formats::printer::{Printer, Stop};
use tokio::time::timeout;
use types::{Offset, TopicPartition};

/// How often to check whether everything is read. A check is needed because no record may come at the end of a partition: its
/// last offsets may be transaction markers or compacted records.
const LOOK_EVERY: Duration = Duration::from_millis(100);

/// Prints the records before `ends`, or until the printer has enough.
///
/// # Errors
/// If reading or printing fails.
#[io::boxed]
pub async fn print_until(
    consumer: &Consumer,
    ends: Option<BTreeMap<TopicPartition, Offset>>,
    printer: &mut Printer,
) -> Result<(), Stop> {
    let Some(mut ends) = ends else {
        while !printer.is_done() {
            printer.print(&consumer.poll().await?, Offset(i64::MAX))?;
        }
        return Ok(());
    };
    while !printer.is_done() {
        for (partition, end) in ends.clone() {
            if has_read_to(consumer, &partition, end).await? {
                ends.remove(&partition);
            }
        }
        if ends.is_empty() {
            break;
        }
        if let Some(records) = poll(consumer).await?
            && let Some(end) = ends.get(&records.partition)
        {
            printer.print(&records, *end)?;
        }
    }
    Ok(())
}

/// Whether all assigned partitions are read up to these offsets.
#[io::boxed]
pub async fn has_read_all(
    consumer: &Consumer,
    ends: &BTreeMap<TopicPartition, Offset>,
) -> Result<bool, ClientError> {
    let assignment = consumer.assignment();
    for partition in &assignment {
        let Some(end) = ends.get(partition) else { continue };
        if !has_read_to(consumer, partition, *end).await? {
            return Ok(false);
        }
    }
    Ok(!assignment.is_empty())
}

/// The next records; none if they do not come soon.
#[io::boxed]
pub async fn poll(consumer: &Consumer) -> Result<Option<PartitionRecords>, ClientError> {
    match timeout(LOOK_EVERY, consumer.poll()).await {
        Ok(polled) => polled.map(Some),
        Err(_) => Ok(None),
    }
}

/// Whether a partition is read up to its end; false for a partition that is not assigned yet.
async fn has_read_to(
    consumer: &Consumer,
    partition: &TopicPartition,
    end: Offset,
) -> Result<bool, ClientError> {
    match timeout(LOOK_EVERY, consumer.position(partition)).await {
        Ok(Ok(position)) => Ok(position >= end),
        // The group has rebalanced, or the position is not known yet.
        Err(_) | Ok(Err(ClientError::NotAssigned { .. } | ClientError::CallTimeout { .. })) => Ok(false),
        Ok(Err(error)) => Err(error),
    }
}
