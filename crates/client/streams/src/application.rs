//! From a topology to a running instance.

use std::collections::BTreeMap;
use std::fmt;
use std::pin::pin;

use tokio::runtime::Handle;
use tokio::sync::oneshot;
use topology::Topology;

use crate::error::StreamsError;
use crate::instance::Instance;
use crate::settings::Settings;
use crate::supervisor::{self, Launch, Span};

/// Gives a [`Topology`] the method `connect`.
pub trait Connect {
    /// Names the cluster, as a comma-separated list of `host:port`. Nothing happens until the application runs.
    fn connect(&self, bootstrap_servers: impl Into<String>) -> Application;
}

impl Connect for Topology {
    fn connect(&self, bootstrap_servers: impl Into<String>) -> Application {
        Application { topology: self.clone(), settings: BTreeMap::new() }
            .set("bootstrap.servers", bootstrap_servers.into())
    }
}

/// A topology with its settings.
///
/// All instances of an application form a group, which divides the tasks. Internal topics are created on demand.
/// An instance recovers by itself from aborted transactions, fencing and restarts of brokers.
/// Its async operators use the tokio runtime in which it is started, which needs timers and IO.
#[derive(Clone)]
#[must_use = "call `run`, `run_to_end` or `start`"]
pub struct Application {
    topology: Topology,
    settings: BTreeMap<String, String>,
}

impl Application {
    /// Sets a setting by Kafka's name. The last value applies. The start refuses keys that would have no effect.
    ///
    /// | key | default | meaning |
    /// |---|---|---|
    /// | `processing.guarantee` | `exactly_once_v2` | with `at_least_once`, a crash can count records twice |
    /// | `commit.interval.ms` | 100; at least once: 30,000 | a commit also empties the caches, and shows state to queries |
    /// | `group.protocol` | `streams` | a streams group (KIP-1071), or `classic`, for older brokers and for patterns |
    /// | `group.instance.id` | | makes the workers static members (KIP-345): their tasks wait for them until their sessions end |
    /// | `num.stream.threads` | 1 | the number of workers |
    /// | `state.dir` | the temporary directory | gets a directory for the application, which only its user can open. Instances of one application with stores need different ones |
    /// | `state.cleanup.delay.ms` | 600,000 | how long the state of a task stays at least after the task has moved away |
    /// | `memory.max.bytes` | 256 MiB | the budget for storage, input, caches, writes, restores and producers; at least 16 MiB for each worker. Kafka has no such key |
    /// | `statestore.cache.max.bytes` | 10 MiB | the caches that merge updates of a key; with 0, each update is forwarded |
    /// | `max.task.idle.ms` | 0 | how long a task waits for an empty input without lag; with −1, not even for one with lag |
    /// | `task.timeout.ms` | 300,000 | how long a worker may fail again and again before the instance stops |
    /// | `repartition.purge.interval.ms` | 30,000 | how often processed records of repartition topics are deleted |
    /// | `allow.recreated.topics` | false | whether tasks continue at their offsets although an input or a changelog was created again, or a changelog has lost rows. Kafka has no such key |
    /// | `replication.factor` | −1: that of the brokers | for internal topics |
    /// | `topic.*` | | further settings of internal topics; those of a store come first |
    /// | `application.server` | | this instance's `host:port`, for [`Instance::locate`] |
    /// | `client.tag.*` | | the tags by which standbys are spread |
    ///
    /// Other keys, such as those of TLS and SASL, go to each client that knows them, or with the prefix `consumer.`,
    /// `producer.` or `admin.` to one kind. These defaults differ from the clients' own: `auto.offset.reset=earliest`,
    /// `fetch.max.wait.ms=100`, `linger.ms=100`, `batch.size=65536`, `transaction.timeout.ms=10000`, and
    /// `admin.metadata.max.age.ms=10000`, which is how often an instance looks for new topics and partitions.
    ///
    /// The following keys need `group.protocol=classic`. A streams group has such settings itself, such as
    /// `streams.num.standby.replicas`.
    ///
    /// | key | default | meaning |
    /// |---|---|---|
    /// | `num.standby.replicas` | 0 | the copies of each task's state on other instances. The value of the group leader applies |
    /// | `max.warmup.replicas` | 2 | how many tasks are copied at a time in order to move. The value of the group leader applies |
    /// | `acceptable.recovery.lag` | 10,000 | how many offsets a copy may lack when its task moves there. It should be the same in all instances |
    /// | `rack.aware.assignment.tags` | | the keys of `client.tag.*` |
    /// | `session.timeout.ms` | 45,000 | how long the tasks of a silent instance wait |
    /// | `heartbeat.interval.ms` | 500 | how soon a worker learns of a rebalance |
    pub fn set(mut self, key: impl Into<String>, value: impl ToString) -> Self {
        self.settings.insert(key.into(), value.to_string());
        self
    }

    /// Commits output, changelogs and input offsets in transactions (KIP-447), so that each record counts once
    /// after any crash. This is the default. Readers of the output need `isolation.level=read_committed`.
    pub fn exactly_once(self) -> Self {
        self.set("processing.guarantee", "exactly_once_v2")
    }

    /// Runs until `stop` is complete, such as `tokio::signal::ctrl_c()`, and then does as [`Instance::stop`].
    ///
    /// # Errors
    /// Those of [`Self::start`], and any that stops the instance.
    pub async fn run(self, stop: impl Future) -> Result<(), StreamsError> {
        let mut stop = pin!(async { drop(stop.await) });
        let mut starting = pin!(self.start());
        // The start is awaited in both cases, so that the state directory is free on return.
        let instance = tokio::select! {
            biased;
            () = &mut stop => return starting.await?.stop().await,
            started = &mut starting => started?,
        };
        tokio::select! {
            biased;
            () = stop => instance.stop().await,
            result = instance.stopped() => result,
        }
    }

    /// Runs as a batch job: processes what the input topics have now, and all that follows from it, commits, and stops.
    ///
    /// Topics that the topology writes and reads, such as repartition topics, are followed until nothing is left in
    /// them. Windows that are open stay open for the next run. Punctuations by the wall clock run only while
    /// their task has work. With several instances, each waits for the whole group.
    ///
    /// # Errors
    /// As [`Self::run`].
    #[io::boxed]
    pub async fn run_to_end(self) -> Result<(), StreamsError> {
        self.launch(Span::ToCurrentEnd).await?.stopped().await
    }

    /// Starts an instance, and returns its handle for queries and metrics. Its tasks may not run yet.
    ///
    /// # Errors
    /// If a setting is refused, the cluster cannot be reached, a source topic is missing, or another instance uses
    /// the state directory.
    #[io::boxed]
    pub async fn start(self) -> Result<Instance, StreamsError> {
        self.launch(Span::UntilStopped).await
    }

    /// The topology, and the settings if all of them are valid.
    pub(crate) fn checked(&self) -> Result<(Topology, Settings), StreamsError> {
        Ok((
            self.topology.clone(),
            Settings::new(&self.topology.describe().application, self.settings.clone())?,
        ))
    }

    async fn launch(self, span: Span) -> Result<Instance, StreamsError> {
        let (topology, settings) = self.checked()?;
        let calls = Handle::try_current().map_err(StreamsError::system)?;
        let launch = Launch { topology, settings, span, calls };
        let (started, instance) = oneshot::channel();
        // If nobody waits any more, the instance is dropped, and stops.
        let run = || supervisor::run(launch, |shared| drop(started.send(shared.map(Instance::new))));
        std::thread::Builder::new().name("streams".into()).spawn(run).map_err(StreamsError::system)?;
        instance.await.map_err(|_| StreamsError::system("the start has panicked"))?
    }
}

/// Shows no values of settings, which may be secrets.
impl fmt::Debug for Application {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Application").field(&self.topology.describe().application).finish()
    }
}
