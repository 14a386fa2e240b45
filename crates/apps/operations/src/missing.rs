//! Results of a cluster for single items, with a suggestion if a name does not exist.

use std::fmt::Display;
use std::sync::Arc;

use client::admin::{Admin, ClusterDescription, FencedBrokers, Outcomes, TransactionsFilter};
use client::{AutoCreate, ClientError, ErrorSubject, NetworkClient, TopicMetadata};
use terminal::cluster_failure;
use terminal::failure::Failure;
use terminal::output::suggest::{nearest, or_nearest};
use types::{ErrorCode, NodeId};

/// Splits the results into successes and failures.
pub async fn settle<K: Display, T>(admin: &Admin, outcomes: Outcomes<K, T>) -> (Vec<(K, T)>, Vec<Failure>) {
    let (mut done, mut failures) = (Vec::new(), Vec::new());
    for (item, outcome) in outcomes {
        match outcome {
            Ok(outcome) => done.push((item, outcome)),
            Err(error) => failures.push(explain(admin, &error).await),
        }
    }
    (done, failures)
}

/// The successes; failures are added to the existing ones.
pub async fn done<K: Display, T>(
    admin: &Admin,
    outcomes: Outcomes<K, T>,
    failures: &mut Vec<Failure>,
) -> Vec<(K, T)> {
    let (done, refused) = settle(admin, outcomes).await;
    failures.extend(refused);
    done
}

/// The description of an existing topic.
pub async fn expect_topic(client: &NetworkClient, name: &str) -> Result<Arc<TopicMetadata>, Failure> {
    // One of them is enough to see the topic.
    let topic = client.topic(name, AutoCreate::Forbidden).await;
    let topic = topic.map_err(|error| error.with_missing_operation("READ, WRITE or DESCRIBE"));
    answered(&Admin::new(client.clone()), topic).await
}

/// Whether the topic exists that this user wants to write to.
pub async fn exists_for_writer(client: &NetworkClient, name: &str) -> Result<bool, Failure> {
    let Err(error) = client.topic(name, AutoCreate::Forbidden).await else { return Ok(true) };
    match error.code() {
        Some(ErrorCode::UnknownTopicOrPartition) => Ok(false),
        // Brokers do not tell a user without any right on a topic whether the topic exists.
        Some(ErrorCode::TopicAuthorizationFailed) => {
            Err(Failure::from(error.with_missing_operation("WRITE"))
                .with("if the topic does not exist yet, the CREATE permission is needed, too"))
        }
        _ => Err(error.into()),
    }
}

/// Lets the brokers create a topic that [`exists_for_writer`] has not found.
pub async fn create_by_use(client: &NetworkClient, name: &str) -> Result<Arc<TopicMetadata>, Failure> {
    let created = client.topic(name, AutoCreate::Allowed).await;
    created.map_err(|error| error.with_missing_operation("CREATE").into())
}

/// The result for a single item.
pub async fn answered<T>(admin: &Admin, answer: Result<T, ClientError>) -> Result<T, Failure> {
    match answer {
        Ok(answer) => Ok(answer),
        Err(error) => Err(explain(admin, &error).await),
    }
}

/// Fails if the cluster does not have this broker. Otherwise a request to it would have to time out.
pub async fn expect_broker(admin: &Admin, node: NodeId) -> Result<(), Failure> {
    match admin.describe_cluster(FencedBrokers::Included).await {
        Ok(cluster) if !cluster.nodes.iter().any(|known| known.id == node) => Err(broker(node, &cluster)),
        // Brokers before KIP-700 cannot list fenced brokers.
        Ok(_) | Err(ClientError::UnsupportedApi { .. }) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

/// The error for a broker that does not exist.
pub fn broker(node: NodeId, cluster: &ClusterDescription) -> Failure {
    let known: Vec<String> = cluster.nodes.iter().map(|known| known.id.to_string()).collect();
    Failure::not_found("node", format!("there is no broker {node}; there are {}", known.join(", ")))
}

/// The error for one item.
async fn explain(admin: &Admin, error: &ClientError) -> Failure {
    let ClientError::Topic { subject, code, .. } = error else { return cluster_failure::failure(error) };
    match (code, ErrorSubject::of(subject)) {
        (ErrorCode::UnknownTopicOrPartition, ErrorSubject::Topic(name)) => topic(admin, name).await,
        (ErrorCode::UnknownTopicOrPartition, _) => topic(admin, subject).await,
        (ErrorCode::GroupIdNotFound, ErrorSubject::Group(id) | ErrorSubject::Other(id)) => {
            group(admin, id).await
        }
        (ErrorCode::TransactionalIdNotFound, ErrorSubject::TransactionalId(id) | ErrorSubject::Other(id)) => {
            transaction(admin, id).await
        }
        _ => cluster_failure::failure(error),
    }
}

/// The error for a topic that does not exist.
pub async fn topic(admin: &Admin, name: &str) -> Failure {
    // Without a list of topics, the error has no suggestion.
    let known = admin.list_topics().await.unwrap_or_default();
    let nearest = another(name, known.iter().map(|topic| topic.name.as_str()));
    Failure::not_found(
        ErrorCode::UnknownTopicOrPartition.name(),
        format!("the topic {name} does not exist{}", or_nearest(nearest)),
    )
}

/// The error for a group that does not exist.
pub async fn group(admin: &Admin, name: &str) -> Failure {
    let known = admin.list_groups().await.unwrap_or_default();
    let nearest = another(name, known.iter().map(|group| group.group.as_str()));
    Failure::not_found(
        ErrorCode::GroupIdNotFound.name(),
        format!("the group {name} does not exist{}", or_nearest(nearest)),
    )
}

/// The error for a transactional id that does not exist.
async fn transaction(admin: &Admin, name: &str) -> Failure {
    let known = admin.list_transactions(&TransactionsFilter::default()).await.unwrap_or_default();
    let nearest = another(name, known.iter().map(|it| it.transactional_id.as_str()));
    Failure::not_found(
        ErrorCode::TransactionalIdNotFound.name(),
        format!("the transactional id {name} does not exist{}", or_nearest(nearest)),
    )
}

/// The most similar name except `name` itself, which may exist now.
fn another<'a>(name: &str, known: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    nearest(name, known.filter(|known| *known != name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_not_suggested_for_itself() {
        assert_eq!(another("readers", ["readers"].into_iter()), None);
        assert_eq!(another("reader", ["readers"].into_iter()), Some("readers"));
    }
}
