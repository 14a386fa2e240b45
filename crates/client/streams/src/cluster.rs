//! Questions about topics and offsets.

use std::sync::Arc;
use std::time::Duration;

use client::admin::{Admin, OffsetSpec};
use client::consumer::IsolationLevel;
use client::{AutoCreate, ClientError, TopicMetadata};
use tokio::time::{Instant, sleep};
use types::{ErrorCode, Offset, TopicName, TopicPartition};

use crate::error::Fault;
use crate::rules::bounded::PartitionOffsets;
use crate::rules::patience::Patience;
use crate::rules::positions::Extent;

/// The current metadata of a topic. A cached one could have the id of a deleted topic.
#[io::boxed]
pub(crate) async fn topic(admin: &Admin, name: &TopicName) -> Result<Arc<TopicMetadata>, ClientError> {
    admin.client().refresh(std::slice::from_ref(name), AutoCreate::Forbidden).await?;
    admin.client().topic(name, AutoCreate::Forbidden).await
}

/// All partitions of some topics.
#[io::boxed]
pub(crate) async fn partitions(
    admin: &Admin,
    topics: &[TopicName],
) -> Result<Vec<TopicPartition>, ClientError> {
    let mut all = Vec::new();
    for name in topics {
        all.extend(
            topic(admin, name).await?.partitions.iter().map(|it| TopicPartition::new(name.clone(), it.index)),
        );
    }
    Ok(all)
}

/// The ends of all partitions of some topics.
#[io::boxed]
pub(crate) async fn ends(
    admin: &Admin,
    topics: &[TopicName],
    level: IsolationLevel,
) -> Result<PartitionOffsets, ClientError> {
    let queries = partitions(admin, topics).await?.into_iter().map(|it| (it, OffsetSpec::Latest)).collect();
    let mut ends = PartitionOffsets::new();
    for (partition, listed) in admin.list_offsets(&queries, level).await? {
        ends.insert(partition, listed?.offset.ok_or(NO_OFFSET)?);
    }
    Ok(ends)
}

#[io::boxed]
pub(crate) async fn extent(admin: &Admin, partition: &TopicPartition) -> Result<Extent, ClientError> {
    let topic_id = topic(admin, &partition.topic).await?.id;
    let start = offset(admin, partition, OffsetSpec::Earliest).await?.ok_or(NO_OFFSET)?;
    let end = offset(admin, partition, OffsetSpec::Latest).await?.ok_or(NO_OFFSET)?;
    Ok(Extent { topic_id, start, end })
}

/// One offset of a partition, with `read_uncommitted`; `None` if no record matches.
#[io::boxed]
pub(crate) async fn offset(
    admin: &Admin,
    partition: &TopicPartition,
    spec: OffsetSpec,
) -> Result<Option<Offset>, ClientError> {
    let query = [(partition.clone(), spec)].into_iter().collect();
    let mut listed = admin.list_offsets(&query, IsolationLevel::ReadUncommitted).await?;
    Ok(listed.remove(partition).ok_or(NO_OFFSET)??.offset)
}

/// Repeats a question after transient errors, for at most `limit`.
pub(crate) async fn patiently<T, F>(limit: Duration, ask: impl Fn() -> F) -> Result<T, ClientError>
where
    F: Future<Output = Result<T, ClientError>>,
{
    let mut patience = Patience::default();
    loop {
        match ask().await {
            Err(error) if matches!(error.clone().into(), Fault::Transient(_)) => {
                sleep(patience.failed(Instant::now(), limit).ok_or(error)?).await
            }
            answer => return answer,
        }
    }
}

const NO_OFFSET: ClientError = ClientError::server("ListOffsets", ErrorCode::OffsetNotAvailable);
