//! Moves between the data directories of a broker (KIP-113).

use std::collections::BTreeMap;
use std::time::Duration;

use client::admin::Admin;
use tokio::time::{Instant, sleep};
use types::{ErrorCode, NodeId, TopicPartition};

use super::plan::{self, Directories, Plan};
use super::refuse;
use crate::exception::{Outcome, failed};
use crate::print::{joined, plural};
use crate::say;
use crate::syntax::Options;

/// Where the logs on the brokers that a plan gives directories are, and the copies that are to replace some.
pub(super) struct Places {
    current: Directories,
    future: Directories,
}

impl Places {
    pub(super) async fn of(admin: &Admin, plan: &Plan) -> Outcome<Self> {
        let mut places = Self { current: Directories::new(), future: Directories::new() };
        for (replica, path, log) in
            plan::logs(admin, plan.directories.keys().map(|(_, broker)| *broker).collect()).await?
        {
            if log.is_future { &mut places.future } else { &mut places.current }.insert(replica, path);
        }
        Ok(places)
    }

    /// The replicas of the plan that are being moved, with the directories that they come from.
    pub(super) fn moving(&self, plan: &Plan) -> Directories {
        let moving = plan.directories.keys().filter(|replica| self.future.contains_key(replica));
        moving.filter_map(|replica| Some((replica.clone(), self.current.get(replica)?.clone()))).collect()
    }

    /// Prints a line for each replica of the plan. Returns whether none is moving or missing.
    pub(super) fn verify(&self, plan: &Plan) -> bool {
        let state = |(partition, broker, path): (&TopicPartition, NodeId, &String)| {
            let replica = (partition.clone(), broker);
            match (self.current.get(&replica), self.future.get(&replica)) {
                (None, _) => format!(
                    "Partition {partition} is not found in any live log dir on broker {broker}. There is likely an offline log \
                     directory on the broker."
                ),
                (_, Some(future)) if future == path => {
                    format!("Reassignment of replica {partition}-{broker} is still in progress.")
                }
                (_, Some(future)) => {
                    format!(
                        "Partition {partition} on broker {broker} is being moved to log dir {future} instead of {path}."
                    )
                }
                (Some(place), None) if place == path => {
                    format!("Reassignment of replica {partition}-{broker} completed successfully.")
                }
                (Some(place), None) => {
                    format!(
                        "Partition {partition} on broker {broker} is not being moved from log dir {place} to {path}."
                    )
                }
            }
        };
        say!("{}", joined(by_broker(&plan.directories).into_iter().map(state), "\n"));
        plan.directories
            .keys()
            .all(|replica| self.current.contains_key(replica) && !self.future.contains_key(replica))
    }
}

/// Begins the moves. Replicas that a broker does not have yet are asked for again, until `--timeout` has passed.
pub(super) async fn begin(admin: &Admin, options: &Options, mut pending: Directories) -> Outcome {
    let timeout_ms = options.number::<i64>("timeout")?.unwrap_or(10_000);
    let (began, timeout) = (Instant::now(), Duration::from_millis(timeout_ms.max(0).unsigned_abs()));
    loop {
        let mut paths: BTreeMap<NodeId, BTreeMap<TopicPartition, String>> = BTreeMap::new();
        for ((partition, broker), path) in &pending {
            paths.entry(*broker).or_default().insert(partition.clone(), path.clone());
        }
        let mut begun = Directories::new();
        for (broker, paths) in paths {
            for (partition, outcome) in admin.alter_replica_log_dirs(broker, &paths).await? {
                match outcome {
                    Ok(()) => begun.extend(pending.remove_entry(&(partition, broker))),
                    Err(error) if error.code() == Some(ErrorCode::ReplicaNotAvailable) => {}
                    Err(_) => return Err(failed(format!("Failed to alter dir for {partition}-{broker}"))),
                }
            }
        }
        for (partition, broker, path) in by_broker(&begun) {
            say!(
                "Successfully started moving log directory to {path} for replica {partition} with broker {broker} "
            );
        }
        if pending.is_empty() {
            return Ok(());
        }
        if began.elapsed() >= timeout {
            let replicas =
                by_broker(&pending).into_iter().map(|(partition, broker, _)| format!("{partition}-{broker}"));
            let (plural, replicas) = (plural(pending.len()), joined(replicas, ","));
            return Err(refuse(format!(
                "Timed out before log directory move{plural} could be started for: {replicas}"
            )));
        }
        sleep(Duration::from_millis(100)).await;
    }
}

fn by_broker(directories: &Directories) -> Vec<(&TopicPartition, NodeId, &String)> {
    let mut all: Vec<_> =
        directories.iter().map(|((partition, broker), path)| (partition, *broker, path)).collect();
    all.sort_by_key(|(_, broker, _)| *broker);
    all
}
