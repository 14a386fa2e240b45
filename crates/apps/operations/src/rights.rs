//! Checks the rights of this user for a dry run, with the authorized operations that brokers report (KIP-430).
//!
//! Rights that cannot be read cause no refusal: the request itself decides then.

use std::collections::BTreeMap;

use client::ClientError;
use client::admin::Admin;
use terminal::failure::Failure;
use types::ErrorCode;

use crate::arguments::AskArguments;
use crate::caller::Caller;
use crate::connect::with_short_timeouts;

/// The ACL operation that a request needs.
#[derive(Clone, Copy)]
pub struct Right {
    name: &'static str,
    /// Bit `n` is set if the operation with Kafka's code `n` is sufficient.
    bits: u32,
}

/// Consuming from a topic, or as a group.
pub const READ: Right = Right { name: "READ", bits: 1 << 3 };
/// Producing to a topic, or in a transaction.
pub const WRITE: Right = Right { name: "WRITE", bits: 1 << 4 };
/// Deleting a resource or its records.
pub const DELETE: Right = Right { name: "DELETE", bits: 1 << 6 };
/// Changing a resource.
pub const ALTER: Right = Right { name: "ALTER", bits: 1 << 7 };
/// Seeing a resource.
pub const DESCRIBE: Right = Right { name: "DESCRIBE", bits: 1 << 8 };
/// Either operation on the cluster; an error names `ALTER`.
pub const ALTER_OR_CLUSTER_ACTION: Right = Right { bits: ALTER.bits | 1 << 9, ..ALTER };
/// Changing the settings of a resource.
pub const ALTER_CONFIGS: Right = Right { name: "ALTER_CONFIGS", bits: 1 << 11 };

impl Right {
    fn check(self, allowed: Option<u32>, subject: String, code: ErrorCode) -> Result<(), ClientError> {
        if allowed.is_none_or(|allowed| allowed & self.bits != 0) {
            return Ok(());
        }
        Err(ClientError::topic(subject, code, None).with_missing_operation(self.name))
    }
}

/// The topics on which this user lacks the right, each with its error.
#[io::boxed]
pub async fn denied_topics(admin: &Admin, names: &[String], right: Right) -> Vec<(String, ClientError)> {
    let topics = admin.authorized_topic_operations(names).await.unwrap_or_default().into_iter();
    let denied = topics.filter_map(|(name, allowed)| {
        let checked =
            right.check(Some(allowed), format!("topic {name}"), ErrorCode::TopicAuthorizationFailed);
        Some((name, checked.err()?))
    });
    denied.collect()
}

/// Fails if this user lacks the right on one of these topics.
pub async fn on_topics(admin: &Admin, names: &[String], right: Right) -> Result<(), ClientError> {
    denied_topics(admin, names, right).await.into_iter().next().map_or(Ok(()), |(_, error)| Err(error))
}

/// Fails if this user lacks the right on a topic of this name, which need not exist.
pub async fn on_name(admin: &Admin, name: &str, right: Right) -> Result<(), ClientError> {
    let allowed = admin.authorized_operations_on_names(&[name.to_owned()]).await.unwrap_or_default();
    right.check(allowed.get(name).copied(), format!("topic {name}"), ErrorCode::TopicAuthorizationFailed)
}

/// Fails if this user lacks the right on the group.
#[io::boxed]
pub async fn on_group(admin: &Admin, group: &str, right: Right) -> Result<(), ClientError> {
    let allowed = admin.authorized_group_operations(group).await.unwrap_or_default();
    right.check(allowed, format!("group {group}"), ErrorCode::GroupAuthorizationFailed)
}

/// Fails if this user lacks the right on the cluster.
#[io::boxed]
pub async fn on_cluster(admin: &Admin, right: Right) -> Result<(), ClientError> {
    let mut allowed = admin.authorized_cluster_operations().await.unwrap_or_default();
    // Brokers report no rights at all to a user without DESCRIBE on the cluster.
    if allowed == Some(0) && !is_alter_denied(admin).await {
        allowed = None;
    }
    right.check(allowed, "the change would be rejected".to_owned(), ErrorCode::ClusterAuthorizationFailed)
}

/// Fails unless the brokers confirm the right on the cluster. This is for a `subject` that no broker guards afterwards.
pub async fn proven_on_cluster(admin: &Admin, right: Right, subject: &str) -> Result<(), ClientError> {
    let allowed = admin.authorized_cluster_operations().await?.unwrap_or(0);
    right.check(Some(allowed), subject.to_owned(), ErrorCode::ClusterAuthorizationFailed)
}

/// Fails unless the brokers confirm the right on the topic of this name, which need not exist.
pub async fn proven_on_name(admin: &Admin, name: &str, right: Right) -> Result<(), ClientError> {
    let allowed = admin.authorized_operations_on_names(&[name.to_owned()]).await?.remove(name).unwrap_or(0);
    right.check(Some(allowed), format!("topic {name}"), ErrorCode::TopicAuthorizationFailed)
}

/// Asks the controller to move no partition, which needs ALTER on the cluster.
async fn is_alter_denied(admin: &Admin) -> bool {
    let answer = admin.alter_reassignments(&BTreeMap::new()).await;
    answer.is_err_and(|error| error.code() == Some(ErrorCode::ClusterAuthorizationFailed))
}

/// Checks ALTER on the cluster for a dry run that also works without a cluster.
pub fn alter_if_reachable(caller: &Caller<'_>, ask: &AskArguments) -> Result<(), Failure> {
    match caller.ask(ask, async |admin| Ok(on_cluster(&with_short_timeouts(admin), ALTER).await?)) {
        Err(failure) if failure.is_denied() => Err(failure),
        _ => Ok(()),
    }
}
