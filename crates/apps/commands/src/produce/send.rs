//! Sends the records, and waits for their acknowledgements.

use std::time::Duration;

use client::NetworkClient;
use client::admin::Admin;
use client::producer::{Delivery, Producer, ProducerConfig};
use client::settings::ClientKind;
use operations::{connect, missing};
use record_formats::input::{self, Form, Input};
use record_formats::sending::Sent;
use terminal::failure::{Failure, FailureClass};
use terminal::log_output;
use terminal::output::words;
use tokio::sync::oneshot;
use tokio::time::timeout;

use super::ProduceArguments;
use super::expiry::Expiry;
use super::records::Records;
use super::{schemas, tombstones, unacknowledged};

/// Large batches, because throughput matters more than latency here. An uncompressed batch still fits into the default
/// `max.message.bytes` of a topic.
const DEFAULTS: [(&str, &str); 2] = [("batch.size", "1000000"), ("linger.ms", "20")];

/// Sends every record, and reports their number when all are acknowledged.
///
/// # Errors
/// The first error, with the number of acknowledged records.
pub(super) async fn send(
    arguments: &ProduceArguments,
    topic: &str,
    form: Form,
    input: Input,
) -> Result<(), Failure> {
    let (client, config) = producer(arguments)?;
    let exists = missing::exists_for_writer(&client, topic).await?;
    let size = input.size;
    let mut records = Records::read(arguments, form, input, config.max_request_size)?;
    records.encoders = schemas::encoders(arguments, &records).await?;
    let mut expiry = Expiry::new(Admin::new(client.clone()), arguments.defaults());
    if !exists {
        let checked = async {
            records.check().await?;
            expiry.check_before_creation(&records).await
        };
        checked
            .await
            .map_err(|it| it.with(format_args!("nothing was sent, and the topic {topic} was not created")))?;
        // The creation is reported, because the name of the topic may be a mistake.
        let partitions =
            words::counted(missing::create_by_use(&client, topic).await?.partitions.len(), "partition");
        log_output::print(format_args!("the topic {topic} did not exist, and was created with {partitions}"));
    }
    tombstones::warn(arguments, &Admin::new(client.clone()), topic).await;
    records.bar = input::progress(size);
    let acks = config.acks;
    let producer = Producer::new(client.clone(), config, io::Clock::System, connection::entropy()?);
    let (first, has_first) = oneshot::channel();
    let mut sent = Sent::new(first);
    let ack_timeout = arguments.cluster.timeout;
    tokio::select! {
        biased;
        ended = send_all(arguments, topic, &producer, records, expiry, &mut sent) => ended?,
        () = nothing_acknowledged(has_first, ack_timeout) => {
            return Err(unacknowledged::failure(arguments, topic, acks, client).await);
        }
    }
    producer.close().await;
    log_output::print(format_args!("{} sent to {topic}", words::counted(sent.acknowledged, "record")));
    Ok(())
}

pub(super) fn producer(arguments: &ProduceArguments) -> Result<(NetworkClient, ProducerConfig), Failure> {
    let mut settings = DEFAULTS.to_vec();
    settings.extend([
        ("acks", arguments.delivery.acks.name()),
        ("compression.type", arguments.delivery.compression.name()),
    ]);
    settings.extend(arguments.settings.iter().map(|(key, value)| (key.as_str(), value.as_str())));
    connect::client_with(&arguments.cluster, ClientKind::Producer, "milena-produce", &settings, |settings| {
        ProducerConfig::from_settings(settings.iter().copied())
    })
}

/// Returns if the first record is not acknowledged in time. After that, only the producer's own timeouts apply, because a broker
/// may restart.
async fn nothing_acknowledged(has_first: oneshot::Receiver<Delivery>, ack_timeout: Duration) {
    if let Ok(first) = has_first.await
        && timeout(ack_timeout, first.wait_for_batch()).await.is_err()
    {
        return;
    }
    std::future::pending().await
}

async fn send_all(
    arguments: &ProduceArguments,
    topic: &str,
    producer: &Producer,
    mut records: Records<'_>,
    mut expiry: Expiry<'_>,
    sent: &mut Sent,
) -> Result<(), Failure> {
    let read = send_read(arguments, producer, &mut records, &mut expiry, sent).await;
    drop(records);
    // Records before an error are sent: after a correction, the input can continue at the error.
    producer.flush().await;
    sent.settle_all().await;
    match read.and(sent.failure.take().map_or(Ok(()), Err)) {
        Err(failure) if sent.acknowledged > 0 => {
            let count = words::counted(sent.acknowledged, "record");
            let were = if sent.acknowledged == 1 { "was" } else { "were" };
            Err(failure.with(format_args!("{count} {were} acknowledged in topic {topic}")))
        }
        Err(failure) if failure.class() == FailureClass::Usage => {
            Err(failure.with(format_args!("no record was acknowledged in topic {topic}")))
        }
        ended => ended,
    }
}

/// Sends records until the end of the input, or until one is refused.
async fn send_read(
    arguments: &ProduceArguments,
    producer: &Producer,
    records: &mut Records<'_>,
    expiry: &mut Expiry<'_>,
    sent: &mut Sent,
) -> Result<(), Failure> {
    let defaults = arguments.defaults();
    while sent.failure.is_none()
        && let Some(chunk) = records.next_chunk().await?
    {
        records.warn_of_format(&chunk);
        expiry.check(&chunk, records).await?;
        sent.send_chunk(producer, &defaults, &chunk, &records.form).await?;
    }
    Ok(())
}
