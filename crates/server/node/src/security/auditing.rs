//! The node's audit trail: its start, and its way to the topic.

use std::sync::Arc;

use audit::{Event, Kind, SettingError, Settings};
use audit_trail::{Setup, Trail, TrailDriver, Writer};
use broker::{AuditTopic, Broker, Peers};
use config::{INTERNAL_TOPICS, NodeConfig};
use handlers::{Audited, Authorizer};
use io::{BoxFuture, Clock};
use metadata::{GROUP_ACLS, MetadataImage};
use net::client::SaslLogin;
use tokio::sync::watch;

use super::{Security, SecurityError};
use crate::Environment;
use crate::broker_options::peers;

/// The trail of a node that starts. Lines for the topic wait until the node can reach it.
pub(crate) struct StartingTrail {
    pub(crate) driver: TrailDriver,
    topic: Option<String>,
    /// Of a node that is only a controller.
    peers: Option<Peers>,
    clock: Clock,
}

impl StartingTrail {
    /// Starts the trail if the settings ask for one, and lets the authorizers of `security` write to it.
    pub(crate) fn new(
        config: &NodeConfig,
        environment: &Environment,
        security: &mut Security,
    ) -> Result<Self, SecurityError> {
        let wrong = |SettingError { key, reason }| SecurityError { key: key.to_owned(), reason };
        let wrong_topic = |reason| wrong(SettingError { key: "milena.audit.topic", reason });
        let settings = Settings::read(&|key| config.properties.get(key).map(str::to_owned)).map_err(wrong)?;
        let topic = settings.topic.clone().filter(|_| !settings.kinds.is_empty());
        if topic.as_deref().is_some_and(|name| {
            INTERNAL_TOPICS.contains(&name) || name == "__cluster_metadata" || name == config.schemas_topic
        }) {
            return Err(wrong_topic("the cluster keeps its own state in this topic".to_owned()));
        }
        let link =
            (topic.is_some() && !config.roles.broker).then(|| security.link_to_brokers(config, environment));
        let link = link.transpose().map_err(|error| {
            let advice = "give it the brokers' inter.broker.listener.name and credentials, or set milena.audit.topic= and milena.audit.file";
            wrong_topic(format!("this controller cannot reach brokers ({error}); {advice}"))
        })?;
        let mut directories = config.log_dirs.clone();
        directories.push(config.metadata_log_dir.clone());
        let setup = Setup {
            node: Some(config.node_id.0),
            data_directories: &directories,
            clock: environment.clock.clone(),
            entropy: &environment.entropy,
            blocking: environment.blocking,
        };
        let driver = TrailDriver::start(&settings, setup).map_err(wrong)?;
        if driver.trail().is_on() {
            let policy = security.access.clone();
            security.trail = driver.trail().clone();
            let own_user = match &security.brokers.login {
                Some(SaslLogin::Plain { user, .. } | SaslLogin::Scram { user, .. }) => Some(user.clone()),
                _ => None,
            };
            let audited = |listener| {
                Authorizer::Audited(Arc::new(Audited::new(
                    policy.clone(),
                    driver.trail().clone(),
                    topic.clone(),
                    listener,
                    own_user.clone(),
                )))
            };
            security.broker_authorizer = audited(Some(config.inter_broker_listener_name.clone()));
            security.controller_authorizer = audited(None);
        }
        let peers = link.map(|link| peers(config, environment, &link));
        Ok(Self { driver, topic, peers, clock: environment.clock.clone() })
    }

    /// Begins to write the topic through this broker.
    pub(crate) fn connect_broker(mut self, broker: &Broker) -> TrailDriver {
        if let Some(name) = self.topic {
            self.driver.connect_topic(Box::new(TopicWriter(AuditTopic::of_broker(name, broker), self.clock)));
        }
        self.driver
    }

    /// Begins to write the topic at the leader that the metadata names.
    pub(crate) fn connect_controller(mut self, images: watch::Receiver<Arc<MetadataImage>>) -> TrailDriver {
        if let Some((name, peers)) = self.topic.zip(self.peers) {
            self.driver.connect_topic(Box::new(TopicWriter(
                AuditTopic::of_controller(name, peers, images),
                self.clock,
            )));
        }
        self.driver
    }
}

/// Names the nodes that cannot have a trail, unless they are those in `told`. The trail is as old as ACLs for groups.
pub(super) fn tell_unaudited(trail: &Trail, image: &MetadataImage, told: &mut Option<String>) {
    let nodes = if trail.is_on() { image.cluster.nodes_without(GROUP_ACLS) } else { None };
    if nodes != *told
        && let Some(nodes) = &nodes
    {
        tracing::warn!(%nodes, "the audit trail omits client requests to these nodes");
        trail.record(Event {
            request: "unaudited".to_owned(),
            detail: nodes.clone(),
            ..Event::new(Kind::Trail, true)
        });
    }
    *told = nodes;
}

struct TopicWriter(AuditTopic, Clock);

impl Writer for TopicWriter {
    fn write<'a>(&'a mut self, lines: &'a [String]) -> BoxFuture<'a, Result<(), String>> {
        Box::pin(self.0.append(lines, self.1.now_ms()))
    }
}
