//! What all modes ask of a cluster: its metadata, offsets, and whether any broker is there.

use std::collections::BTreeMap;
use std::time::Duration;

use client::admin::{Admin, MetadataListing, OffsetSpec};
use client::{AutoCreate, ClientError, NetworkClient};
use tokio::time::{sleep, timeout};
use types::{TopicName, TopicPartition};

use crate::error_texts::{self, ALL_DOWN, TIMED_OUT, TRANSPORT};
use crate::messages::{Outcome, Stop, tell};
use crate::options::Options;

/// The pause between attempts to reach a cluster that is not there yet.
const PAUSE: Duration = Duration::from_millis(100);

/// How often a producer or consumer makes sure that there still is a broker.
const WATCH_EVERY: Duration = Duration::from_secs(2);

/// The metadata of these topics, or of all. It tries for as long as `-m` says; the error is in librdkafka's words.
pub(crate) async fn metadata(
    client: &NetworkClient,
    options: &Options,
    topics: Option<&[TopicName]>,
    auto_create: AutoCreate,
) -> Result<MetadataListing, String> {
    let (admin, mut is_told) = (Admin::new(client.clone()), false);
    let attempts = async {
        loop {
            let error = match admin.list_metadata(topics, auto_create).await {
                Ok(listing) => return Ok(listing),
                Err(error) => error,
            };
            if !std::mem::replace(&mut is_told, true) {
                tracing::warn!(%error, "the cluster does not answer");
            }
            match error {
                _ if error.is_about_connection() => sleep(PAUSE).await,
                // A login or a certificate is refused: another attempt would end in the same way.
                ClientError::Unreachable { .. } => return Err(TRANSPORT.to_owned()),
                _ => return Err(error_texts::of_client(&error)),
            }
        }
    };
    timeout(options.timeout, attempts).await.unwrap_or_else(|_| Err(TRANSPORT.to_owned()))
}

/// The first offset at or after a time in each partition, or −1. The time −1 is the end, and −2 the beginning.
pub(crate) async fn offsets_for_times(
    client: &NetworkClient,
    options: &Options,
    times: &[(TopicPartition, i64)],
) -> Outcome<BTreeMap<TopicPartition, i64>> {
    let mut specs = BTreeMap::new();
    for (partition, time) in times {
        let spec = match *time {
            -1 => OffsetSpec::Latest,
            -2 => OffsetSpec::Earliest,
            ms @ 0.. => OffsetSpec::Timestamp(ms),
            // The others have a meaning only in later versions of the request than librdkafka's.
            _ => return Err(no_offsets(&error_texts::of_code(types::ErrorCode::UnsupportedVersion))),
        };
        specs.insert(partition.clone(), spec);
    }
    let failed = |error| no_offsets(&error_texts::of_client(&error));
    let admin = Admin::new(client.clone());
    let listed =
        timeout(options.timeout, admin.list_offsets(&specs, options.settings.isolation_level())).await;
    let mut offsets = BTreeMap::new();
    for (partition, listed) in listed.map_err(|_| no_offsets(TIMED_OUT))?.map_err(failed)? {
        offsets.insert(partition, listed.map_err(failed)?.offset.map_or(-1, |offset| offset.0));
    }
    Ok(offsets)
}

pub(crate) fn no_offsets(reason: &str) -> Stop {
    Stop::Fatal(format!("offsets_for_times failed: {reason}"))
}

/// The id of the broker that leads a partition; −1 if it is not known.
pub(crate) fn leader(client: &NetworkClient, partition: &TopicPartition) -> i32 {
    let leader =
        client.known_topic(&partition.topic).and_then(|topic| topic.partition(partition.partition)?.leader);
    leader.map_or(-1, |leader| leader.0)
}

/// Notices that no broker can be reached. Milena's clients would try for ever; kcat ends then, unless it has `-E`.
pub(crate) struct Watch<'a> {
    client: &'a NetworkClient,
    options: &'a Options,
    is_down: bool,
}

impl<'a> Watch<'a> {
    pub(crate) fn new(client: &'a NetworkClient, options: &'a Options) -> Self {
        Self { client, options, is_down: false }
    }

    /// Looks once. An outage is reported when it begins.
    pub(crate) async fn look(&mut self) -> Outcome {
        let mut answer = self.client.refresh(&[], AutoCreate::Forbidden).await;
        if let Err(ClientError::Disconnected { .. }) = answer {
            // A broker may close a connection and accept the next.
            answer = self.client.refresh(&[], AutoCreate::Forbidden).await;
        }
        let failure = answer.err().filter(|error| {
            matches!(error, ClientError::Unreachable { .. } | ClientError::Disconnected { .. })
        });
        let was_down = std::mem::replace(&mut self.is_down, failure.is_some());
        let Some(error) = failure.filter(|_| !was_down) else { return Ok(()) };
        tell!(1, "ERROR: {}: {error}", error_texts::of_client(&error));
        let count = self.client.metadata().nodes.len().max(self.client.config().bootstrap_servers.len());
        self.options.tolerate(&format!("{ALL_DOWN}: {count}/{count} brokers are down"))
    }

    /// Looks again and again, until the program has to end.
    pub(crate) async fn outage(&mut self) -> Stop {
        loop {
            sleep(WATCH_EVERY).await;
            if let Err(stop) = self.look().await {
                return stop;
            }
        }
    }
}
