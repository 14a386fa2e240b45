//! Directories that get no new replicas (KIP-1066).

use std::iter::once;

use client::ClientError;
use client::admin::{Admin, ConfigChange, ConfigOperation, Effect, NewTopic};
use config::CORDONED_LOG_DIRS;
use tokio::time::{Duration, Instant, sleep};
use types::load::BrokerLoad;
use types::{ErrorCode, NodeId};

use super::throttle::{alter, of_broker};

/// The value for all directories of a broker.
pub const ALL: &str = "*";

/// The level of 4.3-IV0.
const METADATA_VERSION_MIN: i16 = 30;

/// Whether the cluster's `metadata.version` has cordons.
pub async fn is_supported(admin: &Admin) -> Result<bool, ClientError> {
    let level =
        admin.describe_features().await?.get("metadata.version").and_then(|feature| feature.finalized);
    Ok(level >= Some(METADATA_VERSION_MIN))
}

/// The cordoned directories of a broker, as a value of the setting.
pub fn of(report: &BrokerLoad) -> Vec<String> {
    let cordoned = report.directories.iter().filter(|directory| directory.is_cordoned);
    let paths: Vec<String> = cordoned.map(|directory| directory.path.clone()).collect();
    if paths.len() == report.directories.len() { vec![ALL.to_owned()] } else { paths }
}

/// Sets the cordoned directories of a broker, and waits until the controller places replicas accordingly.
pub(crate) async fn set(admin: &Admin, node: NodeId, paths: &[String]) -> Result<(), ClientError> {
    let operation =
        if paths.is_empty() { ConfigOperation::Delete } else { ConfigOperation::Set(paths.join(",")) };
    let change = ConfigChange { name: CORDONED_LOG_DIRS.to_owned(), operation };
    alter(admin, &once((of_broker(node), vec![change])).collect()).await?;
    // The broker tells it with a heartbeat.
    let until = Instant::now() + admin.client().config().metadata_timeout;
    while Instant::now() < until && is_assignable(admin, node).await? == Some(paths == [ALL]) {
        sleep(Duration::from_millis(100)).await;
    }
    Ok(())
}

/// Whether the controller would give the broker a replica; `None` if this user may not ask. No topic is created.
async fn is_assignable(admin: &Admin, node: NodeId) -> Result<Option<bool>, ClientError> {
    let topic = NewTopic {
        name: "milena-cordon-check".to_owned(),
        assignments: vec![vec![node]],
        ..NewTopic::default()
    };
    let outcome = admin.create_topics(&[topic], Effect::ValidateOnly).await?.into_values().next();
    Ok(outcome.and_then(|outcome| match outcome {
        Ok(_) => Some(true),
        Err(error) => (error.code() == Some(ErrorCode::InvalidReplicaAssignment)).then_some(false),
    }))
}
