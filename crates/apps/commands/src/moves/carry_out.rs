//! Begins the work of a command, and waits for its end.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use balance::{Disks, Move};
use client::ClientError;
use client::admin::{Admin, ElectionType, Outcomes};
use terminal::failure::Failure;
use terminal::output::words;
use tokio::time::{Instant, sleep};
use types::{ColdCollect, ColdSort, ErrorCode, NodeId, TopicPartition};

use super::copies::{self, Copying};
use super::look::Look;
use super::throttle::{self, Rate};
use super::work::Work;
use super::{cordon, some_of};
use crate::caller::{Caller, Progress};

/// The partitions in one request to the controller: its records have to fit into one batch.
pub(super) const PARTITIONS_MAX: usize = 1_000;
/// The least time between two looks; a large cluster is asked less often.
const PAUSE: Duration = Duration::from_millis(250);
/// The time between two lines of progress.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);
/// After so long without progress, the possible causes are named.
const STALL: Duration = Duration::from_secs(60);
/// How long the cluster may give no answer, before the command leaves the moves to themselves.
const OUTAGE_MAX: Duration = Duration::from_secs(300);

/// Keeps the way back, and begins.
pub(crate) async fn begin_undoably(
    admin: &Admin,
    caller: &Caller<'_>,
    look: &Look,
    work: &Work,
    rate: Rate,
) -> Result<(), Failure> {
    if !work.is_empty() {
        caller.keep_moves(&look.cluster.cluster_id, work.note());
    }
    begin(admin, look, work, rate).await
}

/// Sets the cordons and the throttles, and begins all moves.
pub(crate) async fn begin(admin: &Admin, look: &Look, work: &Work, rate: Rate) -> Result<(), Failure> {
    for (node, [_, paths]) in &work.cordons {
        cordon::set(admin, *node, paths).await?;
    }
    if !work.shifts.is_empty() || work.moves.iter().any(|it| it.adding().next().is_some()) {
        throttle::set(admin, look, &work.moves, rate).await?;
    }
    let mut refusals = Vec::new();
    choose_disks(admin, look, &work.moves).await?;
    for some in work.moves.chunks(PARTITIONS_MAX) {
        let replicas = some.iter().map(|it| (it.partition.clone(), Some(it.to.clone()))).cold_collect();
        refusals.extend(refused(admin.alter_reassignments(&replicas).await?));
    }
    let mut shifts: BTreeMap<NodeId, BTreeMap<TopicPartition, String>> = BTreeMap::new();
    work.shifts
        .iter()
        .for_each(|it| _ = shifts.entry(it.node).or_default().insert(it.partition.clone(), it.to.clone()));
    for (node, paths) in shifts {
        refusals.extend(refused(admin.alter_replica_log_dirs(node, &paths).await?));
    }
    Failure::of_all(refusals)
        .map_err(|failure| failure.with("other moves may have begun: milena balance --wait, or --undo"))
}

/// Tells brokers with several directories where to create their new replicas.
async fn choose_disks(admin: &Admin, look: &Look, moves: &[Move]) -> Result<(), ClientError> {
    let mut largest_first: Vec<&Move> = moves.iter().collect();
    largest_first.cold_sort_by_key(|it| std::cmp::Reverse(it.bytes));
    for (node, report) in &look.reports {
        let mut disks = Disks::new(&report.directories);
        if disks.has_choice() {
            let arriving = largest_first.iter().filter(|it| it.adding().any(|id| id == *node));
            let paths =
                arriving.filter_map(|it| Some((it.partition.clone(), disks.choose(it.bytes)?.to_owned())));
            // Each is answered with REPLICA_NOT_AVAILABLE, and remembered.
            admin.alter_replica_log_dirs(*node, &paths.cold_collect()).await?;
        }
    }
    Ok(())
}

/// The errors, except for topics that were deleted in the meantime.
pub(super) fn refused(outcomes: Outcomes<TopicPartition, ()>) -> impl Iterator<Item = Failure> {
    let errors = outcomes.into_values().filter_map(Result::err);
    errors.filter(|error| error.code() != Some(ErrorCode::UnknownTopicOrPartition)).map(Failure::from)
}

/// Waits until the moves have ended, lets their preferred leaders lead, and removes the throttles.
///
/// # Errors
/// If a partition has not arrived, because its move was cancelled or has failed.
pub(crate) async fn finish(admin: &Admin, work: &Work, progress: Progress) -> Result<(), Failure> {
    if work.moves.is_empty() && work.shifts.is_empty() {
        return Ok(());
    }
    let look = wait(admin, work, progress).await?;
    let load = look.load(admin).await?;
    let now: BTreeMap<&TopicPartition, &Vec<NodeId>> =
        load.partitions.iter().map(|it| (&it.name, &it.replicas)).cold_collect();
    let moved: Vec<TopicPartition> = work.moves.iter().map(|it| it.partition.clone()).collect();
    for some in moved.chunks(PARTITIONS_MAX) {
        // Most lead already. One that is not in sync is elected by the controller later.
        admin.elect_leaders(ElectionType::Preferred, Some(some)).await?;
    }
    throttle::clear(admin, &look).await?;
    // A broker may hear of the end later than the controller has told it.
    let lacks_replicas =
        |it: &&Move| now.get(&it.partition).is_some_and(|now| it.to.iter().any(|id| !now.contains(id)));
    let places: BTreeMap<_, _> =
        look.logs().map(|(node, directory, log)| ((node, &log.partition), &directory.path)).cold_collect();
    let stayed = work
        .shifts
        .iter()
        .filter(|it| places.get(&(it.node, &it.partition)).is_some_and(|path| **path != it.to));
    let stayed: Vec<_> = work
        .moves
        .iter()
        .filter(lacks_replicas)
        .map(|it| &it.partition)
        .chain(stayed.map(|it| &it.partition))
        .collect();
    if stayed.is_empty() {
        return Ok(());
    }
    let message =
        format!("{} did not arrive: {}", words::counted(stayed.len(), "partition"), some_of(stayed));
    Err(Failure::runtime("move-ended", message))
}

/// Returns the first look in which none of the moves is under way.
async fn wait(admin: &Admin, work: &Work, progress: Progress) -> Result<Look, Failure> {
    let moved: BTreeSet<&TopicPartition> = work.moves.iter().map(|it| &it.partition).cold_collect();
    let shifted: BTreeSet<(NodeId, &TopicPartition)> =
        work.shifts.iter().map(|it| (it.node, &it.partition)).cold_collect();
    let is_own = |it: &Copying| match it.is_between_directories {
        true => shifted.contains(&(it.node, &it.partition)),
        false => moved.contains(&it.partition),
    };
    let began = Instant::now();
    let (mut answered_at, mut told_at, mut least) = (began, began, (u64::MAX, began));
    loop {
        let asked_at = Instant::now();
        match Look::take(admin).await {
            Ok(look) => {
                answered_at = asked_at;
                let own: Vec<Copying> = copies::under_way(&look).into_iter().filter(is_own).collect();
                let have_all_reported = shifted.iter().all(|(node, _)| look.reports.contains_key(node));
                if have_all_reported
                    && own.is_empty()
                    && !look.reassignments.keys().any(|name| moved.contains(name))
                {
                    return Ok(look);
                }
                let left = own.iter().map(Copying::left).sum::<u64>();
                least = least.min((left, asked_at));
                if told_at.elapsed() >= PROGRESS_INTERVAL {
                    told_at = asked_at;
                    progress.tell(line(admin, &look, &own, least.1.elapsed() >= STALL).await);
                }
            }
            Err(error)
                if (error.is_retriable() || error.is_about_connection())
                    && answered_at.elapsed() < OUTAGE_MAX => {}
            Err(error) => return Err(Failure::from(error).with("the moves go on: milena balance --wait")),
        }
        sleep(PAUSE.max(asked_at.elapsed() * 10).min(PROGRESS_INTERVAL)).await;
    }
}

async fn line(admin: &Admin, look: &Look, copies: &[Copying], is_stalled: bool) -> String {
    let left = words::bytes(copies.iter().map(Copying::left).sum::<u64>());
    let time = copies::time_left_ms(admin, look, copies).await.ok().flatten();
    let time = time.map(|ms| format!(", at least {}", words::duration_ms(ms))).unwrap_or_default();
    let away =
        look.cluster.nodes.iter().filter(|node| !look.reports.contains_key(&node.id)).map(|node| node.id);
    let cause = match (some_of(away), is_stalled) {
        (away, _) if !away.is_empty() => format!("; no answer from node {away}"),
        (_, true) => "; no progress: if producers write faster than the throttle, milena balance --wait --throttle RATE".to_owned(),
        (_, false) => String::new(),
    };
    format!("{} and {left} left{time}{cause}", words::counted(copies.len(), "replica"))
}
