//! The voters of several controllers: how they are defined, how they change under way, and what must hold for them.

use std::collections::BTreeMap;
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use io::Disk;
use protocol::Request;
use protocol::messages::add_raft_voter_request::{AddRaftVoterRequest, Listener};
use protocol::messages::remove_raft_voter_request::RemoveRaftVoterRequest;
use quorum::format::{Bootstrap, FormatOptions, NewQuorum, Voters, format_if_fresh};
use quorum::{Endpoints, ReplicaKey};
use storage::log_dirs::DataDirectory;
use tokio::time::sleep;
use types::{ErrorCode, LeaderEpoch, NodeId, Offset, Uuid};

use super::Cluster;
use super::client::{Client, error_code};
use super::network::Place;
use super::plan::{CONTROLLER_PORT, host};
use super::waiting::RECOVERY_MAX;
use crate::invariants::Violation;
use crate::simulation::BEGIN_MS;

/// The controllers' listener.
const LISTENER: &str = "CONTROLLER";
/// The pause between two attempts to change the voters.
const BACKOFF: Duration = Duration::from_millis(100);
/// How often the controllers are looked at.
const LOOK: Duration = Duration::from_millis(20);

/// The data directory of a controller.
fn directory_id(id: Place) -> Uuid {
    Uuid::from_halves(8, id as u64)
}

/// Formats the disks of the controllers of a dynamic quorum with its first voters.
pub(super) fn format(cluster: &Cluster) {
    if !cluster.plan.quorum.is_some_and(|quorum| quorum.is_dynamic) {
        return;
    }
    let voter = |id: Place| {
        let key = ReplicaKey::new(NodeId(id), directory_id(id));
        (key, Endpoints::single(LISTENER, &host(id), CONTROLLER_PORT))
    };
    let voters: Voters = cluster.plan.controllers().map(voter).collect();
    for id in cluster.plan.controllers() {
        let new = cluster.machine(id).disk();
        let disk = Disk::Simulated(new.clone());
        let options = FormatOptions {
            cluster_id: cluster.plan.cluster_id.clone(),
            node_id: NodeId(id),
            quorum: NewQuorum::Voters(voters.clone()),
            bootstrap: Bootstrap::InSnapshot(controller_node::default_records()),
        };
        let directory = DataDirectory::lock(disk.clone(), Path::new("/data")).expect("the disk is empty");
        format_if_fresh(&disk, &mut [directory], &options, &cluster.entropy, BEGIN_MS)
            .expect("the disk works");
        new.release_locks();
    }
}

/// Removes a controller from the voters, and adds it again after a while.
pub(super) async fn leave_and_return(cluster: &Rc<Cluster>, id: Place, away: Duration) {
    let is_voter = cluster.plan.controllers().contains(&id);
    if !is_voter || !cluster.plan.quorum.is_some_and(|quorum| quorum.is_dynamic) {
        return;
    }
    let mut admin = Client::new(cluster, format!("voters-{id}"));
    let (voter_id, voter_directory_id) = (id, directory_id(id));
    let cluster_id = Some(cluster.plan.cluster_id.clone());
    let removal = RemoveRaftVoterRequest { cluster_id, voter_id, voter_directory_id, ..Default::default() };
    // The last voter cannot be removed: it is called unknown, too.
    change(&mut admin, &removal, |answer| answer.error_code, ErrorCode::VoterNotFound).await;
    sleep(away).await;
    let endpoint =
        Listener { name: LISTENER.to_owned(), host: host(id), port: CONTROLLER_PORT, ..Default::default() };
    let addition = AddRaftVoterRequest {
        cluster_id: Some(cluster.plan.cluster_id.clone()),
        timeout_ms: 1_000,
        voter_id,
        voter_directory_id,
        listeners: vec![endpoint],
        ..Default::default()
    };
    change(&mut admin, &addition, |answer| answer.error_code, ErrorCode::DuplicateVoter).await;
}

/// Repeats a request until the voters are as it wants: then it succeeds, or is refused with `is_so`.
async fn change<R: Request>(
    admin: &mut Client,
    request: &R,
    code: fn(&R::Response) -> i16,
    is_so: ErrorCode,
) {
    let (cluster, api) = (admin.cluster.clone(), R::API);
    let began = cluster.now();
    loop {
        let node = admin.draw_node();
        let answer = admin.call(node, request).await.map(|answer| error_code(code(&answer)));
        if let Ok(error) = answer {
            admin.tell(&format!("{api}: {}", error.name()));
            if error == ErrorCode::None || error == is_so {
                cluster.counts.borrow_mut().voter_changes += u64::from(error == ErrorCode::None);
                return;
            }
        }
        if cluster.now() > began + RECOVERY_MAX {
            let detail = format!("{} for {RECOVERY_MAX:?}: {api}: {answer:?}", admin.who);
            return cluster.fail(Violation::new("voters_can_be_changed", detail));
        }
        admin.pause(BACKOFF).await;
    }
}

/// Looks at the controllers all the time: an epoch has one leader, and each leader has all committed metadata.
pub(super) async fn watch(cluster: Rc<Cluster>) {
    let mut leaders: BTreeMap<LeaderEpoch, NodeId> = BTreeMap::new();
    let mut committed = (LeaderEpoch(0), Offset(0));
    loop {
        sleep(LOOK).await;
        if cluster.is_rewound.get() {
            return;
        }
        for machine in &cluster.machines {
            let Some(controllers) = machine.served().and_then(|served| served.controllers) else { continue };
            let info = controllers.controller.quorum();
            let Some(leader) = info.leader_id else { continue };
            let known = *leaders.entry(info.epoch).or_insert(leader);
            if known != leader {
                let detail = format!("epoch {}: {known} and {leader}", info.epoch);
                cluster.fail(Violation::new("an_epoch_has_one_leader", detail));
            }
            if leader != NodeId(machine.id) {
                continue;
            }
            if info.epoch >= committed.0 && info.log_end < committed.1 {
                let detail = format!(
                    "node {leader} leads epoch {} up to {}, and {} was committed in epoch {}",
                    info.epoch, info.log_end, committed.1, committed.0
                );
                cluster.fail(Violation::new("committed_metadata_stays", detail));
            }
            if let Some(end) = info.high_watermark.filter(|end| *end > committed.1) {
                committed = (info.epoch.max(committed.0), end);
            }
        }
    }
}
