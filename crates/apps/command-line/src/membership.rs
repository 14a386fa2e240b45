//! Which nodes belong together. Settings that say it and cannot be followed are refused. A warning would not be enough: each node would
//! begin a cluster of its own, and they would share out the records of one client.

use config::{CLUSTER_ID_VARIABLE, ConfigError, ConfigWarning, NodeConfig};
use io::Disk;
use storage::checkpoint::MetaProperties;
use terminal::settings_error::{Origin, SettingsError, ZOOKEEPER};

use crate::written_settings::{ClusterId, ROLES, WrittenSettings};

const INITIAL_CONTROLLERS: &str = "initial.controllers";

/// The id that the official image gives to a cluster without `CLUSTER_ID`. In Milena's, a node without others has an id of its own.
const CLUSTER_ID_OF_IMAGE: &str = "5L6g3nShT-eMCtK--X86sw";

/// What a node is, and with whom.
const MEMBERSHIP: &[&str] = &[
    "process.roles",
    "node.id",
    "broker.id",
    "controller.quorum.voters",
    "controller.quorum.bootstrap.servers",
];

/// Checks the settings; `warnings` are about all keys that are not Kafka's.
///
/// # Errors
/// For the first one that cannot be followed.
pub(crate) fn check(written: &WrittenSettings, warnings: &[ConfigWarning]) -> Result<(), SettingsError> {
    let refused = |key: &str, source| SettingsError::Config { origin: written.origin(key).cloned(), source };
    let conflict = |key: &'static str, rule: &str| {
        let value = written.properties.get(key).unwrap_or_default().to_owned();
        refused(key, ConfigError::Conflict { key, value, rule: rule.to_owned() })
    };
    if needs_zookeeper(written) {
        let rule =
            "ZooKeeper is not supported, and without it each of its brokers would be a separate cluster";
        return Err(conflict(ZOOKEEPER, rule));
    }
    if written.sets(INITIAL_CONTROLLERS) {
        let rule = "the controllers of a new cluster are named when its directories are formatted";
        return Err(conflict(INITIAL_CONTROLLERS, rule));
    }
    // Others look like the id of a node, such as the variable KAFKA_NODE_IP.
    let is_meant = |key: &str, nearest: &str| {
        let value = written.properties.get(key).unwrap_or_default();
        !nearest.ends_with(".id") || value.trim().parse::<u32>().is_ok()
    };
    let misspelt = warnings.iter().find_map(|warning| match warning {
        ConfigWarning::Unknown { key, nearest: Some(nearest) } => {
            (MEMBERSHIP.contains(nearest) && !written.sets(nearest) && is_meant(key, nearest))
                .then_some((key, *nearest))
        }
        _ => None,
    });
    match misspelt {
        None => Ok(()),
        Some((written_as, key)) => {
            let fix = "correct the unknown key with a similar name";
            Err(refused(written_as, ConfigError::Missing { key, fix }))
        }
    }
}

/// The cluster to which the directories have to belong.
pub(crate) fn cluster_id(written: &WrittenSettings, config: &NodeConfig) -> Option<String> {
    let is_new = || !matches!(MetaProperties::read(&Disk::Real, &config.metadata_log_dir), Ok(Some(_)));
    let has_others = || config.quorum_voters.iter().any(|voter| voter.id != config.node_id);
    match &written.cluster_id {
        // A formatted directory keeps its id, which may differ from the one in another image's variable.
        Some(ClusterId { id, variable }) if *variable == CLUSTER_ID_VARIABLE || is_new() => Some(id.clone()),
        None if config.cluster_id.is_none() && written.is_container && has_others() && is_new() => {
            Some(CLUSTER_ID_OF_IMAGE.to_owned())
        }
        _ => config.cluster_id.clone(),
    }
}

/// Whether the brokers of these settings find each other by ZooKeeper. Like Apache Kafka, a node with `process.roles` ignores it. Modules
/// of Testcontainers start one beside the only node of a container, and name it in a variable.
fn needs_zookeeper(written: &WrittenSettings) -> bool {
    let servers = written.properties.get(ZOOKEEPER).unwrap_or_default().trim();
    let is_here = |server: &str| {
        ["localhost", "127.0.0.1"].contains(&server.split([':', '/']).next().unwrap_or_default())
    };
    let is_variable = matches!(written.origin(ZOOKEEPER), Some(Origin::Variable(_)));
    let is_beside = is_variable && servers.split(',').all(|server| is_here(server.trim()));
    !servers.is_empty() && !written.sets(ROLES) && !is_beside
}
