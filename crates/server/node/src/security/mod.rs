//! What protects the connections of a node, from its settings: TLS, authentication and access rules.
//!
//! | file | what it makes |
//! |---|---|
//! | `tls` | the certificates of listeners, and of connections to other nodes |
//! | `sasl` | what listeners accept |
//! | `scram_users` | the users and delegation tokens in the metadata |
//! | `peer_links` | how other nodes are reached |
//! | `auditing` | the audit trail |
//! | `renewal` | certificates that change while the node runs |

mod auditing;
mod peer_links;
mod renewal;
mod sasl;
mod scram_users;
mod tls;

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use audit_trail::Trail;
use config::{Listener, NodeConfig};
use handlers::{AclPolicy, Authorizer, SaslListeners};
use io::Blocking;
use metadata::MetadataImage;
use net::server::{Connections, Server};
use net::tls::ServerTls;
use security::acl::{IfNoAcl, parse_super_users};
use tokio::sync::watch;
use types::Offset;

use self::scram_users::ScramUsers;
use crate::{Environment, NodeError};

pub(crate) use self::auditing::StartingTrail;
pub(crate) use self::peer_links::PeerLink;

/// A setting that protects something, and cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{key}: {reason}")]
pub struct SecurityError {
    key: String,
    reason: String,
}

/// Checks that a node could protect its listeners and reach others with these settings. Reads the files that they name.
///
/// # Errors
/// For the first setting that cannot be used.
pub fn check_security(config: &NodeConfig) -> Result<(), NodeError> {
    Security::new(config, &Environment::real()?)?;
    Ok(())
}

/// The security of a node.
#[derive(Clone, Debug)]
pub(crate) struct Security {
    /// Of the listeners that have TLS, by name.
    pub(crate) tls: BTreeMap<String, ServerTls>,
    /// What the listeners with SASL accept.
    pub(crate) sasl: SaslListeners,
    /// How other brokers are reached.
    pub(crate) brokers: PeerLink,
    /// How controllers are reached.
    pub(crate) controllers: PeerLink,
    /// Who may do what at the broker.
    pub(crate) broker_authorizer: Authorizer,
    /// The same at the controller.
    pub(crate) controller_authorizer: Authorizer,
    trail: Trail,
    blocking: Blocking,
    access: Option<Arc<AclPolicy>>,
    scram_users: Arc<ScramUsers>,
    /// Those of clients and of controllers, once the node has servers.
    connections: Arc<OnceLock<[Connections; 2]>>,
    /// The last record of the metadata whose ACLs and users count here.
    applied: watch::Sender<Offset>,
}

impl Security {
    /// Reads the settings, and the files that they name.
    ///
    /// # Errors
    /// For the first setting that cannot be used.
    pub(crate) fn new(config: &NodeConfig, environment: &Environment) -> Result<Self, SecurityError> {
        let config = &with_every_listener(config);
        let scram_users = Arc::new(ScramUsers::new(config.properties.token_secret()));
        let mut tls = BTreeMap::new();
        for listener in config.listeners.iter().filter(|listener| config.protocol(&listener.name).uses_tls())
        {
            tls.insert(listener.name.clone(), tls::of_listener(config, &listener.name, environment)?);
        }
        let controllers = config.controller_listener_names.first();
        let controllers =
            controllers.map(|listener| (listener.as_str(), "sasl.mechanism.controller.protocol"));
        let access = access(config)?;
        let authorizer = match &access {
            None => Authorizer::AllowAll,
            Some(policy) => Authorizer::Policy(policy.clone()),
        };
        Ok(Self {
            tls,
            sasl: sasl::listeners(config, environment, &scram_users)?,
            brokers: PeerLink::new(config, environment, config.roles.broker.then_some(of_brokers(config)))?,
            controllers: PeerLink::new(config, environment, controllers)?,
            blocking: environment.blocking,
            broker_authorizer: authorizer.clone(),
            controller_authorizer: authorizer,
            trail: Trail::default(),
            access,
            scram_users,
            connections: Arc::default(),
            applied: watch::Sender::new(Offset(-1)),
        })
    }

    /// The security of a node in a test.
    #[cfg(test)]
    pub(crate) fn of(config: &NodeConfig) -> Self {
        let environment = Environment::real().expect("the system gives randomness");
        Self::new(config, &environment).expect("the settings are valid")
    }

    /// How brokers are reached. A node that is only a controller starts without the settings for it, and reads them now.
    ///
    /// # Errors
    /// For the first setting that cannot be used.
    pub(crate) fn link_to_brokers(
        &self,
        config: &NodeConfig,
        environment: &Environment,
    ) -> Result<PeerLink, SecurityError> {
        let listener = &config.inter_broker_listener_name;
        if config.roles.broker {
            Ok(self.brokers.clone())
        } else if config.listener_protocols.contains_key(&listener.to_ascii_uppercase()) {
            PeerLink::new(config, environment, Some(of_brokers(config)))
        } else {
            let (key, reason) = ("listener.security.protocol.map".to_owned(), format!("it lacks {listener}"));
            Err(SecurityError { key, reason })
        }
    }

    /// From now on, connections of these servers end when their credentials are revoked.
    pub(crate) fn guard(&self, servers: [&Server; 2]) {
        self.connections.get_or_init(|| servers.map(Server::open_connections));
    }

    /// Takes ACLs and users from the metadata.
    pub(crate) fn apply(&self, image: &MetadataImage) {
        if self.scram_users.apply(image) {
            for connections in self.connections.get().into_iter().flatten() {
                connections.revoke(&|connection| self.sasl.is_revoked(connection));
            }
        }
        if let Some(policy) = &self.access {
            policy.apply(image);
        }
        self.applied.send_replace(image.provenance.offset);
    }

    /// Up to where ACLs and users are taken from the metadata.
    pub(crate) fn applied(&self) -> watch::Receiver<Offset> {
        self.applied.subscribe()
    }

    /// Does so each time the metadata changes. Ends with its publisher.
    pub(crate) async fn follow(self, images: watch::Receiver<Arc<MetadataImage>>) {
        // The first client need not wait for the keys that sign tokens, and the log soon says if they cannot be fetched.
        tokio::join!(self.sasl.renew_signing_keys(), self.follow_metadata(images));
    }

    async fn follow_metadata(&self, mut images: watch::Receiver<Arc<MetadataImage>>) {
        let mut unaudited = None;
        loop {
            let image = images.borrow_and_update().clone();
            self.apply(&image);
            auditing::tell_unaudited(&self.trail, &image, &mut unaudited);
            if images.changed().await.is_err() {
                return;
            }
        }
    }
}

/// The listener of brokers for other nodes, and the key with its mechanism of SASL.
fn of_brokers(config: &NodeConfig) -> (&str, &'static str) {
    (&config.inter_broker_listener_name, "sasl.mechanism.inter.broker.protocol")
}

/// A controller has a listener even if `listeners` names none for it: it needs the protection of its protocol like the others.
fn with_every_listener(config: &NodeConfig) -> NodeConfig {
    let mut config = config.clone();
    let is_named = |name: &String| config.listeners.iter().any(|listener| listener.name == *name);
    let unnamed = config
        .controller_listener_names
        .first()
        .filter(|_| config.roles.controller && !config.controller_listener_names.iter().any(is_named));
    if let Some(name) = unnamed.cloned() {
        config.listeners.push(Listener {
            name,
            host: None,
            port: 0,
            max_connections: i32::MAX,
            max_connection_creation_rate: i32::MAX,
        });
    }
    config
}

/// `authorizer.class.name`, and the settings of Kafka's own authorizer.
fn access(config: &NodeConfig) -> Result<Option<Arc<AclPolicy>>, SecurityError> {
    const SUPER_USERS: &str = "super.users";
    let get = |key| config.properties.get(key).map_or("", str::trim);
    if get("authorizer.class.name").is_empty() {
        return Ok(None);
    }
    let super_users = parse_super_users(get(SUPER_USERS));
    let super_users = super_users
        .map_err(|error| SecurityError { key: SUPER_USERS.to_owned(), reason: error.to_string() })?;
    for user in super_users.iter().filter(|user| is_several(user.name())) {
        tracing::warn!(%user, "super.users has one user with this name: several users are separated by semicolons");
    }
    for group in super_users.iter().filter(|user| user.is_group()) {
        tracing::warn!(%group, "a group in super.users has no effect: give it ACLs");
    }
    let if_no_acl = match get("allow.everyone.if.no.acl.found").eq_ignore_ascii_case("true") {
        true => IfNoAcl::Allow,
        false => IfNoAcl::Deny,
    };
    Ok(Some(Arc::new(AclPolicy::new(super_users, if_no_acl))))
}

/// Whether a name looks like several principals with commas between them. As in Kafka, they are one: distinguished names have commas.
fn is_several(name: &str) -> bool {
    name.split(',').skip(1).any(|part| part.trim_start().starts_with("User:"))
}

#[test]
fn users_with_commas_between_them_are_noticed() {
    assert!(is_several("ann, User:bob"));
    assert!(!is_several("CN=ann,O=User"));
}
