//! The settings of the nodes and of an administrator, with Kafka's keys: Apache Kafka can read them, too.

use std::net::IpAddr;

use config::{HostPort, Properties};
pub(crate) use security::sasl::ADMINISTRATOR;
use security::sasl::NODE;
use terminal::failure::Failure;
use terminal::properties_file;

use super::authority::Identity;

const PLAIN: &str = "org.apache.kafka.common.security.plain.PlainLoginModule";
const SCRAM: &str = "org.apache.kafka.common.security.scram.ScramLoginModule";
/// The listener for clients and brokers.
pub(super) const LISTENER: &str = "SASL_SSL";
pub(crate) const CLIENT_PORT: u16 = 9092;
/// The key of [`Passwords::node_user`] in its file.
const NODE_USER: &str = "node.user";

/// The passwords of the two users that a cluster has from the beginning.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Passwords {
    /// The user as whom the nodes authenticate.
    pub(super) node_user: String,
    pub(super) node: String,
    pub(super) administrator: String,
}

impl Passwords {
    /// Random ones.
    pub(super) fn new() -> Result<Self, Failure> {
        Ok(Self {
            node_user: NODE.to_owned(),
            node: connection::secret()?,
            administrator: connection::secret()?,
        })
    }

    /// Random ones, for a user of the nodes whose name nobody else has: it becomes a super user.
    pub(super) fn rotated() -> Result<Self, Failure> {
        let suffix: String =
            connection::secret()?.chars().filter(char::is_ascii_alphanumeric).take(8).collect();
        Ok(Self { node_user: format!("{NODE}-{suffix}"), ..Self::new()? })
    }

    /// Those in the text of [`Passwords::file`].
    pub(super) fn from_file(properties: &Properties) -> Option<Self> {
        let of = |user: &str| properties.get(user).map(str::to_owned);
        let node_user = of(NODE_USER).unwrap_or_else(|| NODE.to_owned());
        Some(Self { node_user, node: of(NODE)?, administrator: of(ADMINISTRATOR)? })
    }

    /// The file that keeps them for nodes that are added later.
    pub(super) fn file(&self) -> Properties {
        let Self { node_user, node, administrator } = self.clone();
        collect([(NODE_USER, node_user), (NODE, node), (ADMINISTRATOR, administrator)])
    }

    /// The text of that file.
    pub(super) fn text(&self) -> String {
        properties_file::text("Passwords of the users that every node of this cluster knows.", &self.file())
    }

    /// A node treats `user_admin` as [an initial password](security::jaas::has_initial_password), which can be revoked, only if it has a
    /// login module of the user `node`. Once the nodes have another user, this is such a module, for a listener that does not exist.
    pub(super) fn initial_password_marker(&self) -> Properties {
        if self.node_user == NODE {
            return Properties::default();
        }
        let module = plain_module((NODE, &self.node), [(ADMINISTRATOR, self.administrator.as_str())]);
        collect([("listener.name.initial_password.plain.sasl.jaas.config", module)])
    }
}

/// Whether only programs on the same machine reach a node by this name.
pub(super) fn is_loopback(host: &str) -> bool {
    host == "localhost" || host.parse::<IpAddr>().is_ok_and(|address| address.is_loopback())
}

/// The settings of the node at `host`.
pub(super) fn of_node(
    host: &str,
    identity: &Identity,
    authority_certificate: &str,
    passwords: &Passwords,
) -> Properties {
    let address = HostPort { host: host.to_owned(), port: CLIENT_PORT };
    let Passwords { node_user, node, administrator } = passwords;
    let users = plain_module(
        (node_user, node),
        [(node_user.as_str(), node.as_str()), (ADMINISTRATOR, administrator)],
    );
    let own = |rest: &str| rest.to_owned();
    let mut properties = collect([
        (
            "listeners",
            if is_loopback(host) {
                format!("{LISTENER}://{address}")
            } else {
                format!("{LISTENER}://:{CLIENT_PORT}")
            },
        ),
        ("advertised.listeners", format!("{LISTENER}://{address}")),
        ("listener.security.protocol.map", own("SASL_SSL:SASL_SSL,CONTROLLER:SASL_SSL")),
        ("inter.broker.listener.name", own(LISTENER)),
        ("sasl.enabled.mechanisms", own("PLAIN,SCRAM-SHA-256,SCRAM-SHA-512")),
        ("sasl.mechanism.inter.broker.protocol", own("PLAIN")),
        ("sasl.mechanism.controller.protocol", own("PLAIN")),
        ("listener.name.sasl_ssl.plain.sasl.jaas.config", users.clone()),
        ("listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config", format!("{SCRAM} required;")),
        ("listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config", format!("{SCRAM} required;")),
        ("listener.name.controller.sasl.enabled.mechanisms", own("PLAIN")),
        ("listener.name.controller.plain.sasl.jaas.config", users),
        ("authorizer.class.name", own("org.apache.kafka.metadata.authorizer.StandardAuthorizer")),
        ("super.users", format!("User:{node_user};User:{ADMINISTRATOR}")),
        ("ssl.keystore.type", own("PEM")),
        ("ssl.keystore.key", identity.key.clone()),
        ("ssl.keystore.certificate.chain", identity.certificate.clone()),
    ]);
    properties.overlay(trust(authority_certificate));
    properties.overlay(passwords.initial_password_marker());
    properties
}

/// The PLAIN login module of a node: its own user and password, and those that it accepts.
pub(super) fn plain_module<'a>(
    (user, password): (&str, &str),
    accepted: impl IntoIterator<Item = (&'a str, &'a str)>,
) -> String {
    let option = |(user, password): (&str, &str)| match user
        .chars()
        .all(|it| it.is_ascii_alphanumeric() || "-_".contains(it))
    {
        true => format!(" user_{user}=\"{}\"", quoted(password)),
        false => format!(" \"user_{}\"=\"{}\"", quoted(user), quoted(password)),
    };
    let accepted: String = accepted.into_iter().map(option).collect();
    format!("{PLAIN} required username=\"{user}\" password=\"{}\"{accepted};", quoted(password))
}

fn quoted(text: &str) -> String {
    text.replace('\\', "\\\\").replace('"', "\\\"")
}

/// The settings of an administrator's commands.
pub(super) fn of_administrator(authority_certificate: &str, passwords: &Passwords) -> Properties {
    let mut properties = login("PLAIN", ADMINISTRATOR, &passwords.administrator);
    properties.overlay(trust(authority_certificate));
    properties
}

/// The settings with which a client logs in at a listener with `SASL_SSL`.
pub(crate) fn login(mechanism: &str, user: &str, password: &str) -> Properties {
    login_with(mechanism, user, password, "")
}

/// The same with a delegation token.
pub(crate) fn token_login(mechanism: &str, id: &str, hmac: &str) -> Properties {
    login_with(mechanism, id, hmac, " tokenauth=\"true\"")
}

fn login_with(mechanism: &str, user: &str, password: &str, options: &str) -> Properties {
    let module = if mechanism == "PLAIN" { PLAIN } else { SCRAM };
    let (user, password) = (quoted(user), quoted(password));
    collect([
        ("security.protocol", "SASL_SSL".to_owned()),
        ("sasl.mechanism", mechanism.to_owned()),
        (
            "sasl.jaas.config",
            format!("{module} required username=\"{user}\" password=\"{password}\"{options};"),
        ),
    ])
}

pub(crate) fn trust(authority_certificate: &str) -> Properties {
    collect([
        ("ssl.truststore.type", "PEM".to_owned()),
        ("ssl.truststore.certificates", authority_certificate.to_owned()),
    ])
}

pub(super) fn collect<const N: usize>(entries: [(&str, String); N]) -> Properties {
    let mut properties = Properties::default();
    entries.into_iter().for_each(|(key, value)| properties.set(key, value));
    properties
}
