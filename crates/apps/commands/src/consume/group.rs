//! Reading topics as a member of a group.

use std::collections::BTreeMap;

use client::consumer::{Consumer, ConsumerConfig, PartitionRecords};
use client::{ClientError, NetworkClient};
use record_formats::printer::{Printer, Stop};
use record_loops::consume::{has_read_all, poll};
use terminal::failure::Failure;
use terminal::stop_signals::StopSignals;
use types::{Offset, TopicPartition};

use super::{ConsumeArguments, member, reading};

/// Reads the partitions that the group assigns to this member, until everything is printed or a signal comes, and then leaves the
/// group.
pub(super) async fn print_records(
    arguments: &ConsumeArguments,
    config: ConsumerConfig,
    client: &NetworkClient,
    printer: Printer,
) -> Result<(), Stop> {
    let partitions = reading::partitions(arguments, client).await?;
    let ends = match arguments.exit_at_end {
        true => Some(reading::ends(client, &partitions, None, config.isolation_level).await?),
        false => None,
    };
    let consumer = Consumer::new(client, config);
    // This happens before the member joins, so that a signal never ends the process without leaving the group.
    let mut signals = StopSignals::listen().map_err(|error| Failure::runtime("signal", error))?;
    consumer.subscribe(partitions.iter().map(|partition| partition.topic.clone()))?;
    let ended = read(&consumer, ends.as_ref(), &mut signals, printer).await;
    // Commits what was printed and leaves the group, so that the other members do not have to wait for the end of the session.
    member::leave(&mut signals, ended, consumer.close()).await
}

async fn read(
    consumer: &Consumer,
    ends: Option<&BTreeMap<TopicPartition, Offset>>,
    signals: &mut StopSignals,
    mut printer: Printer,
) -> Result<(), Stop> {
    while !printer.is_done() {
        let records = tokio::select! {
            biased;
            () = signals.stop() => return Ok(()),
            records = poll(consumer) => records?,
        };
        if let Some(records) = records {
            let end = ends.and_then(|ends| ends.get(&records.partition)).copied().unwrap_or(Offset(i64::MAX));
            match print(consumer, records, end, signals, printer).await? {
                Some(returned) => printer = returned,
                None => return Ok(()),
            }
        }
        if let Some(ends) = ends
            && has_read_all(consumer, ends).await?
        {
            return Ok(());
        }
    }
    Ok(())
}

/// Prints records, and commits only the offsets of printed ones. `None` after a signal.
async fn print(
    consumer: &Consumer,
    records: PartitionRecords,
    end: Offset,
    signals: &mut StopSignals,
    mut printer: Printer,
) -> Result<Option<Printer>, Stop> {
    let (partition, position, next_position) =
        (records.partition.clone(), records.position, records.next_position);
    let printing = member::print(signals, move || {
        let printed = printer.print(&records, end);
        (printer, printed)
    });
    let (done, is_stopping) = printing.await;
    let (printer, printed) = match done {
        Some((printer, printed)) => (Some(printer), printed),
        // It is not known how many of the records were read, so the group reads them again.
        None => (None, Ok(position)),
    };
    let next = *printed.as_ref().unwrap_or(&position);
    if next < next_position {
        match consumer.seek(&partition, next) {
            // The partition has moved to another member, which reads the records again.
            Err(ClientError::NotAssigned { .. }) => {}
            sought => sought?,
        }
    }
    printed.map(|_| printer.filter(|_| !is_stopping))
}
