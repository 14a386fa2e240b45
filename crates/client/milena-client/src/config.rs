//! Settings that all clients have. Names and defaults are Kafka's.

use std::time::Duration;

use net::client::SaslLogin;
use security::Secret;
use types::Backoff;

use client_security::{ClientSecurity, token_login};

/// What a client does if none of the brokers that it knows answers (KIP-899): `metadata.recovery.strategy`.
///
/// Example: [`ClientConfig`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MetadataRecovery {
    /// It tries the same brokers again.
    None,
    /// It connects to the bootstrap servers again; also if a broker answers REBOOTSTRAP_REQUIRED (KIP-1102).
    Rebootstrap,
}

/// The bootstrap servers of a cluster, and the time limits of requests.
///
/// ```
/// use std::time::Duration;
/// use milena_client::{ClientConfig, MetadataRecovery};
///
/// let config = ClientConfig::new(vec!["localhost:9092".to_owned()], "orders")
///     .request_timeout(Duration::from_secs(5))
///     .metadata_recovery(MetadataRecovery::None);
/// assert_eq!((config.request_timeout.as_secs(), config.retry_backoff.as_millis()), (5, 100));
/// ```
#[derive(Clone, Debug)]
pub struct ClientConfig {
    /// `bootstrap.servers`: some brokers as `host:port`. The client learns the others from them.
    pub bootstrap_servers: Vec<String>,
    /// `client.id`: the name of this client in the logs, metrics and quotas of brokers.
    pub client_id: String,
    /// `request.timeout.ms`: how long the client waits for a response. Default: 30 seconds.
    pub request_timeout: Duration,
    /// `retry.backoff.ms`: the pause before the first retry. It doubles with each retry, up to
    /// `retry_backoff_max`. Default: 100 ms.
    pub retry_backoff: Duration,
    /// `retry.backoff.max.ms`: the longest pause between retries. Default: 1 second.
    pub retry_backoff_max: Duration,
    /// `metadata.max.age.ms`: the age at which metadata is refreshed. Default: 5 minutes.
    pub metadata_max_age: Duration,
    /// `metadata.recovery.strategy`. Default: `rebootstrap`.
    pub metadata_recovery: MetadataRecovery,
    /// `metadata.cluster.check.enable`: a new connection names the cluster and the broker that it is meant for. If
    /// another broker answers, the client connects to the bootstrap servers again (KIP-1242). It needs
    /// [`MetadataRecovery::Rebootstrap`], and brokers since Kafka 4.4. Default: true.
    pub metadata_cluster_check: bool,
    /// `socket.connection.setup.timeout.ms`: how long opening a connection may take. Default: 10 seconds.
    pub connection_setup_timeout: Duration,
    /// `connections.max.idle.ms`: a connection that is unused for this time is closed; `None`: never.
    /// Default: 9 minutes.
    pub connections_max_idle: Option<Duration>,
    /// How long a call waits for the metadata of a topic: `max.block.ms` of producers,
    /// `default.api.timeout.ms` of other clients. Default: 60 seconds.
    pub metadata_timeout: Duration,
    /// Whether `bootstrap_servers` are those of `bootstrap.controllers`: the client then talks to controllers only
    /// (KIP-919).
    pub(crate) asks_controllers: bool,
    /// TLS and SASL.
    pub(crate) security: ClientSecurity,
    /// Varies retry pauses and the choice of brokers between clients; `None`: there is no variation.
    pub(crate) entropy: Option<io::Entropy>,
}

/// Generates a setter for each field, which returns the changed settings.
macro_rules! setters {
    ($($(#[$doc:meta])* $name:ident: $type:ty),+ $(,)?) => {
        $($(#[$doc])*
        #[must_use]
        pub fn $name(mut self, value: $type) -> Self {
            self.$name = value;
            self
        })+
    };
}

pub(crate) use setters;

impl ClientConfig {
    setters! {
        /// Sets `request.timeout.ms`.
        request_timeout: Duration,
        /// Sets `retry.backoff.ms`.
        retry_backoff: Duration,
        /// Sets `retry.backoff.max.ms`.
        retry_backoff_max: Duration,
        /// Sets `metadata.max.age.ms`.
        metadata_max_age: Duration,
        /// Sets `metadata.recovery.strategy`.
        metadata_recovery: MetadataRecovery,
        /// Sets `metadata.cluster.check.enable`.
        metadata_cluster_check: bool,
        /// Sets `socket.connection.setup.timeout.ms`.
        connection_setup_timeout: Duration,
        /// Sets `connections.max.idle.ms`.
        connections_max_idle: Option<Duration>,
        /// Sets how long a call waits for the metadata of a topic.
        metadata_timeout: Duration,
    }

    /// Kafka's defaults for the cluster of these bootstrap servers.
    pub fn new(bootstrap_servers: Vec<String>, client_id: impl Into<String>) -> Self {
        Self {
            bootstrap_servers,
            client_id: client_id.into(),
            request_timeout: Duration::from_secs(30),
            retry_backoff: Duration::from_millis(100),
            retry_backoff_max: Duration::from_secs(1),
            metadata_max_age: Duration::from_secs(300),
            metadata_recovery: MetadataRecovery::Rebootstrap,
            metadata_cluster_check: true,
            connection_setup_timeout: Duration::from_secs(10),
            connections_max_idle: Some(Duration::from_secs(540)),
            metadata_timeout: Duration::from_secs(60),
            asks_controllers: false,
            security: ClientSecurity::default(),
            entropy: io::Entropy::from_system().ok(),
        }
    }

    /// Logs in with OAUTHBEARER and this token, in place of any login in the settings. The token is not
    /// renewed: after it has expired, brokers refuse new connections.
    #[must_use]
    pub fn with_token(self, token: Secret) -> Self {
        self.with_login(token_login(token))
    }

    /// Uses this login in place of any login in the settings. TLS stays as it is.
    #[doc(hidden)]
    #[must_use]
    pub fn with_login(mut self, login: SaslLogin) -> Self {
        self.security.login = Some(login);
        self
    }

    /// The pause before the next attempt after `failures` failed ones. It varies by up to 20 %, so that
    /// clients which failed at the same time do not retry at the same time (KIP-580).
    pub(crate) fn backoff(&self, failures: u32) -> Duration {
        let backoff = Backoff { first: self.retry_backoff, max: self.retry_backoff_max };
        let retries = failures.saturating_sub(1);
        match &self.entropy {
            Some(entropy) => backoff.jittered(retries, |end| entropy.below(end)),
            None => backoff.delay(retries),
        }
    }

    /// Without random variation, for tests that measure time.
    #[cfg(test)]
    pub(crate) fn punctual(self) -> Self {
        Self { entropy: None, ..self }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn patience_grows_up_to_its_bound() {
        let config = ClientConfig::new(Vec::new(), "test").punctual();
        let millis = |failures| config.backoff(failures).as_millis();
        assert_eq!([1, 2, 3, 4, 5, 99].map(millis), [100, 200, 400, 800, 1000, 1000]);
    }

    #[test]
    fn clients_that_fail_together_come_back_one_by_one() {
        let entropy = Some(io::Entropy::from_seed(1));
        let config = ClientConfig { entropy, ..ClientConfig::new(Vec::new(), "test") };
        for (failures, shortest, longest) in [(1, 80, 120), (3, 320, 480), (9, 800, 1000)] {
            let pauses: BTreeSet<_> = (0..1000).map(|_| config.backoff(failures).as_millis()).collect();
            assert_eq!((pauses.first(), pauses.last()), (Some(&shortest), Some(&longest)));
            assert!(pauses.len() > 20, "{pauses:?}");
        }
    }
}
