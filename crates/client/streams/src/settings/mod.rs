//! The settings of an instance, from Kafka's keys. `Application::set` lists them.

mod classic;
mod clients;
mod refusals;
mod values;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use clients::Clients;
pub(crate) use clients::named;
use values::{Values, refused};

use crate::error::StreamsError;
use crate::rules::assignor::Limits;
use crate::rules::budget::{Budget, WORKER_BYTES_MIN};

/// Settings of internal topics on which the safety of their records depends.
const OWN_TOPIC_KEYS: [&str; 3] = ["cleanup.policy", "retention.ms", "message.timestamp.type"];

/// The end of a message about a setting that does not fit transactions.
const AT_LEAST_ONCE: &str = "processing.guarantee is at_least_once";

/// `processing.guarantee`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Guarantee {
    AtLeastOnce,
    ExactlyOnce,
}

pub(crate) struct Settings {
    pub workers: usize,
    pub budget: Budget,
    pub commit_interval: Duration,
    /// The directory of this application in `state.dir`.
    pub state_dir: PathBuf,
    pub state_cleanup_delay: Duration,
    /// The caches of all tasks of one worker.
    pub cache_bytes_max: usize,
    pub idle_ms_max: i64,
    pub task_timeout: Duration,
    pub purge_interval: Duration,
    pub allows_recreated_topics: bool,
    /// Whether a task with state but no offsets follows `auto.offset.reset`. The user has set that key, or has chosen at least once,
    /// with which a crash before the first commit also leaves such a task.
    pub reprocesses_into_state: bool,
    pub replication_factor: i16,
    pub topic_configs: BTreeMap<String, String>,
    pub endpoint: Option<(String, u16)>,
    pub client_tags: BTreeMap<String, String>,
    /// The settings of the assignor, if `group.protocol` is `classic`.
    pub classic: Option<Limits>,
    pub clients: Clients,
}

impl Settings {
    pub fn new(application: &str, given: BTreeMap<String, String>) -> Result<Self, StreamsError> {
        let mut values = Values { rest: given, known: Vec::new() };
        values.rest.entry("client.id".into()).or_insert_with(|| application.into());
        values
            .parsed("application.id", "the name in `Builder::new`", |id| (id == application).then_some(()))?;
        let client_tags = values.prefixed("client.tag.");
        let classic = classic::read(&mut values, &client_tags)?;
        let allowed: &[&str] = if classic.is_some() { &classic::CONSUMER_KEYS } else { &[] };
        let guarantee =
            values.parsed("processing.guarantee", "at_least_once or exactly_once_v2", guarantee)?;
        let guarantee = guarantee.unwrap_or(Guarantee::ExactlyOnce);
        let interval_ms = if guarantee == Guarantee::ExactlyOnce { 100 } else { 30_000 };
        let workers = values.number("num.stream.threads", 1, 1..=1024)? as usize;
        let least = (workers * WORKER_BYTES_MIN) as i64;
        let memory = values.number("memory.max.bytes", least.max(256 << 20), least..=i64::MAX)?;
        let budget = Budget::of(memory as usize, workers);
        let state_dir = values.text("state.dir").map(PathBuf::from);
        let settings = Self {
            workers,
            budget,
            commit_interval: values.millis("commit.interval.ms", interval_ms)?,
            state_dir: state_dir
                .map_or_else(|| state_store::default_directory(application), |it| it.join(application)),
            state_cleanup_delay: values.millis("state.cleanup.delay.ms", 600_000)?,
            cache_bytes_max: values.number("statestore.cache.max.bytes", 10 << 20, 0..=i64::MAX)? as usize
                / workers,
            idle_ms_max: values.number("max.task.idle.ms", 0, -1..=i64::MAX)?,
            task_timeout: values.millis("task.timeout.ms", 300_000)?,
            purge_interval: values.millis("repartition.purge.interval.ms", 30_000)?,
            allows_recreated_topics: values
                .parsed("allow.recreated.topics", "true or false", |text| text.parse().ok())?
                .unwrap_or(false),
            reprocesses_into_state: guarantee == Guarantee::AtLeastOnce
                || ["auto.offset.reset", "consumer.auto.offset.reset"]
                    .iter()
                    .any(|key| values.rest.contains_key(*key)),
            replication_factor: values.number("replication.factor", -1, -1..=i16::MAX.into())? as i16,
            topic_configs: values.prefixed("topic."),
            endpoint: values.parsed("application.server", "HOST:PORT", endpoint)?,
            client_tags,
            classic,
            clients: Clients::new(values, guarantee, &budget, allowed)?,
        };
        if let Some(key) = OWN_TOPIC_KEYS.iter().find(|key| settings.topic_configs.contains_key(**key)) {
            let reason = "each kind of internal topic needs its own value; use `Store::changelog_config`";
            return Err(refused(&format!("topic.{key}"), reason));
        }
        let timeout = settings.clients.producer.1.transaction_timeout;
        if guarantee == Guarantee::ExactlyOnce && settings.commit_interval >= timeout {
            let reason = format!(
                "it must be less than transaction.timeout.ms, which is {}, unless {AT_LEAST_ONCE}",
                timeout.as_millis()
            );
            return Err(refused("commit.interval.ms", &reason));
        }
        let consumer = &settings.clients.consumer.1;
        if consumer.heartbeat_interval.is_zero() || consumer.heartbeat_interval >= consumer.session_timeout {
            return Err(refused("heartbeat.interval.ms", "it must be above 0 and below session.timeout.ms"));
        }
        Ok(settings)
    }

    /// How long topics may be missing. Brokers need time to create them, and to learn of new ones.
    pub fn missing_topics_timeout(&self) -> Duration {
        self.task_timeout.clamp(Duration::from_secs(3), Duration::from_secs(60))
    }
}

fn guarantee(name: &str) -> Option<Guarantee> {
    match name {
        "at_least_once" => Some(Guarantee::AtLeastOnce),
        "exactly_once_v2" => Some(Guarantee::ExactlyOnce),
        _ => None,
    }
}

fn endpoint(address: &str) -> Option<(String, u16)> {
    let (host, port) = address.rsplit_once(':').filter(|(host, _)| !host.is_empty())?;
    Some((host.trim_matches(['[', ']']).to_owned(), port.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<Settings, StreamsError> {
        let pairs = text.split(' ').chain(["bootstrap.servers=one:9092"]).filter_map(|it| it.split_once('='));
        Settings::new("app", pairs.map(|(key, value)| (key.into(), value.into())).collect())
    }

    #[test]
    fn a_key_goes_to_each_client_that_knows_it_and_a_prefix_overrides_it() {
        let clients = read("request.timeout.ms=7 producer.request.timeout.ms=8 retries=9").unwrap().clients;
        let timeouts =
            [clients.admin, clients.consumer.0, clients.producer.0].map(|it| it.request_timeout.as_millis());
        assert_eq!((timeouts, clients.producer.1.retries), ([7, 7, 8], 9));
    }

    #[test]
    fn the_commit_interval_follows_the_guarantee() {
        let interval = |text| read(text).unwrap().commit_interval.as_millis();
        assert_eq!(["", "processing.guarantee=at_least_once"].map(interval), [100, 30_000]);
    }

    #[test]
    fn aborted_records_are_hidden_with_either_guarantee() {
        for text in ["", "processing.guarantee=at_least_once"] {
            let level = read(text).unwrap().clients.consumer.1.isolation_level;
            assert_eq!(level, client::consumer::IsolationLevel::ReadCommitted);
        }
    }

    #[test]
    fn a_useless_setting_is_refused_by_name() {
        for (text, expected) in [
            ("comit.interval.ms=1", "did you mean commit.interval.ms?"),
            ("num.standby.replicas=1", "streams.num.standby.replicas=1"),
            ("consumer.enable.auto.commit=true", "enable.auto.commit is rejected"),
            ("consumer.linger.ms=1", "consumers have no key linger.ms"),
            ("group.protocol=consumer", "\"consumer\" is not streams or classic"),
            ("session.timeout.ms=9000", "group.protocol=classic"),
            ("group.protocol=classic session.timeout.ms=400", "below session.timeout.ms"),
            ("group.protocol=classic client.tag.zone=a", "rack.aware.assignment.tags"),
            ("memory.max.bytes=1000", "at least 16777216"),
            ("acks=0", "acks is rejected"),
            ("security.protocol=NONE", "security.protocol"),
            ("acks=1", "unless processing.guarantee is at_least_once"),
            ("isolation.level=read_uncommitted", "needs read_committed"),
            ("commit.interval.ms=30000", "transaction.timeout.ms"),
        ] {
            let error = read(text).err().expect(text).to_string();
            assert!(error.contains(expected), "{text}: {error}");
        }
    }
}
