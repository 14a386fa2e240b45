//! What happens before workers start. Mistakes that are found here are errors of the start.

use std::sync::Arc;
use std::time::Duration;

use client::AutoCreate;
use client::admin::Admin;
use state_store::Database;
use tokio::runtime::{self, Handle, Runtime};
use tokio::sync::watch;
use topology::Topology;
use types::{ErrorCode, Mutex};

use super::member_config;
use super::topics::{self, missing_topics, source_topics};
use crate::cluster;
use crate::error::StreamsError;
use crate::metrics::WorkerMetrics;
use crate::settings::{Settings, named};
use crate::shared::{Phase, Shared, inner_topics};
use crate::state::{Identity, States};
use crate::topics::{Topics, has_patterns};

/// How long a broker may take to learn of a topic that was created just before the start.
const METADATA_LAG: Duration = Duration::from_secs(3);

pub(crate) struct Launch {
    pub topology: Topology,
    pub settings: Settings,
    pub span: Span,
    /// The runtime of the application.
    pub calls: Handle,
}

/// How long an instance runs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Span {
    UntilStopped,
    ToCurrentEnd,
}

pub(super) fn prepare(launch: Launch) -> Result<(Runtime, Arc<Shared>, Identity), StreamsError> {
    let Launch { topology, settings, span, calls } = launch;
    if settings.classic.is_none() && has_patterns(&topology) {
        let problem = "streams groups cannot read topics by pattern; set group.protocol=classic";
        return Err(StreamsError::Setting(problem.into()));
    }
    let mut network = runtime::Builder::new_multi_thread();
    network.worker_threads(settings.workers.div_ceil(2)).thread_name("streams-network").enable_all();
    let network = network.build().map_err(StreamsError::system)?;
    let entropy = io::Entropy::from_system().map_err(StreamsError::system)?;
    let admin = Admin::new(named(&settings.clients.admin, "admin"));
    network.block_on(check_topics(&admin, &topology))?;
    let (topics, inner) = (Topics::new(admin.clone(), topology.clone()), inner_topics(&topology));
    let known = network.block_on(cluster::patiently(METADATA_LAG, || topics.refresh()))?;
    let mut outer = [source_topics(&topology), known.keys().cloned().collect()].concat();
    outer.retain(|topic| topology.source_of(topic).is_some() && !inner.contains(topic));
    let ends =
        || network.block_on(cluster::ends(&admin, &outer, settings.clients.consumer.1.isolation_level));
    let outer_ends = (span == Span::ToCurrentEnd).then(ends).transpose()?;
    let workers = if topology.describe().subtopologies.is_empty() { 0 } else { settings.workers };
    let mut identity = Identity::new(&entropy, workers);
    let shared = Shared {
        states: Arc::new(open_state(&topology, &settings, &mut identity)?),
        topics,
        topology,
        settings,
        admin,
        entropy,
        network: network.handle().clone(),
        calls,
        outer_ends,
        phase: watch::Sender::new(Phase::Loading),
        failure: Mutex::default(),
        reports: watch::Sender::new(vec![WorkerMetrics::default(); workers]),
        global_drops: Mutex::default(),
        endpoints: Mutex::default(),
        purgeable: Mutex::default(),
    };
    network.block_on(topics::settle(&shared, &known))?;
    for (index, id) in identity.former_member_ids.iter().enumerate() {
        let former = member_config::of(&shared, &identity.process_id, index, id);
        network.block_on(crate::group::leave_for(&shared, &former));
    }
    Ok((network, Arc::new(shared), identity))
}

pub(super) fn has_task_stores(topology: &Topology) -> bool {
    topology.describe().subtopologies.iter().any(|part| !part.stores.is_empty())
}

/// An application without stores needs no directory.
fn open_state(
    topology: &Topology,
    settings: &Settings,
    identity: &mut Identity,
) -> Result<States, StreamsError> {
    if !has_task_stores(topology) && topology.describe().global_stores.is_empty() {
        return Ok(States::default());
    }
    let path = &settings.state_dir;
    let database = Database::open(path, settings.budget.storage)?;
    let failed = |error| topology::StateError::Storage(format!("{}: {error}", path.display()).into());
    identity.continue_in(path).map_err(failed)?;
    Ok(States::of(database, topology.describe())?)
}

/// Source topics must exist. Output topics are created, if the brokers allow it.
async fn check_topics(admin: &Admin, topology: &Topology) -> Result<(), StreamsError> {
    // This fails at once if the address is wrong. The questions below would be repeated for a minute.
    admin.client().refresh(&[], AutoCreate::Forbidden).await?;
    let sinks = topology.describe().subtopologies.iter().flat_map(|part| {
        let topics = part.nodes.iter().filter_map(|node| node.sink_topic.clone());
        topics.filter(|topic| !part.repartition_sinks.contains(topic))
    });
    for (topics, creation, right) in [
        (source_topics(topology), AutoCreate::Forbidden, "READ"),
        (sinks.collect(), AutoCreate::Allowed, "WRITE (or CREATE, if it is missing)"),
    ] {
        let mut missing = Vec::new();
        for topic in topics {
            match cluster::patiently(METADATA_LAG, || admin.client().topic(&topic, creation)).await {
                Err(error) if error.code() == Some(ErrorCode::UnknownTopicOrPartition) => missing.push(topic),
                found => drop(found.map_err(|error| error.with_missing_operation(right))?),
            }
        }
        if !missing.is_empty() {
            return Err(missing_topics(missing));
        }
    }
    Ok(())
}
