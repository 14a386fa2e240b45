//! The cluster of a topic that a connector uses besides its records.

use client::ClientConfig;
use client::consumer::ConsumerConfig;
use client::producer::ProducerConfig;
use client::settings::ClientKind;
use connect_model::settings::{Problems, Settings};

use crate::Context;
use crate::clients::{check_own_login, pairs, problem};

/// Without a client of its own, it is the worker's cluster. The worker's login goes to no brokers that a connector names.
#[derive(Clone)]
pub struct OwnCluster(Option<ClientConfig>);

impl OwnCluster {
    /// `servers` is the key with the brokers, and `family` the prefix of the settings for a producer or a consumer.
    ///
    /// # Errors
    /// The client cannot use a setting.
    pub fn read(
        settings: &Settings,
        servers: &str,
        family: &str,
        kind: ClientKind,
    ) -> Result<Self, Problems> {
        let mut keys = settings.family(family);
        match settings.optional(servers)? {
            Some(servers) => _ = keys.entry("bootstrap.servers".into()).or_insert(servers),
            None if keys.is_empty() => return Ok(Self(None)),
            None => {}
        }
        check_own_login(&keys, &keys, family)?;
        let client = match kind {
            ClientKind::Producer => ProducerConfig::from_settings(pairs(&keys)).map(|read| read.0),
            _ => ConsumerConfig::from_settings(pairs(&keys)).map(|read| read.0),
        };
        client.map(|client| Self(Some(client))).map_err(|error| problem(family, error))
    }

    /// How the cluster is reached.
    pub fn client(&self, context: &Context) -> ClientConfig {
        self.0.clone().unwrap_or_else(|| context.cluster.clone())
    }
}
