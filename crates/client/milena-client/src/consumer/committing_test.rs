//! Committed offsets at a whole node.

use super::*;
use crate::admin::{Admin, Effect, NewTopic};
use crate::consumer::ConsumerConfig;
use crate::network_client::AutoCreate;

type Outcome = Result<(), Box<dyn std::error::Error>>;

/// Returns when the broker knows the topic.
async fn create(admin: &Admin) -> Outcome {
    let new = NewTopic { name: "t".into(), ..NewTopic::default() };
    let id = admin.create_topics(&[new], Effect::Apply).await?["t"].clone()?.id;
    while admin.client().known_topic("t").is_none_or(|known| known.id != id) {
        admin.client().refresh_topics(&["t".into()], AutoCreate::Forbidden).await?;
    }
    Ok(())
}

#[tokio::test]
async fn an_unassigned_topic_that_was_created_again_starts_anew() -> Outcome {
    let node = embedded::Milena::builder().start()?;
    let (admin, other) =
        (Admin::builder(node.bootstrap()).build()?, Admin::builder(node.bootstrap()).build()?);
    let config = ConsumerConfig { group_id: Some("g".into()), ..ConsumerConfig::default() };
    let (consumer, partitions) = (Consumer::new(admin.client(), config), [TopicPartition::new("t", 0)]);
    create(&admin).await?;
    consumer.commit_sync([(partitions[0].clone(), OffsetAndMetadata::at(types::Offset(5)))].into()).await?;
    assert_eq!(consumer.committed(&partitions).await?.len(), 1);

    other.delete_topics(&["t".into()]).await?;
    create(&other).await?;
    assert_eq!(consumer.committed(&partitions).await?, Offsets::new());

    other.delete_topics(&["t".into()]).await?;
    create(&other).await?;
    consumer.commit_sync([(partitions[0].clone(), OffsetAndMetadata::at(types::Offset(1)))].into()).await?;
    assert_eq!(consumer.committed(&partitions).await?[&partitions[0]].offset, types::Offset(1));
    Ok(())
}
