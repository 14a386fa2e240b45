//! The clients of MirrorMaker's connectors, and their own topics.

use std::time::Duration;

use client::admin::{Admin, NewTopic};
use client::settings::{ClientKind, ConfigKey};
use client::{ClientConfig, NetworkClient};
use connect_model::settings::{Config, Problems, Settings};
use connector::clients::{check_own_login, cluster_id, pairs, problem};
use connector::{Context, Fault};

/// The cluster that gets the records; without settings of its own, it is the worker's.
#[derive(Clone)]
pub(super) struct Target(Option<ClientConfig>);

/// The settings of the clients for one cluster.
pub(super) fn family(settings: &Settings, prefix: &str) -> Config {
    let mut keys = settings.family(prefix);
    keys.remove("alias");
    keys
}

fn admin(prefix: &str, keys: &Config) -> Result<ClientConfig, Problems> {
    check_own_login(keys, keys, prefix)?;
    ClientConfig::from_settings(pairs(keys)).map_err(|error| problem(prefix, error))
}

/// The client that administers the other cluster.
pub(super) fn source(settings: &Settings) -> Result<ClientConfig, Problems> {
    let mut keys = family(settings, "source.cluster.");
    keys.retain(|key, _| ConfigKey::by_name(ClientKind::Admin, key).is_some());
    keys.extend(settings.family("source.admin."));
    admin("source.admin.", &keys)
}

pub(super) fn connect(config: &ClientConfig) -> Admin {
    Admin::new(NetworkClient::new(config.clone()))
}

impl Target {
    pub(super) fn read(settings: &Settings) -> Result<Self, Problems> {
        let keys = family(settings, "target.cluster.");
        (!keys.is_empty()).then(|| admin("target.cluster.", &keys)).transpose().map(Self)
    }

    pub(super) fn client<'a>(&'a self, context: &'a Context) -> &'a ClientConfig {
        self.0.as_ref().unwrap_or(&context.cluster)
    }

    /// A client and the id of the cluster. Fails unless the records of the connector go there.
    pub(super) async fn connect(&self, context: &Context) -> Result<(Admin, String), Fault> {
        let target = connect(self.client(context));
        let id = cluster_id(&target).await?;
        if cluster_id(&connect(&context.destination)).await? != id {
            return Err(Fault::lasting(
                "the records would not go to the target cluster",
                "name the same cluster in target.cluster.* and producer.override.*",
            ));
        }
        Ok((target, id))
    }
}

/// A compacted topic with one partition. `key` has its replicas.
pub(super) fn own_topic(name: String, settings: &Settings, key: &str) -> Result<NewTopic, Problems> {
    Ok(NewTopic {
        name,
        partitions: Some(1),
        replication_factor: Some(settings.get(key)?).filter(|replicas| *replicas != -1),
        configs: [("cleanup.policy".into(), "compact".into())].into(),
        ..NewTopic::default()
    })
}

/// The pause between two runs of a chore; `None` if it is off.
pub(super) fn interval(settings: &Settings, chore: &str) -> Result<Option<Duration>, Problems> {
    let seconds = u64::try_from(settings.get::<i64>(&format!("{chore}.interval.seconds"))?).ok();
    let is_on = settings.optional(&format!("{chore}.enabled"))?.unwrap_or(true);
    Ok(seconds.filter(|_| is_on).map(|seconds| Duration::from_secs(seconds.max(1))))
}
