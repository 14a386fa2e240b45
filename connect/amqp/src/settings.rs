//! The settings of a server.

use std::net::{SocketAddr, TcpListener};
use std::time::Duration;

use amqp_model::Limits;
use client::ClientConfig;
use client::admin::NewTopic;
use client::group::MemberConfig;
use client::settings::{ClientKind, ConfigKey};
use config::{KnownKey, Properties};
use connect_model::settings::{Config, Key, Problems};
use connection::logins::{LoginDemand, LoginLimits, Logins};
use connection::own_trail::OwnTrail;
use connection::retention::KEEPING;
use connector::clients::{pairs, problem, topic_template};
use terminal::failure::Failure;

const DAY_MS: i64 = 86_400_000;
/// The API is so many ports above the listener, as RabbitMQ's management is.
const API_PORT_DISTANCE: u16 = 10_000;

/// The settings of a server, besides those of Kafka's clients and of the HTTP server.
pub const KEYS: &[Key] = &[
    Key::list("bootstrap.servers", "Brokers of the cluster.").default("localhost:9092"),
    Key::string("listener", "`HOST:PORT`, or `amqps://HOST:PORT` for TLS. One beyond loopback needs authentication.").default("127.0.0.1:5672"),
    Key::string("listener.ssl.", "TLS of both listeners. Without any such key, the keys `ssl.*` count."),
    Key::string("api.listener", "`HOST:PORT` for commands, probes and metrics. Without a value, 10,000 ports above `listener`, or a free port."),
    Key::string("advertised.host.name", "The host under which commands reach this server. Without a value, the host of the listener or of the machine."),
    Key::string(LoginDemand::KEY, "When clients must authenticate. With `auto`, they must if the server has credentials of its own or listens beyond loopback. With `never`, everybody who can connect has the permissions of the server.")
        .one_of(LoginDemand::VALUES)
        .default(LoginDemand::VALUES[0]),
    Key::string("milena.audit.", "The [audit trail](audit.md) of logins and changes: `kinds`, `topic`, `file` and `interval.ms`, as in a node."),
    Key::long("rights.interval.ms", "How often the permissions of producers and consumers are checked again. A revoked ACL works for this long.").default("5000").range(100, DAY_MS),
    Key::string("group.id", "Of the servers with one id, one is active. It also names their transactions, their groups, and the topic `_ID_state`.")
        .default("amqp"),
    Key::int("session.timeout.ms", "The silence after which a standby takes over.").default("6000").range(3000, DAY_MS),
    Key::string("topic.", "For new topics: `partitions` (1), `replication.factor` (3, or as many as there are brokers), and any setting of a topic."),
    Key::long("trim.age.ms", "How long a finished record stays at least in a topic that the server has created; -1 keeps all.")
        .default("604800000")
        .range(-1, i64::MAX),
    Key::string("kafka.records", "What a record of a Kafka producer becomes. With `text`, one that is not UTF-8 still has bytes.")
        .one_of(&["bytes", "text"])
        .default("bytes"),
    Key::int("deliveries.max", "After this many failed deliveries, a message moves to `dlq.NAME`.").default("10").range(1, i32::MAX as i64),
    Key::int("message.bytes.max", "The largest message.").default("16777216").range(1024, 64 << 20),
    Key::long("queue.messages.max", "The producers of a queue with this many messages wait.").default("50000000").range(1, i64::MAX),
    Key::long("held.bytes.max", "The memory for open transactions and messages in parts; once more for temporary destinations.")
        .default("268435456")
        .range(1 << 20, i64::MAX),
    Key::int("destinations.max", "Queues and topics; as many again can be temporary.").default("10000").range(1, i32::MAX as i64),
    Key::int("connections.max", "Clients at one time; fewer if the limit on open files is low.").default("10000").range(1, i32::MAX as i64),
];

/// The checked settings of a server.
pub struct Settings {
    /// Gets the address for clients when the server listens, and again when it is active or a standby. It must not block.
    pub on_progress: fn(&str),
    /// Whether it leaves the cluster alone until the first client of its group has come.
    pub is_lazy: bool,
    pub(crate) client: ClientConfig,
    own: Config,
    audit: Properties,
    pub(crate) trail: audit_trail::Trail,
    pub(crate) member: MemberConfig,
    listener: Address,
    api_listener: Option<Address>,
    advertised_host: Option<String>,
    /// Its TLS and its rule for passwords hold for AMQP, too.
    pub(crate) http: web_api::Settings,
    pub(crate) logins: Option<Logins>,
    pub(crate) rights_interval: Duration,
    pub(crate) limits: Limits,
    /// Clients at one time.
    pub connections_max: usize,
    pub(crate) new_topic: NewTopic,
    pub(crate) trim_age_ms: Option<i64>,
    pub(crate) prefers_text: bool,
}

#[derive(Clone)]
struct Address {
    /// For the advice in an error.
    is_of_api: bool,
    /// Empty for every interface.
    host: String,
    /// They have decided whether clients log in, so the name is not looked up again.
    resolved: Vec<SocketAddr>,
}

/// The sockets of a server, and the URLs under which others know them.
pub(crate) struct Sockets {
    pub(crate) amqp: (Vec<TcpListener>, String),
    pub(crate) api: (Vec<TcpListener>, String),
}

impl Settings {
    /// Reads the settings and the files that they name. Nothing listens or connects yet.
    ///
    /// # Errors
    /// The keys that are refused.
    pub fn read(all: &Config) -> Result<Self, Problems> {
        let is_own = |key: &str| KEYS.iter().any(|known| known.name == key);
        let (mut own, mut rest) = (all.clone().into_iter()).partition::<Config, _>(|(key, _)| {
            ConfigKey::by_name(ClientKind::Admin, key).is_some() && !is_own(key)
        });
        rest.retain(|key, _| {
            key != "ssl.client.auth" && (key.starts_with("ssl.") || !web_api::Settings::knows(key))
        });
        let settings = connect_model::settings::Settings::read(KEYS, &rest)?;
        own.insert("bootstrap.servers".into(), settings.filled("bootstrap.servers")?);
        let named = [("client.id", "milena-amqp")].into_iter().chain(pairs(&own));
        let client = ClientConfig::from_settings(named).map_err(|error| problem("", error))?;

        let written: String = settings.filled("listener")?;
        let (has_tls, listener) = match written.split_once("://") {
            None | Some(("amqp", _)) => {
                (false, Address::parse("listener", written.trim_start_matches("amqp://"))?)
            }
            Some(("amqps", address)) => (true, Address::parse("listener", address)?),
            Some(_) => {
                return Err(Problems::of(
                    "listener",
                    "must start with amqp://, with amqps://, or with its host",
                ));
            }
        };
        let api_listener = settings
            .optional::<String>("api.listener")?
            .map(|it| Address::parse("api.listener", &it))
            .transpose()?;
        let addresses = [("listener", Some(&listener)), ("api.listener", api_listener.as_ref())];
        let is_exposed = |address: &Address| address.resolved.iter().any(|it| !it.ip().is_loopback());
        let exposing_key =
            addresses.into_iter().find(|(_, it)| it.is_some_and(is_exposed)).map(|(key, _)| key);
        let rights_interval = Duration::from_millis(settings.get("rights.interval.ms")?);
        let named = [("client.id".to_owned(), "milena-amqp".to_owned())].into_iter().chain(own.clone());
        let logins = LoginDemand { when: settings.text(LoginDemand::KEY), exposing_key, securing_key: None }
            .logins(&Vec::from_iter(named), LoginLimits::default())
            .map_err(|(key, reason)| Problems::of(key, reason))?;
        let of_tls = Some(settings.family("listener.ssl.")).filter(|keys| !keys.is_empty());
        let tls_key = |key: &str| {
            of_tls.as_ref().map_or(all.get(key), |keys| keys.get(key.strip_prefix("ssl.")?)).cloned()
        };
        let advertised_host = settings.optional::<String>("advertised.host.name")?;
        let host_names =
            [listener.host.clone(), io::host_name()].into_iter().chain(advertised_host.clone()).collect();
        let http = has_tls.then(|| web_api::read_tls(&tls_key)).transpose().and_then(|tls| {
            web_api::Settings { tls, has_logins: logins.is_some(), host_names, ..Default::default() }
                .read(&|key| all.get(key).cloned())
        });

        let group: String = settings.filled("group.id")?;
        if !group.bytes().all(|it| it.is_ascii_alphanumeric() || it == b'-') || group.len() > 200 {
            return Err(Problems::of("group.id", "may have only letters, digits and -"));
        }
        let session_timeout = Duration::from_millis(settings.get("session.timeout.ms")?);
        let mut audit = Properties::default();
        for (key, value) in all.iter().filter(|(key, _)| key.starts_with("milena.audit.")) {
            audit::Settings::KEYS
                .contains(&key.as_str())
                .then(|| audit.set(key, value))
                .ok_or_else(|| Problems::of(key, "this key is not supported"))?;
        }
        let limits = Limits {
            has_logins: logins.is_some(),
            message_bytes: settings.get("message.bytes.max")?,
            held_bytes: settings.get("held.bytes.max")?,
            queue_messages: settings.get("queue.messages.max")?,
            deliveries: settings.get("deliveries.max")?,
            destinations: settings.get("destinations.max")?,
        };
        let mut of_topics = settings.family("topic.");
        check_topic_keys(&of_topics)?;
        let record_bytes = record_bytes_max(&limits).to_string();
        for (key, value) in
            [("partitions", "1"), ("max.message.bytes", &record_bytes)].into_iter().chain(KEEPING)
        {
            of_topics.entry(key.to_owned()).or_insert_with(|| value.to_owned());
        }
        Ok(Self {
            on_progress: |_| {},
            is_lazy: false,
            client,
            own,
            audit,
            trail: Default::default(),
            member: MemberConfig {
                session_timeout,
                heartbeat_interval: Duration::from_secs(1),
                rebalance_timeout: session_timeout,
                ..MemberConfig::new(group, "amqp")
            },
            listener,
            api_listener,
            advertised_host,
            http: http.map_err(|reason| Problems::of("listener", reason))?,
            logins,
            rights_interval,
            limits,
            connections_max: settings.get("connections.max")?,
            new_topic: topic_template("topic.", of_topics)?,
            trim_age_ms: Some(settings.get("trim.age.ms")?).filter(|age| *age >= 0),
            prefers_text: settings.text("kafka.records") == Some("text"),
        })
    }

    /// Starts the audit trail of these settings. The result must outlive the server, and be dropped outside a runtime.
    ///
    /// # Errors
    /// If a key `milena.audit.*` cannot be used.
    pub fn start_trail(&mut self) -> Result<OwnTrail, Failure> {
        let own = OwnTrail::start(&self.audit, Some(&Vec::from_iter(self.own.clone())))?;
        self.trail = own.trail();
        Ok(own)
    }

    pub(crate) fn state_topic(&self) -> String {
        format!("_{}_state", self.member.group_id)
    }

    pub(crate) fn bind(&self) -> Result<Sockets, Failure> {
        let amqp = self.listener.bind(None)?;
        let above = self.listener.resolved[0]
            .port()
            .checked_add(API_PORT_DISTANCE)
            .filter(|port| *port > API_PORT_DISTANCE);
        let api = match &self.api_listener {
            Some(address) => address.bind(None)?,
            None => self.listener.bind(above.or(Some(0))).or_else(|_| self.listener.bind(Some(0)))?,
        };
        let with_url = |sockets: Vec<TcpListener>, scheme: &str, address: &Address| {
            let is_anywhere = address.resolved.iter().any(|it| it.ip().is_unspecified());
            let host = self
                .advertised_host
                .clone()
                .unwrap_or_else(|| if is_anywhere { io::host_name() } else { address.host.clone() });
            let port = sockets[0].local_addr().map_or(0, |it| it.port());
            (sockets, format!("{scheme}{}://{host}:{port}", if self.http.tls.is_some() { "s" } else { "" }))
        };
        Ok(Sockets {
            amqp: with_url(amqp, "amqp", &self.listener),
            api: with_url(api, "http", self.api_listener.as_ref().unwrap_or(&self.listener)),
        })
    }
}

/// A record has the properties of its message twice, and a batch has a header.
pub(crate) fn record_bytes_max(limits: &Limits) -> usize {
    limits.message_bytes + (1 << 20)
}

/// The brokers would refuse a mistake only to the first client of a destination.
fn check_topic_keys(keys: &Config) -> Result<(), Problems> {
    for (key, value) in keys {
        match key.as_str() {
            "cleanup.policy" if value.contains("compact") => {
                return Err(Problems::of(
                    "topic.cleanup.policy",
                    "compaction would delete messages that nobody has received",
                ));
            }
            "retention.ms" | "retention.bytes" if value != "-1" => {
                tracing::warn!(
                    "topic.{key}={value} also deletes messages that nobody has received; trim.age.ms deletes only finished ones"
                );
            }
            "partitions" | "replication.factor" => {}
            key => KnownKey::check_of_topics(key).map_err(|it| Problems::of(&format!("topic.{key}"), it))?,
        }
    }
    Ok(())
}

impl Address {
    fn parse(key: &str, text: &str) -> Result<Self, Problems> {
        let (host, port) = text.trim_end_matches('/').rsplit_once(':').unwrap_or(("127.0.0.1", text));
        let port: Option<u16> = port.parse().ok().filter(|_| !host.contains('/'));
        let port = port.ok_or_else(|| Problems::of(key, format!("{text}: expected PORT or HOST:PORT")))?;
        let resolved =
            web_api::look_up(host, port).map_err(|error| Problems::of(key, format!("{text}: {error}")))?;
        resolved.first().ok_or_else(|| Problems::of(key, format!("{text} has no address")))?;
        Ok(Self { is_of_api: key != "listener", host: host.to_owned(), resolved })
    }

    /// Listens at each of its addresses that belongs to this machine; at another port, if one is given.
    fn bind(&self, other_port: Option<u16>) -> Result<Vec<TcpListener>, Failure> {
        let port = other_port.unwrap_or(self.resolved[0].port());
        web_api::bind_each(&self.resolved, port).map_err(|error| {
            let (kind, host) = (error.kind(), &self.host);
            let key = if self.is_of_api { "api.listener" } else { "--listener, or in a node with milena.amqp.listener" };
            Failure::runtime(
                if kind == std::io::ErrorKind::AddrInUse { "port-taken" } else { "listen-address" },
                format!("the AMQP server cannot listen at {host}:{port}: {kind}\n  help: name another address with {key}"),
            )
        })
    }
}
