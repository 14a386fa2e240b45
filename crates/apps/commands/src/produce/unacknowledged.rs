//! The error of `milena produce` if the cluster acknowledges nothing, with the reason if it is `min.insync.replicas`.

use std::collections::BTreeMap;
use std::time::Duration;

use client::NetworkClient;
use client::admin::Admin;
use client::producer::Acks;
use operations::connect::with_short_timeouts;
use operations::replicas::{MIN_IN_SYNC, TopicReplicas, Trouble};
use terminal::failure::{Failure, FailureClass};
use terminal::output::words;
use tokio::time::timeout;

use super::ProduceArguments;

/// How long the cluster may take to tell its state, and never longer than it had for the first record.
const DIAGNOSIS_TIMEOUT_MAX: Duration = Duration::from_secs(5);

/// The error if no record is acknowledged within `--timeout`.
pub(super) async fn failure(
    arguments: &ProduceArguments,
    topic: &str,
    acks: Acks,
    client: NetworkClient,
) -> Failure {
    let ack_timeout = arguments.cluster.timeout;
    let replicas = async {
        // The minimum only counts for acks=all.
        if acks == Acks::All {
            replicas(&with_short_timeouts(&Admin::new(client)), topic).await
        } else {
            None
        }
    };
    let replicas = timeout(ack_timeout.min(DIAGNOSIS_TIMEOUT_MAX), replicas).await.ok().flatten();
    let reason = replicas.and_then(|replicas| too_few_in_sync(&replicas, arguments.partition));
    let reason = reason.unwrap_or_else(|| {
        format!(
            "; milena topic describe {topic} and milena why partition {topic}-{} may show the reason",
            arguments.partition.unwrap_or(0)
        )
    });
    let words = format!("no record was acknowledged within {ack_timeout:?}{reason}");
    Failure::new(FailureClass::Unanswered, "unanswered", words)
}

/// The replicas of the topic; `None` if the cluster does not tell them, or not their minimum.
async fn replicas(admin: &Admin, topic: &str) -> Option<TopicReplicas> {
    let names = [topic.to_owned()];
    let minimum = admin.topic_config_values(&names, MIN_IN_SYNC).await.ok()?.get(topic)?.parse().ok()?;
    let described = admin.describe_topics(&names).await.ok()?.remove(topic)?.ok()?;
    Some(TopicReplicas::new(described, minimum, &BTreeMap::new()))
}

/// Names the first partition that refuses producers because of `min.insync.replicas`, among those that the records may go to.
fn too_few_in_sync(replicas: &TopicReplicas, partition: Option<i32>) -> Option<String> {
    let mut partitions = replicas.topic.partitions.iter();
    let refusing = partitions.find(|it| {
        partition.is_none_or(|partition| it.index.0 == partition)
            && replicas.trouble(it) == Some(Trouble::UnderMinInSync)
    })?;
    let name = format!("{}-{}", replicas.topic.name, refusing.index);
    Some(format!(
        ": {name} has {} in sync, and {MIN_IN_SYNC} is {}; milena why partition {name} shows what helps",
        words::counted(refusing.in_sync_replicas.len(), "replica"),
        replicas.min_in_sync
    ))
}

#[cfg(test)]
mod tests {
    use operations::replicas::fixture;

    use super::*;

    #[test]
    fn the_setting_is_named_with_its_value_if_it_refuses_the_records() {
        let replicas = fixture::topic(2, &[(Some(1), &[1, 2], &[1, 2]), (Some(1), &[1, 2], &[1])]);
        let told = too_few_in_sync(&replicas, None).expect("t-1 refuses records");
        assert!(told.starts_with(": t-1 has 1 replica in sync, and min.insync.replicas is 2;"), "{told}");
        assert_eq!(too_few_in_sync(&replicas, Some(1)), Some(told));
        assert_eq!(too_few_in_sync(&replicas, Some(0)), None);
    }
}
