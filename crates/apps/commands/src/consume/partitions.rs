//! Reading partitions without a group.

use std::collections::BTreeMap;

use client::admin::{Admin, OffsetSpec};
use client::consumer::{Consumer, ConsumerConfig, IsolationLevel, OffsetReset};
use client::{ClientError, NetworkClient};
use record_formats::printer::{Printer, Stop};
use record_loops::consume::print_until;
use types::{ColdCollect, Offset, TopicPartition};

use super::ConsumeArguments;
use super::reading;
use crate::offset_argument::OffsetArgument;

/// Reads the partitions without a group, until everything is printed.
pub(super) async fn print_records(
    arguments: &ConsumeArguments,
    config: ConsumerConfig,
    client: &NetworkClient,
    printer: &mut Printer,
) -> Result<(), Stop> {
    let isolation_level = config.isolation_level;
    let partitions = reading::partitions(arguments, client).await?;
    let offsets = |spec| offsets(client, &partitions, spec, isolation_level);
    let start = match arguments.offset.or(arguments.from.map(OffsetArgument::Time)) {
        Some(offset) => offset,
        None if arguments.begins_at_first() => OffsetArgument::Beginning,
        None => OffsetArgument::End,
    };
    // The ends are requested before the start offsets, so that no start is after its end.
    let ends = match arguments.until {
        Some(ms) => Some(at_time(client, &partitions, ms, isolation_level).await?),
        None if arguments.exit_at_end => Some(offsets(OffsetSpec::Latest).await?),
        None => None,
    };
    let positions = match start {
        OffsetArgument::Beginning => offsets(OffsetSpec::Earliest).await?,
        OffsetArgument::End => offsets(OffsetSpec::Latest).await?,
        OffsetArgument::At(offset) => {
            // Also finds out whether the partitions exist.
            let known = offsets(OffsetSpec::Earliest).await?;
            known.into_keys().map(|partition| (partition, Offset(offset))).cold_collect()
        }
        OffsetArgument::BeforeEnd(count) => {
            let (first, mut found) =
                (offsets(OffsetSpec::Earliest).await?, offsets(OffsetSpec::Latest).await?);
            for (partition, offset) in &mut found {
                let first = first.get(partition).map_or(0, |first| first.0);
                *offset = Offset(offset.0.saturating_sub(count).max(first));
            }
            found
        }
        OffsetArgument::Time(ms) => at_time(client, &partitions, ms, isolation_level).await?,
    };
    let offset_reset = match start {
        OffsetArgument::At(_) => OffsetReset::Fail,
        _ => OffsetReset::Earliest,
    };
    let config = ConsumerConfig { offset_reset, ..config };
    let consumer = Consumer::new(client, config);
    consumer.assign_at(positions)?;
    print_until(&consumer, ends, printer).await?;
    consumer.close().await?;
    Ok(())
}

async fn offsets(
    client: &NetworkClient,
    partitions: &[TopicPartition],
    spec: OffsetSpec,
    isolation_level: IsolationLevel,
) -> Result<BTreeMap<TopicPartition, Offset>, ClientError> {
    let specs = partitions.iter().map(|partition| (partition.clone(), spec));
    let found = Admin::new(client.clone()).list_offsets(&specs.cold_collect(), isolation_level).await?;
    let mut offsets = BTreeMap::new();
    for (partition, listed) in found {
        // If every record is older than the time, there is no offset.
        if let Some(offset) = listed?.offset {
            offsets.insert(partition, offset);
        }
    }
    Ok(offsets)
}

/// The first offsets at or after a time; the end of a partition if all of its records are older.
async fn at_time(
    client: &NetworkClient,
    partitions: &[TopicPartition],
    ms: i64,
    isolation_level: IsolationLevel,
) -> Result<BTreeMap<TopicPartition, Offset>, ClientError> {
    let mut positions = offsets(client, partitions, OffsetSpec::Latest, isolation_level).await?;
    positions.extend(offsets(client, partitions, OffsetSpec::Timestamp(ms), isolation_level).await?);
    Ok(positions)
}
