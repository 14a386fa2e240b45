//! `milena storage recover --only-voter`: a quorum whose majority is lost continues with one controller.

use std::time::Duration;

use controller_node::{Controller, ControllerSettings, PartitionLimit};
use io::{Clock, Entropy};
use metadata::{ImageLoader, MetadataRecord};
use quorum::recovery::{FoundQuorum, Recovery};
use terminal::failure::Failure;
use terminal::output::{Report, Value, View, words};
use types::NodeId;

use super::{RecoverArguments, item, restored};
use crate::settings::NodeSettings;

/// Tells what would be lost, and does it if `--yes` was given.
pub(super) fn make(
    arguments: &RecoverArguments,
    settings: &NodeSettings,
    mut recovery: Recovery,
    node: NodeId,
) -> Result<(), Failure> {
    let others = others(settings, recovery.quorum(), node);
    let is_done = !recovery.is_needed() && others.is_empty() && recovery.quorum().has_voter(node);
    let is_confirmed = arguments.yes && !arguments.dry_run && !is_done;
    let mut items = if recovery.is_needed() { restored(&recovery) } else { Vec::new() };
    if is_confirmed {
        let entropy: Entropy = connection::entropy()?;
        if recovery.is_needed() {
            let repaired = recovery.repaired(&entropy, Clock::System.now_ms());
            recovery = repaired.map_err(|error| Failure::runtime("data-directory", error))?;
        }
        let endpoints = node::controller_endpoints(&settings.config);
        let fenced = without_lost_brokers(settings, recovery.quorum(), node);
        let made = recovery.make_only_voter(endpoints, &fenced, &entropy, Clock::System.now_ms());
        made.map_err(|error| Failure::runtime("data-directory", error))?;
    }
    items.extend(log_items(recovery.quorum()));
    if !is_done {
        items.extend(loss_items(&others));
    }
    if recovery.quorum().voters.is_none() {
        items.push(item("settings", settings_to_change(settings, node)));
    }
    let outcome = match (is_done, is_confirmed) {
        (true, _) => format!("node {node} is the only voter already, and nothing was changed"),
        (_, true) => format!(
            "node {node} is the only voter, and can start now; the old files of the metadata log are kept as *.replaced"
        ),
        _ => format!("nothing was changed; with --yes, node {node} becomes the only voter"),
    };
    items.push(item("outcome", outcome));
    Report::many(items, View::Sentences("{name}: {outcome}")).print(&arguments.output.output)?;
    match is_done || is_confirmed || arguments.dry_run {
        true => Ok(()),
        false => Err(Failure::usage("yes", format!("add --yes to remove the other voters of node {node}"))),
    }
}

/// The records that fence the brokers on the nodes of the other voters.
fn without_lost_brokers(settings: &NodeSettings, found: &FoundQuorum, node: NodeId) -> Vec<MetadataRecord> {
    let config = &settings.config;
    let settings = ControllerSettings {
        cluster_id: config.cluster_id.clone().unwrap_or_default(),
        node_id: node,
        num_partitions: config.topics.num_partitions,
        default_replication_factor: 1,
        partition_limit: PartitionLimit::NONE,
        file_names_ignore_case: false,
        delete_topic_enable: config.topics.delete_topic_enable,
        broker_session_timeout: Duration::ZERO,
        properties: config.properties.clone(),
    };
    let mut controller = Controller::new(settings, ImageLoader::new(found.image.clone()));
    controller.fence_lost_brokers(&found.other_nodes(node))
}

/// What this controller has.
fn log_items(found: &FoundQuorum) -> Vec<Value> {
    let last = match found.last_record_ms {
        1.. => format!("; its last change is from {}", words::time_ms(found.last_record_ms)),
        _ => String::new(),
    };
    let (offset, epoch) = (found.end.offset, found.end.epoch);
    let end = format!("the log ends at offset {offset}, in epoch {epoch}{last}");
    let committed = format!(
        "certainly committed up to offset {} (its newest snapshot); later records are kept, too",
        found.committed
    );
    vec![item("metadata", end), item("metadata", committed)]
}

/// What is removed.
fn loss_items(others: &[String]) -> Vec<Value> {
    let mut items: Vec<Value> =
        others.iter().map(|voter| item(&format!("voter {voter}"), "is removed")).collect();
    let lost = "changes of topics, settings, users and access rules that only the removed voters have";
    items.push(item("lost", lost.to_owned()));
    let compare = "the same command with --dry-run shows the logs of the other remaining nodes, also of brokers; the \
                   one with the largest epoch, and then the largest offset, has lost the fewest records";
    items.push(item("compare", compare.to_owned()));
    items
}

/// The other voters. A static quorum has them in its settings, which may name fewer already.
pub(super) fn others(settings: &NodeSettings, found: &FoundQuorum, node: NodeId) -> Vec<String> {
    let noted = found.others(node);
    if found.voters.is_some() || !found.static_voters.is_empty() {
        return noted;
    }
    let voters = settings.config.quorum_voters.iter().map(|voter| voter.id);
    voters.filter(|id| *id != node).map(|id| id.to_string()).collect()
}

fn settings_to_change(settings: &NodeSettings, node: NodeId) -> String {
    let own = settings.config.quorum_voters.iter().find(|voter| voter.id == node);
    let address = own.map_or_else(|| "HOST:PORT".to_owned(), |voter| voter.address.to_string());
    format!(
        "set controller.quorum.voters={node}@{address} on this node before it starts, and then on all others"
    )
}
