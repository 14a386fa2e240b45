//! Fetch, from any replica.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use protocol::Records;
use protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use protocol::messages::fetch_response::PartitionData;
use record::{AnyHeader, Batches};
use types::{NodeId, Offset, PartitionIndex, TopicPartition};

use crate::admin::ask::Target;
use crate::admin::{Admin, Outcomes, outcome, whole};
use crate::error::ClientError;

/// The replica id with which followers answer, too.
const DEBUGGING_CONSUMER: i32 = -2;

/// The last version of Fetch with the names of topics.
const VERSION: i16 = 12;

/// What a replica has from an offset on.
///
/// Example: [`Admin::replica_batches`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplicaBatches {
    /// The high watermark, as this replica knows it.
    pub high_watermark: Offset,
    /// Of each batch: the offset of its last record, and its checksum.
    pub checksums: Vec<(Offset, u32)>,
}

impl Admin {
    /// Returns the checksums of the batches in the replicas on a broker, which need not lead them, from these
    /// offsets on. It reads `max_bytes` of each partition, and waits for the first record for `max_wait` at most.
    ///
    /// ```
    /// use std::time::Duration;
    ///
    /// use milena_client::admin::Admin;
    /// use milena_client::{NodeId, Offset, TopicPartition};
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     # node.client("setup").topic("orders", milena_client::AutoCreate::Allowed).await?;
    ///     let admin = Admin::builder(servers).build()?;
    ///     let from = [(TopicPartition::new("orders", 0), Offset(0))].into();
    ///     for (partition, batches) in admin.replica_batches(NodeId(1), &from, 1 << 20, Duration::ZERO).await? {
    ///         println!("{partition}: {:?}", batches?.checksums);
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If the broker does not answer. For a partition: OFFSET_OUT_OF_RANGE, NOT_LEADER_OR_FOLLOWER if it has
    /// no replica there, `CorruptRecords`, and others.
    #[io::boxed]
    pub async fn replica_batches(
        &self,
        node: NodeId,
        from: &BTreeMap<TopicPartition, Offset>,
        max_bytes: i32,
        max_wait: Duration,
    ) -> Result<Outcomes<TopicPartition, ReplicaBatches>, ClientError> {
        let mut topics: BTreeMap<&str, Vec<FetchPartition>> = BTreeMap::new();
        for (partition, offset) in from {
            topics.entry(&partition.topic).or_default().push(FetchPartition {
                partition: partition.partition.0,
                fetch_offset: offset.0,
                partition_max_bytes: max_bytes,
                ..FetchPartition::default()
            });
        }
        let topic = |(name, partitions): (&str, _)| FetchTopic {
            topic: name.to_owned(),
            partitions,
            ..FetchTopic::default()
        };
        let request = FetchRequest {
            replica_id: DEBUGGING_CONSUMER,
            max_wait_ms: i32::try_from(max_wait.as_millis()).unwrap_or(i32::MAX),
            min_bytes: 1,
            topics: topics.into_iter().map(topic).collect(),
            ..FetchRequest::default()
        };
        let answer = self.ask_once(Target::Node(node), &request, VERSION).await?;
        whole("Fetch", answer.error_code)?;
        let mut outcomes = Outcomes::new();
        for topic in answer.responses {
            for data in topic.partitions {
                let partition =
                    TopicPartition::new(topic.topic.as_str(), PartitionIndex(data.partition_index));
                if let Some(offset) = from.get(&partition) {
                    let batches = batches(&partition.to_string(), *offset, data);
                    outcomes.insert(partition, batches);
                }
            }
        }
        Ok(outcomes)
    }
}

fn batches(subject: &str, from: Offset, data: PartitionData) -> Result<ReplicaBatches, ClientError> {
    outcome(subject, data.error_code, None, "READ")?;
    let bytes = if let Some(Records::Bytes(bytes)) = data.records { bytes } else { Bytes::new() };
    let checksums = Batches::new(bytes).map(|batch| match batch.map(|it| it.header()) {
        Ok(AnyHeader::Batch(header)) => Ok((header.last_offset(), header.crc)),
        Ok(AnyHeader::Legacy(header)) => Ok((header.offset, header.crc)),
        Err(error) => Err(ClientError::CorruptRecords {
            subject: subject.to_owned(),
            offset: from.0,
            reason: error.to_string(),
        }),
    });
    Ok(ReplicaBatches {
        high_watermark: Offset(data.high_watermark),
        checksums: checksums.collect::<Result<_, _>>()?,
    })
}
