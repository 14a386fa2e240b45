//! `milena start --join HOST:PORT`: creates a new node of the cluster in an empty directory.
//!
//! The settings from the cluster are saved in the directory as `server.properties`, which Apache Kafka can read, too. Every later
//! start with this directory reads them. A later start with the same `--join` does not contact the cluster again.

mod claim;
mod cluster_facts;
mod controller_role;
mod peer_settings;
mod place;
mod refusal;
mod replacement;
mod settings_file;

use std::fmt::Display;
use std::path::{Path, PathBuf};
use std::time::Duration;

use config::Properties;
use io::{Clock, Disk};
use operations::arguments::value;
use quorum::format::{Bootstrap, FormatOptions, NewQuorum, format_fresh};
use storage::checkpoint::MetaProperties;
use storage::log_dirs::DataDirectory;
use terminal::failure::Failure;
use tokio::time::Instant;
use types::NodeId;

use self::cluster_facts::ClusterFacts;
use self::place::Place;
use self::refusal::refused;
use self::settings_file::NewBroker;
use crate::joined_directory::default_directory;
use crate::settings;
use crate::start_arguments::StartArguments;

pub(crate) use self::refusal::CODES;

/// Keys that the cluster or the directory determines.
const DECIDED: &[&str] = &[
    "process.roles",
    "log.dir",
    "log.dirs",
    "metadata.log.dir",
    "controller.quorum.voters",
    "controller.quorum.bootstrap.servers",
    "controller.listener.names",
];

/// The solution if the cluster needs settings that a join cannot determine.
const OWN_SETTINGS: &str = "write the settings of the broker into a file: milena start --config FILE";

/// How long a cluster may take until its first broker accepts connections, and the pause between two attempts.
const FIRST_ANSWER: Duration = Duration::from_secs(15);
const PAUSE: Duration = Duration::from_millis(100);

/// A broker that has just joined, and may as well have another id. Who has its id meanwhile has joined at the same time, and keeps it.
pub(crate) struct Newcomer {
    port: u16,
}

/// Makes the data directory that of a new broker, unless an earlier start has done so. Returns `None` if the broker has to keep its id.
pub(crate) fn join(address: &str, arguments: &StartArguments) -> Result<Option<Newcomer>, Failure> {
    let directory = data_directory(arguments)?;
    if place::look(&Disk::Real, &directory)? == Place::Joined {
        return Ok(None);
    }
    let failed = |error: &dyn Display| refused_directory(&directory, error);
    let (facts, node_id) = choose_id(address, arguments)?;
    let mut locked = [DataDirectory::lock(Disk::Real, &directory).map_err(|error| failed(&error))?];
    let port = arguments.port.or(settings_file::plaintext_port(&overrides(arguments)?));
    let port = port.unwrap_or_else(|| claim::free_port(facts.own_address));
    // Before the directory is somebody's: one without settings could not be started again.
    let settings = write_settings(&directory, arguments, &facts, node_id, port)?;
    let quorum = match settings.get("process.roles") {
        Some("broker") => NewQuorum::Static,
        // The quorum is dynamic, although its log may start as a static one whose leader does not know this node.
        _ => NewQuorum::Voters(facts.voters_without(node_id)),
    };
    let cluster_id = facts.cluster_id;
    let options =
        FormatOptions { cluster_id: cluster_id.clone(), node_id, quorum, bootstrap: Bootstrap::None };
    let entropy = connection::entropy()?;
    format_fresh(&Disk::Real, &mut locked, &options, &entropy, Clock::System.now_ms())
        .map_err(|error| failed(&error))?;
    tracing::info!(node = node_id.0, cluster_id, directory = %directory.display(), "joins the cluster");
    Ok(arguments.replace.is_none().then_some(Newcomer { port }))
}

impl Newcomer {
    /// Gives the broker the next free id.
    pub(crate) fn take_another_id(&self, address: &str, arguments: &StartArguments) -> Result<(), Failure> {
        let directory = data_directory(arguments)?;
        let failed = |error: &dyn Display| refused_directory(&directory, error);
        let (facts, node_id) = choose_id(address, arguments)?;
        write_settings(&directory, arguments, &facts, node_id, self.port)?;
        let meta = MetaProperties::read(&Disk::Real, &directory).map_err(|error| failed(&error))?;
        let meta = meta.ok_or_else(|| failed(&"it has no meta.properties any more"))?;
        MetaProperties { node_id, synced_epoch: None, ..meta }
            .write(&Disk::Real, &directory)
            .map_err(|error| failed(&error))?;
        tracing::info!(
            node = node_id.0,
            "another broker has joined with the same id: this one takes the next"
        );
        Ok(())
    }
}

/// Asks the cluster, and chooses an id that nobody has.
fn choose_id(address: &str, arguments: &StartArguments) -> Result<(ClusterFacts, NodeId), Failure> {
    let overrides = overrides(arguments)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(|error| Failure::runtime("threads", error))?;
    let mut facts = connection::block_on(&runtime, ask_patiently(address, arguments.replace, &overrides))?;
    loop {
        let node_id = facts.id_for(overrides.get("node.id"), arguments.replace)?;
        if arguments.replace.is_some() || claim::id(&facts, node_id) {
            return Ok((facts, node_id));
        }
        facts.other_ids.insert(node_id);
    }
}

/// Asks the cluster. Its first node may be starting at this moment, too.
async fn ask_patiently(
    address: &str,
    replace: Option<i32>,
    own: &Properties,
) -> Result<ClusterFacts, Failure> {
    let begun = Instant::now();
    let mut is_told = false;
    loop {
        match cluster_facts::ask(address, replace, own).await {
            Err(failure) if failure.is_unreachable() && begun.elapsed() < FIRST_ANSWER => {
                if !std::mem::replace(&mut is_told, true) {
                    tracing::info!(address, "waits for a broker of the cluster");
                }
                tokio::time::sleep(PAUSE).await;
            }
            answered => return answered,
        }
    }
}

fn write_settings(
    directory: &Path,
    arguments: &StartArguments,
    facts: &ClusterFacts,
    node_id: NodeId,
    port: u16,
) -> Result<Properties, Failure> {
    let overrides = overrides(arguments)?;
    let broker = NewBroker {
        node_id,
        directory,
        listener: settings_file::listener(facts.own_address, port),
        port: arguments.port,
        facts,
        overrides: &overrides,
    };
    if let Some(old) = settings_file::predecessor(&broker).filter(|_| arguments.replace.is_none()) {
        let (id, address) = (old.id, old.address());
        tracing::warn!(
            "node {id} is registered at {address}, too. This broker joins as the new node {node_id}, and does not take over the replicas \
             of node {id}. To replace a node {id} that has lost its disks: milena node drain {node_id}, stop this broker, milena node \
             unregister {node_id}, and start it with an empty directory and --replace {id}"
        );
    }
    let properties = with_roles(&broker, arguments)?;
    settings_file::write(directory, &properties).map_err(|error| refused_directory(directory, &error))?;
    Ok(properties)
}

/// The settings of the node, with a controller if the quorum needs one.
fn with_roles(broker: &NewBroker<'_>, arguments: &StartArguments) -> Result<Properties, Failure> {
    let (facts, id, properties) = (broker.facts, broker.node_id, settings_file::properties(broker));
    let Some(key) = controller_role::voting_key(facts, id, broker.overrides) else { return Ok(properties) };
    let combined = match arguments.broker_only {
        true if !facts.is_voter(id) => return Ok(properties),
        true => Err("--broker-only is set".to_owned()),
        false => controller_role::added(&properties, facts, key),
    };
    combined.or_else(|reason| {
        if facts.is_voter(id) {
            let message = format!("node {id} was a controller, and this node cannot be one: {reason}");
            let help = format!("pass its settings with --config FILE, or remove its vote: milena node unregister {id} --controller");
            return Err(refused("join-replace", message, &help));
        }
        tracing::warn!(reason, "this node joins only as a broker, although the cluster has fewer than three controllers");
        Ok(properties)
    })
}

fn refused_directory(directory: &Path, error: &dyn Display) -> Failure {
    refused(
        "join-directory",
        format!("{}: {error}", directory.display()),
        "choose another directory: --data-dir DIR",
    )
}

/// `--data-dir`, or where the node keeps its data without it: in a container, in the volume.
fn data_directory(arguments: &StartArguments) -> Result<PathBuf, Failure> {
    let written = || settings::written(arguments, "log.dirs").filter(|names| !names.contains(','));
    let named = arguments.data_dir.clone().or_else(|| written().map(PathBuf::from));
    let directory = named.unwrap_or_else(default_directory);
    std::path::absolute(&directory).map_err(|error| refused_directory(&directory, &error))
}

/// The settings of `--config` and `--override`, for this start and all later ones.
fn overrides(arguments: &StartArguments) -> Result<Properties, Failure> {
    let mut overrides = match &arguments.config {
        Some(path) => of_file(path)?,
        None => Properties::default(),
    };
    for assignment in &arguments.overrides {
        let (key, value) =
            value::parse_override(assignment).map_err(|error| Failure::usage("config-override", error))?;
        overrides.set(&key, &value);
    }
    match DECIDED.iter().find(|key| overrides.get(key).is_some()) {
        None => Ok(overrides),
        Some(key) => {
            let message = format!("{key} cannot be set with --join, which gets it from the cluster");
            Err(refused("join-settings", message, OWN_SETTINGS))
        }
    }
}

fn of_file(path: &Path) -> Result<Properties, Failure> {
    let failed = |error: &dyn Display| Failure::usage("config-file", format!("{}: {error}", path.display()));
    let text = std::fs::read(path).map_err(|error| failed(&error))?;
    Properties::parse(&text).map_err(|error| failed(&error))
}
