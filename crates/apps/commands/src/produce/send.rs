//! Sends the records, and waits for their acknowledgements.

use std::time::Duration;

use client::producer::{Delivery, Producer, ProducerConfig};
use client::settings::ClientKind;
use client::{AutoCreate, ClientError, NetworkClient};
use indicatif::ProgressBar;
use record_formats::input::{self, Chunk, Form, Input, InputError};
use record_formats::sending::{RecordDefaults, Sent};
use terminal::failure::Failure;
use terminal::log_output;
use terminal::output::words;
use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;
use types::{ErrorCode, PartitionIndex};

use super::ProduceArguments;
use super::unacknowledged;
use crate::{connect, missing};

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
    let size_max = config.max_request_size;
    expect_or_create(&client, topic).await?;
    let acks = config.acks;
    let producer = Producer::new(client.clone(), config, io::Clock::System, connection::entropy()?);
    let records = Records::read(arguments, form, input, size_max)?;
    let (first, has_first) = oneshot::channel();
    let mut sent = Sent::new(first);
    let ack_timeout = arguments.cluster.timeout;
    tokio::select! {
        biased;
        ended = send_all(arguments, topic, &producer, records, &mut sent) => ended?,
        () = nothing_acknowledged(has_first, ack_timeout) => {
            return Err(unacknowledged::failure(arguments, topic, acks, client).await);
        }
    }
    producer.close().await;
    log_output::print(format_args!("{} sent to {topic}", words::counted(sent.acknowledged, "record")));
    Ok(())
}

/// Tells if the topic did not exist: its name may be a mistake.
async fn expect_or_create(client: &NetworkClient, topic: &str) -> Result<(), Failure> {
    match client.topic(topic, AutoCreate::Forbidden).await {
        Err(ClientError::Topic { code: ErrorCode::UnknownTopicOrPartition, .. }) => {}
        known => return known.map(drop).map_err(|error| error.with_missing_operation("WRITE").into()),
    }
    let created = client.topic(topic, AutoCreate::Allowed).await;
    let created = created.map_err(|error| error.with_missing_operation("WRITE"))?;
    let partitions = words::counted(created.partitions.len(), "partition");
    log_output::print(format_args!("the topic {topic} did not exist, and was created with {partitions}"));
    Ok(())
}

fn producer(arguments: &ProduceArguments) -> Result<(NetworkClient, ProducerConfig), Failure> {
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
    mut records: Records,
    sent: &mut Sent,
) -> Result<(), Failure> {
    let read = send_read(arguments, topic, producer, &mut records, sent).await;
    records.bar.finish_and_clear();
    // Records before an error are sent: after a correction, the input can continue at the error.
    producer.flush().await;
    sent.settle_all().await;
    match read.and(sent.failure.take().map_or(Ok(()), Err)) {
        Err(failure) if sent.acknowledged > 0 => {
            let count = words::counted(sent.acknowledged, "record");
            let were = if sent.acknowledged == 1 { "was" } else { "were" };
            Err(failure.with(format_args!("{count} {were} acknowledged")))
        }
        ended => ended,
    }
}

/// Sends records until the end of the input, or until one is refused.
async fn send_read(
    arguments: &ProduceArguments,
    topic: &str,
    producer: &Producer,
    records: &mut Records,
    sent: &mut Sent,
) -> Result<(), Failure> {
    let defaults = RecordDefaults {
        topic,
        partition: arguments.partition.map(PartitionIndex),
        key: arguments.key.as_deref().map(str::as_bytes),
        headers: &arguments.headers,
        timestamp: arguments.timestamp,
    };
    while sent.failure.is_none()
        && let Some(chunk) = records.next_chunk().await?
    {
        sent.send_chunk(producer, &defaults, &chunk, &records.form).await?;
    }
    Ok(())
}

/// `--dry-run`: checks the topic and the partition, and reads every record.
pub(super) async fn count(
    arguments: &ProduceArguments,
    name: &str,
    form: Form,
    input: Input,
) -> Result<(), Failure> {
    let client = connect::client(&arguments.cluster, "milena-produce")?;
    let topic = missing::expect_topic(&client, name).await?;
    if let Some(partition) = arguments.partition
        && topic.partition(PartitionIndex(partition)).is_none()
    {
        let (topic, partitions) = (name.to_owned(), topic.partitions.len() as i32);
        return Err(ClientError::NoSuchPartition { topic, partition, partitions }.into());
    }
    let mut records = Records::read(arguments, form, input, ProducerConfig::default().max_request_size)?;
    let mut count: u64 = 0;
    while let Some(chunk) = records.next_chunk().await? {
        count += chunk.count(&records.form);
    }
    records.bar.finish_and_clear();
    log_output::print(format_args!("{} would be sent to {name}", words::counted(count, "record")));
    Ok(())
}

/// The records, with a progress bar.
struct Records {
    form: Form,
    chunks: mpsc::Receiver<Result<Chunk, InputError>>,
    bar: ProgressBar,
}

impl Records {
    fn read(
        arguments: &ProduceArguments,
        form: Form,
        input: Input,
        size_max: usize,
    ) -> Result<Self, Failure> {
        let bar = input::progress(input.size);
        let (encoded, skip) = (arguments.input.encoded(), arguments.input.skip);
        let chunks = input::read_in_thread(input, form.clone(), encoded, skip, size_max)
            .map_err(|error| Failure::runtime("threads", format!("cannot start a thread: {error}")))?;
        Ok(Self { form, chunks, bar })
    }

    async fn next_chunk(&mut self) -> Result<Option<Chunk>, Failure> {
        let Some(chunk) = self.chunks.recv().await else { return Ok(None) };
        let chunk = chunk.map_err(|error| Failure::usage("input", error))?;
        self.bar.inc(chunk.size() as u64);
        Ok(Some(chunk))
    }
}

impl Drop for Records {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}
