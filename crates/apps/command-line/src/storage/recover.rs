//! `milena storage recover`.

mod only_voter;

use std::path::PathBuf;

use clap::Args;
use config::NodeConfig;
use io::{Clock, Disk};
use operations::arguments::OutputArguments;
use quorum::METADATA_LOG_DIRECTORY;
use quorum::recovery::{AdoptedTopic, Recovery, StoppedNode, is_taken_away, put_back};
use storage::log_dirs::DataDirectory;
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};
use types::Uuid;

use super::directory::{DirectoryState, FoundDirectory};
use super::info::problems;
use super::{NodeArguments, directories};

#[derive(Args, Clone, Debug)]
pub struct RecoverArguments {
    /// All data directories of the node, which must not be running [default: the configured directories].
    #[arg(value_name = "DIR")]
    pub directories: Vec<PathBuf>,

    /// Continue with this controller only: there is no other one, or the majority is permanently lost.
    #[arg(long)]
    pub only_voter: bool,

    /// Remove the other voters, and lose the changes that only they have.
    #[arg(long, requires = "only_voter")]
    pub yes: bool,

    /// Only show what the command would do.
    #[arg(long)]
    pub dry_run: bool,

    /// The node.
    #[command(flatten)]
    pub node: NodeArguments,

    /// The output format.
    #[command(flatten)]
    pub output: OutputArguments,
}

pub(crate) fn recover(arguments: &RecoverArguments) -> Result<(), Failure> {
    let settings = arguments.node.settings()?;
    if arguments.only_voter && settings.config.roles.is_broker_only() && !arguments.dry_run {
        let message = "process.roles is broker: only a controller can be a voter";
        return Err(Failure::usage("quorum", message));
    }
    let paths = match arguments.directories.as_slice() {
        [] => directories(&settings),
        named => named.to_vec(),
    };
    let found: Vec<FoundDirectory> = paths.iter().map(|path| FoundDirectory::look(path)).collect();
    Failure::of_all(problems(&found).iter().map(|problem| Failure::runtime("data-directory", problem)))?;
    // What has to be recovered depends on the newest batches: on their leader epochs and producer ids.
    for directory in found
        .iter()
        .filter(|it| matches!(&it.state, DirectoryState::Formatted(meta) if meta.journal.is_some()))
    {
        let note = match arguments.dry_run {
            true => "its journal is not read; a real run replays it first",
            false => {
                super::replay::replay_all(std::slice::from_ref(&directory.path)).1?;
                "its journal was replayed first, as at a start"
            }
        };
        terminal::log_output::print(format_args!("{}: {note}", directory.path.display()));
    }
    let failed = |error: &dyn std::error::Error| Failure::runtime("data-directory", error);
    let locked: Result<Vec<_>, _> = paths.iter().map(|path| DataDirectory::lock(Disk::Real, path)).collect();
    let locked = locked.map_err(|error| failed(&error))?;
    let with_metadata = paths.iter().find(|path| path.join(METADATA_LOG_DIRECTORY).is_dir());
    let metas = locked.iter().filter_map(DataDirectory::meta);
    let Some(id) = metas.clone().next().map(|meta| meta.node_id) else { return Ok(()) };
    let config = &settings.config;
    let is_dynamic = config.quorum_voters.is_empty();
    let node = StoppedNode {
        disk: Disk::Real,
        id,
        metadata_directory: with_metadata.unwrap_or(&paths[0]).clone(),
        directories: paths
            .iter()
            .cloned()
            .zip(metas.map(|meta| meta.directory_id.unwrap_or(Uuid::ZERO)))
            .collect(),
        endpoints: is_dynamic.then(|| node::controller_endpoints(config)),
        min_insync_replicas: config.properties.get("min.insync.replicas").unwrap_or("1").to_owned(),
        log: config.metadata_log.clone(),
        default_records: controller_node::default_records(),
        names_others: names_others(arguments, config),
        is_last: arguments.only_voter,
    };
    if arguments.only_voter && is_taken_away(&node) {
        if !arguments.yes || arguments.dry_run {
            let message = "an earlier recovery has removed the metadata log, so that it is copied from the other \
                           controllers: add --yes to restore it, and to continue with it";
            return Err(Failure::usage("yes", message));
        }
        put_back(&node).map_err(|error| failed(&error))?;
    }
    let recovery = Recovery::plan(node).map_err(|error| failed(&error))?;
    let is_alone = only_voter::others(&settings, recovery.quorum(), id).is_empty()
        && names_others(arguments, config) != Some(true);
    if arguments.only_voter && !(is_alone && recovery.refusal().is_some()) {
        return only_voter::make(arguments, &settings, recovery, id);
    }
    if recovery.is_needed() && recovery.is_copied().is_none() && !arguments.dry_run {
        let message = "the remaining files do not show whether the cluster has other controllers: name them in the \
                       settings of the node, with --config FILE, or add --only-voter if it has none";
        return Err(Failure::usage("quorum", message));
    }
    if recovery.is_needed() && !arguments.dry_run {
        let performed = recovery.perform(&connection::entropy()?, Clock::System.now_ms());
        performed.map_err(|error| failed(&error))?;
    }
    Report::many(items(&recovery, arguments.dry_run), View::Sentences("{name}: {outcome}"))
        .print(&arguments.output.output)
}

/// Whether the settings name other controllers; `None` if they are not those of the node.
fn names_others(arguments: &RecoverArguments, config: &NodeConfig) -> Option<bool> {
    let NodeArguments { config: file, overrides, .. } = &arguments.node;
    let are_own = arguments.directories.is_empty() || file.is_some() || !overrides.is_empty();
    match config.roles.is_broker_only() || node::has_other_controllers(config) {
        true => Some(true),
        false => are_own.then_some(false),
    }
}

pub(super) fn item(name: &str, outcome: impl Into<Value>) -> Value {
    Value::object([("name", name.into()), ("outcome", outcome.into())])
}

/// A sentence for everything that is kept, lost, restored or not restored, and the outcome.
fn items(recovery: &Recovery, dry_run: bool) -> Vec<Value> {
    let mut items = match recovery.is_copied() {
        Some(true) => copied(recovery),
        _ => restored(recovery),
    };
    items.push(item("outcome", outcome(recovery, dry_run).to_owned()));
    items
}

/// Other controllers have the metadata.
fn copied(recovery: &Recovery) -> Vec<Value> {
    let refusal = recovery.refusal().map(|refusal| item("metadata", refusal.to_string()));
    let copied = "the other controllers have it, and this node copies it from them when it starts; if they are \
                  permanently lost, add --only-voter";
    let copied = refusal.is_some().then(|| item("metadata", copied.to_owned()));
    refusal.into_iter().chain(copied).collect()
}

/// This node has all the metadata that there is.
pub(super) fn restored(recovery: &Recovery) -> Vec<Value> {
    let metadata = |outcome| item("metadata", outcome);
    let mut items = vec![metadata(format!("{} topics kept with their settings", recovery.topics_kept()))];
    if let Some(refusal) = recovery.refusal() {
        items.push(metadata(refusal.to_string()));
    }
    for damage in recovery.lost() {
        items.push(metadata(format!(
            "records from offset {} on are lost: {} is corrupt at byte {}",
            damage.offset,
            damage.path.display(),
            damage.position
        )));
    }
    if recovery.records_without_context() > 0 {
        let count = recovery.records_without_context();
        items.push(metadata(format!("{count} intact records depend on lost ones, and are lost, too")));
    }
    items.extend(
        recovery.adopted().iter().map(|topic| item(&format!("topic {}", topic.name), adopted(topic))),
    );
    items.extend(recovery.storage_modes().iter().map(|(topic, mode)| {
        item(
            &format!("topic {topic}"),
            format!("set to {}, because its logs have records in remote storage", mode.name()),
        )
    }));
    if !recovery.storage_modes().is_empty() {
        let advice = "where these topics had no retention.ms or retention.bytes left, it is set to -1, so that no default \
                      deletes their records; set both again, and check cleanup.policy and the storage mode";
        items.push(item("remote storage", advice.to_owned()));
    }
    let left = recovery.left().iter();
    items.extend(
        left.map(|left| item(&left.path.display().to_string(), format!("not restored: {}", left.reason))),
    );
    items
}

fn adopted(topic: &AdoptedTopic) -> String {
    let list = |partitions: &std::collections::BTreeSet<i32>| {
        partitions.iter().map(i32::to_string).collect::<Vec<_>>().join(", ")
    };
    let mut text = format!("restored from its directories, partitions {}", list(&topic.partitions));
    if !topic.empty.is_empty() {
        text = format!("{text}; partitions {} have no directory, and are empty now", list(&topic.empty));
    }
    if topic.is_new { format!("{text}; its settings are lost") } else { text }
}

fn outcome(recovery: &Recovery, dry_run: bool) -> &'static str {
    match (recovery.is_needed(), dry_run) {
        (false, _) => "nothing has to be repaired, and nothing was changed",
        (true, true) => "nothing was changed; without --dry-run, the command makes these changes",
        (true, false) => "the node can start now; the old files of the metadata log are kept as *.replaced",
    }
}
