//! Reading partitions without a group.

use client::NetworkClient;
use client::admin::OffsetSpec;
use client::consumer::{Consumer, ConsumerConfig, OffsetReset};
use record_formats::printer::{Printer, Stop};
use record_loops::consume::print_until;
use types::Offset;

use super::offset::OffsetArgument;
use super::{ConsumeArguments, reading};

/// Reads the partitions without a group, until everything is printed.
pub(super) async fn print_records(
    arguments: &ConsumeArguments,
    config: ConsumerConfig,
    client: &NetworkClient,
    printer: &mut Printer,
) -> Result<(), Stop> {
    let isolation_level = config.isolation_level;
    let partitions = reading::partitions(arguments, client).await?;
    let offsets = |spec| reading::offsets(client, &partitions, spec, isolation_level);
    let start = match arguments.offset.or(arguments.from.map(OffsetArgument::Time)) {
        Some(offset) => offset,
        None if arguments.begins_at_first() => OffsetArgument::Beginning,
        None => OffsetArgument::End,
    };
    // The ends are requested before the start offsets, so that no start is after its end.
    let ends = match arguments.exit_at_end || arguments.until.is_some() {
        true => Some(reading::ends(client, &partitions, arguments.until, isolation_level).await?),
        false => None,
    };
    let positions = match start {
        OffsetArgument::Beginning => offsets(OffsetSpec::Earliest).await?,
        OffsetArgument::End => offsets(OffsetSpec::Latest).await?,
        OffsetArgument::At(offset) => {
            // Also finds out whether the partitions exist.
            let known = offsets(OffsetSpec::Earliest).await?;
            known.into_keys().map(|partition| (partition, Offset(offset))).collect()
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
        OffsetArgument::Time(ms) => reading::at_time(client, &partitions, Some(ms)).await?,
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
