//! Begins the work of a command, and waits for its end.

use std::collections::BTreeMap;

use balance::{Disks, Move, throttled_replicas};
use client::ClientError;
use client::admin::{Admin, ElectionType, Outcomes};
use terminal::failure::Failure;
use terminal::output::words;
use types::{ErrorCode, NodeId, TopicPartition};

use super::cordon;
use super::look::Look;
use super::throttle::{self, Rate};
use super::wait::wait;
use super::work::Work;
use crate::caller::{Caller, Progress};
use crate::first_few::some_of;
use crate::rights;

/// The partitions in one request to the controller: its records have to fit into one batch.
pub(super) const PARTITIONS_MAX: usize = 1_000;

/// Keeps the way back, and begins.
pub async fn begin_undoably(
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

/// Sets the cordons and the throttles, elects the leaders of partitions that stay, and begins all moves.
pub async fn begin(admin: &Admin, look: &Look, work: &Work, rate: Rate) -> Result<(), Failure> {
    for (node, [_, paths]) in &work.cordons {
        cordon::set(admin, *node, paths).await?;
    }
    if copies_records(work) {
        throttle::set(admin, look, &work.moves, rate).await?;
    }
    elect(admin, &work.elections).await?;
    let mut refusals = Vec::new();
    choose_disks(admin, look, &work.moves).await?;
    for some in work.moves.chunks(PARTITIONS_MAX) {
        let replicas = some.iter().map(|it| (it.partition.clone(), Some(it.to.clone()))).collect();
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

/// For a dry run: fails if this user lacks a right that is needed to begin this work at this rate, or to cancel it.
pub async fn check_rights(admin: &Admin, work: &Work, rate: Rate) -> Result<(), Failure> {
    // Cordons and throttles are settings of brokers.
    if !work.cordons.is_empty() || copies_records(work) {
        rights::on_cluster(admin, rights::ALTER_CONFIGS).await?;
    }
    if copies_records(work) && rate.0.is_some() {
        let topics = Vec::from_iter(throttled_replicas(&work.moves).keys().map(ToString::to_string));
        rights::on_topics(admin, &topics, rights::ALTER_CONFIGS).await?;
    }
    if !(work.moves.is_empty() && work.shifts.is_empty() && work.elections.is_empty()) {
        rights::on_cluster(admin, rights::ALTER).await?;
    }
    Ok(())
}

fn copies_records(work: &Work) -> bool {
    !work.shifts.is_empty() || work.moves.iter().any(|it| it.adding().next().is_some())
}

/// Elects the preferred leaders. A preferred leader that is not in sync is no error: the controller elects it later.
async fn elect(admin: &Admin, partitions: &[TopicPartition]) -> Result<(), ClientError> {
    for some in partitions.chunks(PARTITIONS_MAX) {
        admin.elect_leaders(ElectionType::Preferred, Some(some)).await?;
    }
    Ok(())
}

/// Tells brokers with several directories where to create their new replicas.
async fn choose_disks(admin: &Admin, look: &Look, moves: &[Move]) -> Result<(), ClientError> {
    let mut largest_first: Vec<&Move> = moves.iter().collect();
    largest_first.sort_by_key(|it| std::cmp::Reverse(it.bytes));
    for (node, report) in &look.reports {
        let mut disks = Disks::new(&report.directories);
        if disks.has_choice() && !moves.is_empty() {
            let arriving = largest_first.iter().filter(|it| it.adding().any(|id| id == *node));
            let paths =
                arriving.filter_map(|it| Some((it.partition.clone(), disks.choose(it.bytes)?.to_owned())));
            // Each is answered with REPLICA_NOT_AVAILABLE, and remembered.
            admin.alter_replica_log_dirs(*node, &paths.collect()).await?;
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
/// If a partition has not arrived, because its move was cancelled, has failed or does not advance.
pub async fn finish(admin: &Admin, work: &Work, progress: Progress) -> Result<(), Failure> {
    if work.moves.is_empty() && work.shifts.is_empty() {
        return Ok(());
    }
    let look = wait(admin, work, progress).await?;
    let load = look.load(admin).await?;
    let now: BTreeMap<&TopicPartition, &Vec<NodeId>> =
        load.partitions.iter().map(|it| (&it.name, &it.replicas)).collect();
    let moved: Vec<TopicPartition> = work.moves.iter().map(|it| it.partition.clone()).collect();
    elect(admin, &moved).await?;
    throttle::clear(admin, &look).await?;
    // A broker may hear of the end later than the controller has told it.
    let lacks_replicas =
        |it: &&Move| now.get(&it.partition).is_some_and(|now| it.to.iter().any(|id| !now.contains(id)));
    let places: BTreeMap<_, _> =
        look.logs().map(|(node, directory, log)| ((node, &log.partition), &directory.path)).collect();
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
