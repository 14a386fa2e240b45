//! What the values of a release ask for, as `templates/_plan.tpl` of the chart writes it.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;
use std::time::Duration;

use config::{ConfigWarning, KnownKey, NodeConfig, Properties};
use operations::arguments::value;
use record_formats::duration;
use serde::{Deserialize, Serialize};
use terminal::failure::Failure;

use super::stopped;

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Plan {
    /// The beginning of the names of all objects.
    pub(super) name: String,
    /// The labels of the nodes' StatefulSets, pods and claims.
    pub(super) selector: String,
    /// The labels of the nodes that this release had under another name.
    pub(super) renamed_selector: String,
    /// The labels of the services' pods.
    pub(super) services_selector: String,
    /// Whether the values have no setting, topic, user, ACL or bucket.
    pub(super) is_bare: bool,
    /// Whether the release has a server for JMS.
    pub(super) has_amqp: bool,
    /// The address for clients.
    pub(super) bootstrap: String,
    pub(super) fixed: Fixed,
    /// Empty unless the user has chosen one.
    pub(super) cluster_id: String,
    pub(super) pools: Vec<Pool>,
    /// The Secret with the passwords of nodes, administrator and services.
    pub(super) passwords: SecretName,
    /// That of the nodes comes first.
    pub(super) certificates: Vec<Certificate>,
    pub(super) upgrade: Upgrade,
    pub(super) features: BTreeMap<String, i16>,
    /// The ConfigMaps with the topics, users and ACLs.
    pub(super) lists: Vec<String>,
    /// Each of them has it, if it belongs to the same values.
    pub(super) checksum: String,
    #[serde(skip)]
    pub(super) topics: Vec<Topic>,
    #[serde(skip)]
    pub(super) users: Vec<User>,
    #[serde(skip)]
    pub(super) acls: Vec<AclRule>,
}

/// What all nodes have to agree on, so that it cannot change one node at a time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub(super) struct Fixed {
    pub(super) controllers: i32,
    pub(super) secured: bool,
    /// Follows the name of a node's pod in its host name.
    pub(super) domain: String,
}

/// A StatefulSet of nodes. The index of a pod is the id of its node.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Pool {
    pub(super) name: String,
    pub(super) first_id: i32,
    pub(super) replicas: i32,
    /// The `spec` of its claim template.
    pub(super) claim: serde_json::Value,
    /// Its `server.properties`.
    pub(super) settings: String,
}

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct SecretName {
    pub(super) name: String,
    /// Whether the user provides the Secret.
    pub(super) is_given: bool,
}

#[derive(Debug, Deserialize)]
pub(super) struct Certificate {
    pub(super) secret: SecretName,
    pub(super) names: Vec<String>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Upgrade {
    pub(super) patience: String,
    pub(super) accept_outage: bool,
    pub(super) accept_defaults: bool,
    pub(super) accept_store_change: bool,
    pub(super) balance: bool,
    pub(super) throttle: String,
}

#[derive(Debug, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Topic {
    pub(super) name: String,
    pub(super) partitions: Option<usize>,
    pub(super) replication_factor: Option<usize>,
    pub(super) storage: Option<String>,
    #[serde(default)]
    pub(super) config: BTreeMap<String, serde_json::Value>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct User {
    pub(super) name: String,
    pub(super) existing_secret: Option<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct AclRule {
    pub(super) user: String,
    pub(super) operations: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) topic: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) group: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) transactional_id: Option<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) cluster: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) prefix: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) deny: bool,
}

impl Pool {
    pub(super) fn ids(&self) -> Range<i32> {
        self.first_id..self.first_id.saturating_add(self.replicas)
    }

    /// The settings of its first node, with what the pod adds to the file.
    fn check_settings(&self, is_controller: bool) -> Result<(), String> {
        let mut properties = Properties::parse(self.settings.as_bytes()).map_err(|it| it.to_string())?;
        // Only a node can resolve references to its files and variables.
        let referring = properties.iter().filter(|(_, value)| value.contains("${"));
        Vec::from_iter(referring.map(|(key, _)| key.to_owned()))
            .iter()
            .for_each(|key| properties.remove(key));
        properties.set("node.id", self.first_id.to_string());
        let (config, warnings) =
            NodeConfig::from_properties(properties, "pod").map_err(|it| it.to_string())?;
        if config.roles.controller != is_controller {
            return Err("the chart sets process.roles".to_owned());
        }
        // A misspelt key of a node would go unnoticed in its log.
        warnings.iter().try_for_each(|warning| match warning {
            ConfigWarning::Unknown { key, nearest: Some(nearest) } => {
                Err(format!("there is no key {key}; did you mean {nearest}?"))
            }
            _ => Ok(()),
        })
    }
}

impl Plan {
    pub(super) fn read(path: &Path) -> Result<Self, Failure> {
        let text = std::fs::read(path).map_err(|error| stopped(format!("{}: {error}", path.display())))?;
        serde_json::from_slice(&text).map_err(|error| {
            stopped(format!("the chart and the image do not fit each other: {}: {error}", path.display()))
        })
    }

    /// The name of each node's pod, with its id.
    pub(super) fn nodes(&self) -> Vec<(i32, String)> {
        let of_pool = |pool: &Pool| Vec::from_iter(pool.ids().map(|id| (id, format!("{}-{id}", pool.name))));
        self.pools.iter().flat_map(of_pool).collect()
    }

    pub(super) fn has_node(&self, id: i32) -> bool {
        self.pools.iter().any(|pool| pool.ids().contains(&id))
    }

    /// The Secret that applications of a user mount.
    pub(super) fn secret_of(&self, user: &str) -> String {
        format!("{}-user-{}", self.name, user.to_ascii_lowercase().replace('_', "-"))
    }

    /// How long a Job waits for one step.
    pub(super) fn patience(&self) -> Result<Duration, Failure> {
        duration::parse(&self.upgrade.patience).map_err(|error| stopped(format!("upgrade.patience: {error}")))
    }

    /// Refuses what the schema of the values cannot see.
    pub(super) fn check(&self) -> Result<(), String> {
        let nodes = self.nodes();
        for (at, (id, pod)) in nodes.iter().enumerate() {
            if let Some((_, other)) = nodes[..at].iter().find(|(known, _)| known == id) {
                return Err(format!(
                    "{other} and {pod} would have the same id: give the pool another firstId"
                ));
            }
        }
        if !self.cluster_id.is_empty() {
            config::check_cluster_id("clusterId", &self.cluster_id).map_err(|it| it.to_string())?;
        }
        for (at, pool) in self.pools.iter().enumerate().filter(|(_, pool)| pool.replicas > 0) {
            pool.check_settings(at == 0).map_err(|reason| format!("config of {}: {reason}", pool.name))?;
        }
        let secrets = Vec::from_iter(self.users.iter().map(|user| self.secret_of(&user.name)));
        if let Some(secret) = repeated(&secrets) {
            return Err(format!("two entries of users would have the Secret {secret}"));
        }
        if let Some(name) = repeated(&Vec::from_iter(self.topics.iter().map(|topic| topic.name.clone()))) {
            return Err(format!("topic {name} is twice in topics"));
        }
        self.acls.iter().try_for_each(AclRule::check)?;
        let check =
            |topic: &Topic| topic.check(nodes.len()).map_err(|it| format!("topic {}: {it}", topic.name));
        self.topics.iter().try_for_each(check)
    }
}

fn repeated(names: &[String]) -> Option<&String> {
    names.iter().enumerate().find(|(at, name)| names[..*at].contains(name)).map(|(_, name)| name)
}

impl Topic {
    /// Its settings as `KEY=VALUE`.
    fn settings(&self) -> Vec<String> {
        let text =
            |value: &serde_json::Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        self.config.iter().map(|(key, value)| format!("{key}={}", text(value))).collect()
    }

    fn check(&self, nodes: usize) -> Result<(), String> {
        if self.replication_factor > Some(nodes) {
            return Err(format!("replicationFactor is more than the number of nodes, {nodes}"));
        }
        for setting in self.settings() {
            KnownKey::check_of_topics(&value::parse_setting(&setting)?.0)?;
        }
        Ok(())
    }
}

impl AclRule {
    /// An ACL takes its name literally, so a DENY for `salar*` would protect nothing.
    fn check(&self) -> Result<(), String> {
        let mut names = [&self.topic, &self.group, &self.transactional_id].into_iter().flatten();
        match names.find(|name| name.contains('*') && (*name != "*" || self.prefix)) {
            Some(name) => Err(format!(
                "acls: {name} is not a pattern. To match the beginning of a name, set prefix: true and omit the *"
            )),
            None => Ok(()),
        }
    }
}

impl Fixed {
    /// Why a cluster that has these facts cannot get the others.
    pub(super) fn obstacle(&self, wanted: &Self) -> Option<String> {
        let reason = if self.controllers != wanted.controllers {
            format!(
                "the cluster has {0} controllers, and their number cannot change: nodes with different lists of voters could elect two \
                 leaders. Keep nodes.replicaCount={0} and development as they were; pools.brokers.replicaCount adds brokers",
                self.controllers
            )
        } else if self.secured != wanted.secured {
            format!(
                "security.enabled has to stay {}: a restarted node could not reach the others",
                self.secured
            )
        } else if self.domain != wanted.domain {
            format!("the nodes know each other in {}: keep clusterDomain", self.domain)
        } else {
            return None;
        };
        Some(format!(
            "{reason}. To get another cluster, install a second release, and move with milena link. If this one has no records that you \
             need, uninstall it, and delete its PersistentVolumeClaims"
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn plan(first_broker: i32, more: &str) -> Plan {
        let common =
            "controller.listener.names=CONTROLLER\ncontroller.quorum.voters=0@a:9093\nlog.dirs=/data\n";
        let pool = |name: &str, first_id, own: &str| Pool {
            name: name.to_owned(),
            first_id,
            replicas: 1,
            settings: format!("{common}{own}\n{more}"),
            ..Pool::default()
        };
        let both = "process.roles=broker,controller\nlisteners=PLAINTEXT://:9092,CONTROLLER://:9093";
        let pools = vec![pool("a", 0, both), pool("a-brokers", first_broker, "process.roles=broker")];
        Plan { pools, ..Plan::default() }
    }

    #[test]
    fn values_that_would_stop_a_node_are_refused() {
        let with_topics = |json| Plan { topics: serde_json::from_str(json).unwrap(), ..plan(100, "") };
        let with_acls = |json| Plan { acls: serde_json::from_str(json).unwrap(), ..plan(100, "") };
        assert_eq!(plan(100, "log.retention.bytes=1000000000\nnum.partitions=${env:N}").check(), Ok(()));
        for (plan, said) in [
            (plan(0, ""), "a-0 and a-brokers-0 would have the same id"),
            (plan(100, "log.retention.bytes=1e+09"), "log.retention.bytes"),
            (plan(100, "log.retention.byte=1"), "log.retention.bytes"),
            (with_topics(r#"[{"name": "a"}, {"name": "a"}]"#), "topic a is twice"),
            (with_topics(r#"[{"name": "a", "config": {"retension.ms": 1}}]"#), "retention.ms"),
            (with_topics(r#"[{"name": "a", "replicationFactor": 3}]"#), "number of nodes, 2"),
            (with_acls(r#"[{"topic": "*"}, {"topic": "salar*", "deny": true}]"#), "salar* is not a pattern"),
            (with_acls(r#"[{"group": "*", "prefix": true}]"#), "* is not a pattern"),
            (Plan { cluster_id: "a b".to_owned(), ..plan(100, "") }, "clusterId"),
        ] {
            let refused = plan.check().expect_err(said);
            assert!(refused.contains(said), "{refused}");
        }
    }

    #[test]
    fn what_the_nodes_agree_on_stays() {
        let three = Fixed { controllers: 3, secured: true, domain: "a".to_owned() };
        assert_eq!(three.obstacle(&three), None);
        let said = |wanted: Fixed| three.obstacle(&wanted).expect("refused");
        assert!(said(Fixed { controllers: 5, ..three.clone() }).contains("Keep nodes.replicaCount=3"));
        assert!(said(Fixed { secured: false, ..three.clone() }).contains("has to stay true"));
    }
}
