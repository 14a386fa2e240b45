//! Starts and ends all nodes of a cluster, and copies their disks.

use std::path::Path;
use std::rc::Rc;

use io::Disk;
use io::disk::SimulatedDisk;
use record::Batches;

use crate::cluster::client::Client;
use crate::cluster::diskless::plan::any;
use crate::cluster::disks::copy_directory;
use crate::cluster::machine::{End, Machine};
use crate::cluster::plan::{DIRECTORIES, Plan};
use crate::cluster::waiting::until;
use crate::cluster::{Cluster, whole};

pub(super) const ENDS: [End; 3] = [End::CleanStop, End::Death, End::PowerCut];

/// Another cluster of the same run, with empty disks. Only the bucket connects the two.
pub(in crate::cluster) fn beside(first: &Cluster, plan: Plan) -> Cluster {
    Cluster {
        clock: first.clock().into(),
        bucket: first.bucket.with_own_journal(),
        trace: first.trace.clone(),
        counts: first.counts.clone(),
        violation: first.violation.clone(),
        broken: first.broken.clone(),
        ..Cluster::new(first.entropy.next_u64(), |_| plan)
    }
}

/// Starts the nodes that are down. Returns a client that knows no earlier leaders.
pub(in crate::cluster) async fn start(cluster: &Rc<Cluster>, who: &str) -> Client {
    for machine in &cluster.machines {
        machine.share_clock(cluster.clock());
        machine.start(cluster);
    }
    until(cluster, "nodes_come_up_again", || {
        let is_up =
            cluster.machines.iter().all(|it| it.served().is_some()) && whole::image(cluster).is_some();
        (!is_up).then(|| format!("a node of the {who} does not serve"))
    })
    .await;
    Client::new(cluster, who.to_owned())
}

/// The controller is the last one.
pub(in crate::cluster) async fn end(cluster: &Cluster, end: End) {
    for machine in cluster.machines.iter().rev() {
        machine.end(cluster, end).await;
    }
}

pub(super) async fn end_somehow(cluster: &Cluster) {
    end(cluster, any(&cluster.entropy, &ENDS)).await;
}

/// Removes an entry of the data directory of a machine that is down, if it has that entry.
pub(super) fn lose(cluster: &Cluster, machine: &Machine, name: &str) {
    let disk = Disk::Simulated(machine.disk());
    let root = Path::new(DIRECTORIES[0]);
    let path = root.join(name);
    if disk.exists(&path) {
        cluster.trace.line("operator", &format!("node {} loses {name}", machine.id));
        disk.remove_directory(&path).and_then(|()| disk.sync_directory(root)).expect("the disk works");
        cluster.counts.borrow_mut().directories_lost += 1;
    }
}

/// Snapshots of all disks at one moment.
pub(in crate::cluster) fn copy_disks(cluster: &Cluster) -> Vec<SimulatedDisk> {
    cluster.machines.iter().map(|machine| copy(&machine.disk())).collect()
}

/// Gives the machines, which are down, copies of these disks.
pub(super) fn insert_disks(cluster: &Cluster, disks: &[SimulatedDisk]) {
    cluster.machines.iter().zip(disks).for_each(|(machine, disk)| machine.replace_disk(copy(disk)));
}

fn copy(original: &SimulatedDisk) -> SimulatedDisk {
    let copy = SimulatedDisk::default();
    let [from, to] = [original, &copy].map(|it| Disk::Simulated(it.clone()));
    copy_directory(&from, &to, Path::new(DIRECTORIES[0])).expect("the disks work");
    copy
}

/// The end of the longest replica of a partition.
pub(super) fn log_end(disks: &[SimulatedDisk], partition: &str) -> i64 {
    let directory = Path::new(DIRECTORIES[0]).join(partition);
    let end_on = |disk: &SimulatedDisk| {
        let disk = Disk::Simulated(disk.clone());
        let last = disk
            .read_directory(&directory)
            .ok()?
            .into_iter()
            .map(|it| it.name)
            .filter(|it| it.ends_with(".log"))
            .max()?;
        let batches = Batches::new(disk.read(&directory.join(&last)).ok()?.into()).map_while(Result::ok);
        batches.last().map(|it| it.last_offset().0 + 1).or_else(|| last.strip_suffix(".log")?.parse().ok())
    };
    disks.iter().filter_map(end_on).max().unwrap_or(0)
}
