//! `milena node unregister`.

use clap::Args;
use client::ClientError;
use client::admin::{Admin, ClusterDescription, FencedBrokers, QuorumDescription};
use operations::arguments::ChangeArguments;
use operations::caller::Caller;
use operations::{completion, missing, rights};
use terminal::failure::{Failure, FailureClass};
use terminal::output::{Report, Value, View};
use types::{ErrorCode, NodeId};

use super::{facts, only_replicas, votes};

#[derive(Args, Clone, Debug)]
pub struct UnregisterArguments {
    /// The node's id. A running broker cannot be removed; a running controller can.
    #[arg(value_name = "ID", add = completion::nodes())]
    pub node: i32,

    /// Remove only the node's controller, and leave its broker. The second-to-last voter has to be removed while
    /// it runs.
    #[arg(long)]
    pub controller: bool,

    /// On a terminal, do not ask before removing a broker that has the only complete replica of a partition.
    #[arg(long)]
    pub yes: bool,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(crate) fn unregister(arguments: &UnregisterArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (node, is_dry) = (NodeId(arguments.node), arguments.change.dry_run);
    let had_vote = caller.ask(&arguments.change.ask, async |admin| {
        let cluster = admin.describe_cluster(FencedBrokers::Included).await?;
        let broker = cluster.nodes.iter().find(|known| known.id == node && !arguments.controller);
        if broker.is_some() {
            check_broker(admin, caller, &cluster, arguments).await?;
        }
        // A broker can be removed without the right to see the quorum.
        let quorum = match admin.describe_quorum().await {
            Err(error) if arguments.controller => return Err(error.into()),
            quorum => quorum.ok(),
        };
        let vote = quorum
            .as_ref()
            .and_then(|quorum| Some((quorum.voters.iter().find(|it| it.node == node)?, quorum)));
        let removed_vote = match vote.map(|(voter, quorum)| (voter, why_it_stays(quorum, node))) {
            Some((_, Some(reason))) if broker.is_none() => {
                return Err(Failure::new(FailureClass::Refused, "voter", reason));
            }
            Some((_, Some(reason))) => {
                caller.advise(reason);
                None
            }
            Some((voter, None)) => Some(voter.directory_id),
            None => None,
        };
        if let Some((_, quorum)) = vote.filter(|_| arguments.controller && removed_vote.is_some()) {
            expect_vote_stays_away(admin, &cluster, quorum, node).await?;
        }
        let is_known = broker.is_some() || removed_vote.is_some();
        if is_dry {
            rights::on_cluster(admin, rights::ALTER).await?;
            return if is_known { Ok(removed_vote.is_some()) } else { Err(missing::broker(node, &cluster)) };
        }
        if let Some(directory) = removed_vote {
            admin.remove_voter(node, directory).await?;
        }
        let was_controller =
            (vote.is_none() || removed_vote.is_some()) && forget_controller(admin, node).await?;
        if broker.is_some() || !(is_known || was_controller || arguments.controller) {
            admin.unregister_broker(node).await?;
        } else if !is_known && !was_controller {
            return Err(Failure::not_found(
                "node",
                format!("node {node} is no controller: milena cluster quorum"),
            ));
        }
        Ok(removed_vote.is_some())
    })?;
    let item = Value::object([
        ("name", node.to_string().into()),
        ("outcome", arguments.change.done("unregistered").into()),
        ("was_voter", had_vote.into()),
    ]);
    let view = match (arguments.controller, had_vote) {
        (true, _) => "controller {name} {outcome}",
        (false, true) => "node {name} {outcome}, also as a controller",
        (false, false) => "node {name} {outcome}",
    };
    caller.show(&arguments.change.ask, Report::one(item, View::Sentences(view)))
}

/// Refuses a broker that runs, and tells which records the cluster gives up with a stopped one.
async fn check_broker(
    admin: &Admin,
    caller: &Caller<'_>,
    cluster: &ClusterDescription,
    arguments: &UnregisterArguments,
) -> Result<(), Failure> {
    let node = NodeId(arguments.node);
    let Some(only_replicas) = only_replicas::of(admin, node).await else {
        return expect_stopped(cluster, node);
    };
    caller.warn(format!(
        "{only_replicas}\nThese records are out of reach without node {node}. To keep them, run milena node drain {node} while the node runs"
    ));
    expect_stopped(cluster, node)?;
    if arguments.yes || arguments.change.dry_run {
        return Ok(());
    }
    let declined = format!("node {node} stays registered; --yes unregisters it without the question");
    caller.confirm(&format!("Unregister node {node} anyway?"), &declined)?;
    // The node may have been started while the question was open.
    expect_stopped(&admin.describe_cluster(FencedBrokers::Included).await?, node)
}

/// Kafka also removes running brokers, which then register again, or continue without a registration.
fn expect_stopped(cluster: &ClusterDescription, node: NodeId) -> Result<(), Failure> {
    let Some(running) = cluster.nodes.iter().find(|it| it.id == node && !it.is_fenced) else { return Ok(()) };
    let message = format!("node {node} is in service at {}: stop it first", running.address());
    Err(Failure::new(FailureClass::Refused, "in-service", message))
}

/// The active controller returns its vote to a joined node in service, rather than leave an even number of voters.
async fn expect_vote_stays_away(
    admin: &Admin,
    cluster: &ClusterDescription,
    quorum: &QuorumDescription,
    node: NodeId,
) -> Result<(), Failure> {
    let is_running = cluster.nodes.iter().any(|it| it.id == node && !it.is_fenced);
    if !is_running || quorum.voters.len().is_multiple_of(2) {
        return Ok(());
    }
    if !facts::of(admin, &[node]).await.values().any(|it| it.asks_for_vote && !it.is_cordoned) {
        return Ok(());
    }
    let message = format!(
        "node {node} has joined as a controller, and would get its vote back: drain it or stop it first"
    );
    Err(Failure::new(FailureClass::Refused, "voter", message))
}

/// Why a voter cannot be removed.
fn why_it_stays(quorum: &QuorumDescription, node: NodeId) -> Option<String> {
    if quorum.voters.len() == 1 {
        Some(format!("node {node} is the only controller"))
    } else if votes::is_static(quorum) {
        Some(format!(
            "node {node} stays a voter while controller.quorum.voters counts: milena feature set kraft.version=1"
        ))
    } else {
        None
    }
}

/// Removes the registration of a controller; false if there is none, or the cluster cannot remove any (KIP-1312).
async fn forget_controller(admin: &Admin, node: NodeId) -> Result<bool, ClientError> {
    match admin.unregister_controller(node).await {
        Ok(()) => Ok(true),
        Err(ClientError::UnsupportedApi { .. }) => Ok(false),
        Err(error) => match error.code() {
            Some(ErrorCode::ControllerIdNotRegistered | ErrorCode::UnsupportedVersion) => Ok(false),
            _ => Err(error),
        },
    }
}
