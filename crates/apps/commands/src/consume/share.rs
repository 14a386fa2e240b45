//! Reading topics as a member of a share group. A record is accepted only after it is written to the output.

use std::time::Duration;

use client::admin::{Admin, ConfigResource, ResourceType};
use client::consumer::IsolationLevel;
use client::settings::ClientKind;
use client::share_consumer::{AcknowledgeType, ShareConsumer, ShareConsumerConfig};
use client::{ClientError, NetworkClient};
use operations::{connect, refusals};
use record_formats::printer::{Printer, Stop};
use terminal::failure::Failure;
use terminal::stop_signals::StopSignals;
use tokio::time::timeout;
use types::ErrorCode;

use super::reading::Offsets;
use super::{ConsumeArguments, member, reading};

/// The options that choose records, or another kind of group. In a share group, the group's settings choose for all members.
pub(super) const CONFLICTS: [&str; 12] = [
    "group",
    "group_protocol",
    "offset",
    "from_beginning",
    "from",
    "until",
    "key",
    "pattern",
    "condition",
    "partitions",
    "read_committed",
    "isolation_level",
];

/// The default of `max.poll.records`.
const POLL_RECORDS_MAX: u64 = 500;

/// How often `--exit-at-end` asks for the group's offsets while no records come.
const LOOK_EVERY: Duration = Duration::from_millis(100);

/// Prints records until there are enough or a signal comes. Then releases the records that are not printed, and leaves the group.
pub(super) async fn print_records(
    arguments: &ConsumeArguments,
    group: &str,
    printer: Printer,
) -> Result<(), Stop> {
    let (client, config) = configure(arguments, group)?;
    let (partitions, admin) = (reading::partitions(arguments, &client).await?, Admin::new(client.clone()));
    let ends = match arguments.exit_at_end {
        true => Some(reading::ends(&client, &partitions, None, isolation_level(&admin, group).await).await?),
        false => None,
    };
    let mut signals = StopSignals::listen().map_err(|error| Failure::runtime("signal", error))?;
    let mut consumer = ShareConsumer::new(&client, config);
    consumer.subscribe(partitions.into_iter().map(|partition| partition.topic));
    let ended = work(&mut consumer, &admin, ends.as_ref(), &mut signals, printer).await;
    member::leave(&mut signals, ended, consumer.close()).await
}

fn configure(
    arguments: &ConsumeArguments,
    group: &str,
) -> Result<(NetworkClient, ShareConsumerConfig), Failure> {
    // A record that is fetched and not printed loses one of its deliveries. So the member asks one broker at a time, for a limited number
    // of records, and does not wait long at a broker that has none.
    let records_max = arguments.count.unwrap_or(u64::MAX).clamp(1, POLL_RECORDS_MAX).to_string();
    let mut settings = vec![
        ("share.acquire.mode", "record_limit"),
        ("max.poll.records", &records_max),
        ("fetch.max.wait.ms", "50"),
    ];
    settings.extend(arguments.settings.iter().map(|(key, value)| (key.as_str(), value.as_str())));
    settings.extend([("group.id", group), ("share.acknowledgement.mode", "explicit")]);
    connect::client_with(&arguments.cluster, ClientKind::Consumer, "milena-consume", &settings, |settings| {
        ShareConsumerConfig::from_settings(settings.iter().copied())
    })
}

async fn work(
    consumer: &mut ShareConsumer,
    admin: &Admin,
    ends: Option<&Offsets>,
    signals: &mut StopSignals,
    mut printer: Printer,
) -> Result<(), Stop> {
    while !printer.is_done() {
        let next = async {
            // The consumer logs the acknowledgements that fail. Their records are delivered again.
            consumer.commit().await;
            let Some(ends) = ends else { return consumer.poll().await.map(Some) };
            while !has_finished(admin, &consumer.config().group_id, ends).await? {
                if let Ok(polled) = timeout(LOOK_EVERY, consumer.poll()).await {
                    return polled.map(Some);
                }
            }
            Ok(None)
        };
        let records = tokio::select! {
            biased;
            () = signals.stop() => None,
            records = next => records.map_err(explained)?,
        };
        let Some(mut records) = records else { break };
        let printing = member::print(signals, move || {
            let ended = printer.print_locked(&mut records);
            (printer, records, ended)
        });
        let (done, is_stopping) = printing.await;
        let Some((returned, printed, ended)) = done else { break };
        printed.iter().try_for_each(|record| consumer.acknowledge(record, AcknowledgeType::Accept))?;
        if is_stopping || ended.is_err() {
            return ended;
        }
        printer = returned;
    }
    Ok(())
}

/// A heartbeat creates a missing group, so GROUP_ID_NOT_FOUND means that the name is taken.
fn explained(mut error: ClientError) -> ClientError {
    if let ClientError::Topic { code: ErrorCode::GroupIdNotFound, message, .. } = &mut error {
        *message = Some("it is not a share group; --group reads as a member of a consumer group".to_owned());
    }
    error
}

/// The group's `share.isolation.level`; the default if its settings cannot be read.
async fn isolation_level(admin: &Admin, group: &str) -> IsolationLevel {
    let settings = refusals::settings(admin, ConfigResource::new(ResourceType::Group, group)).await;
    match refusals::value(&settings.unwrap_or_default(), "share.isolation.level") {
        Some("read_uncommitted") => IsolationLevel::ReadUncommitted,
        _ => IsolationLevel::ReadCommitted,
    }
}

/// Whether the group has no open record before `ends`, at this member or at another.
async fn has_finished(admin: &Admin, group: &str, ends: &Offsets) -> Result<bool, ClientError> {
    let offsets = match admin.list_share_group_offsets(group).await {
        Err(error) if error.code() == Some(ErrorCode::GroupIdNotFound) => return Ok(false),
        offsets => offsets?,
    };
    Ok(ends.iter().all(|(partition, end)| {
        matches!(offsets.get(partition), Some(Ok(it)) if it.lag == Some(0) || it.start_offset >= Some(*end))
    }))
}
