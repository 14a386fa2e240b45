//! Cancels moves. What has arrived stays where it is.

use std::collections::BTreeMap;
use std::iter::once;

use balance::Move;
use client::admin::Admin;
use terminal::failure::Failure;
use terminal::output::{Report, Value, View, words};
use types::{ErrorCode, TopicPartition};

use super::carry_out::{PARTITIONS_MAX, check_rights, refused};
use super::look::{Look, without};
use super::work::{Shift, Work};
use super::{cordon, throttle, unclean};
use crate::arguments::ChangeArguments;
use crate::caller::Caller;
use crate::rights;

/// All that moves in a cluster. The sizes are not filled in.
pub fn under_way(look: &Look) -> Work {
    let moves = look.reassignments.iter().map(|(partition, it)| Move {
        partition: partition.clone(),
        from: without(&it.replicas, &it.adding),
        to: without(&it.replicas, &it.removing),
        bytes: 0,
    });
    let current = look.logs().filter(|(.., log)| !log.is_future);
    let current: BTreeMap<_, _> =
        current.map(|(node, directory, log)| ((node, &log.partition), &directory.path)).collect();
    let shifts = look.logs().filter(|(.., log)| log.is_future).filter_map(|(node, directory, log)| {
        let from = (*current.get(&(node, &log.partition))?).clone();
        Some(Shift { partition: log.partition.clone(), node, from, to: directory.path.clone(), bytes: 0 })
    });
    Work { moves: moves.collect(), shifts: shifts.collect(), ..Work::default() }
}

/// Cancels these moves, sets these cordons, removes the throttles, and says so.
pub async fn stop(
    admin: &Admin,
    caller: &Caller<'_>,
    look: &Look,
    mut work: Work,
    change: &ChangeArguments,
) -> Result<(), Failure> {
    uncordon_sources(look, &mut work);
    let refused_count = announce(admin, caller, look, &work, change).await?;
    if !change.dry_run {
        cancel(admin, &work).await?;
        throttle::clear(admin, &Look::take(admin).await?).await?;
    }
    let count = work.moves.len() + work.shifts.len() - refused_count;
    let mut outcome = format!("{} {}", words::counted(count, "move"), change.done("cancelled"));
    for node in work.cordons.keys() {
        outcome += &format!("; directories of node {node} {}", change.done("uncordoned"));
    }
    let item = Value::object([
        ("name", look.cluster.cluster_id.as_str().into()),
        ("outcome", outcome.into()),
        ("cancelled", count.into()),
        ("uncordoned", Value::list(work.cordons.into_keys())),
    ]);
    caller.show(&change.ask, Report::one(item, View::Sentences("{outcome}")))
}

/// Warns of the records that the cancellation of these moves may lose. Returns the number of cancellations that a dry run expects to fail.
///
/// # Errors
/// In a dry run, if a right is missing, or if the controller would refuse all cancellations and there is nothing else to do.
pub async fn announce(
    admin: &Admin,
    caller: &Caller<'_>,
    look: &Look,
    work: &Work,
    change: &ChangeArguments,
) -> Result<usize, Failure> {
    if change.dry_run {
        check_rights(admin, work, throttle::Rate(None)).await?;
        // Throttles are removed even if nothing moves.
        rights::on_cluster(admin, rights::ALTER_CONFIGS).await?;
        throttle::check_right_to_clear(admin, &work.moves).await?;
    }
    let cancelled = work.moves.iter().map(|it| it.partition.clone()).collect();
    let refusals = unclean::check_cancellations(admin, caller, &look.reassignments, cancelled).await?;
    let failures: Vec<Failure> = refused(refusals).filter(|_| change.dry_run).collect();
    if failures.len() == work.moves.len() && work.shifts.is_empty() && work.cordons.is_empty() {
        return Failure::of_all(failures).map(|()| 0);
    }
    // The preview succeeds, so that the other cancellations can be confirmed.
    failures.iter().for_each(|failure| caller.warn(format!("a cancellation would fail: {failure}")));
    Ok(failures.len())
}

/// Sets the cordons, and cancels the moves.
pub async fn cancel(admin: &Admin, work: &Work) -> Result<(), Failure> {
    for (node, [_, paths]) in &work.cordons {
        cordon::set(admin, *node, paths).await?;
    }
    let mut failures = Vec::new();
    for some in work.moves.chunks(PARTITIONS_MAX) {
        let mut outcomes =
            admin.alter_reassignments(&some.iter().map(|it| (it.partition.clone(), None)).collect()).await?;
        // It has just arrived.
        outcomes.retain(|_, outcome| {
            outcome.as_ref().is_err_and(|it| it.code() != Some(ErrorCode::NoReassignmentInProgress))
        });
        failures.extend(refused(outcomes));
    }
    for Shift { partition, node, from, .. } in &work.shifts {
        let back: BTreeMap<TopicPartition, String> = once((partition.clone(), from.clone())).collect();
        failures.extend(refused(admin.alter_replica_log_dirs(*node, &back).await?));
    }
    Failure::of_all(failures)
}

/// A move between directories is cancelled by naming the one that it comes from, which must not be cordoned.
fn uncordon_sources(look: &Look, work: &mut Work) {
    for (node, report) in &look.reports {
        let cordoned = || report.directories.iter().filter(|it| it.is_cordoned).map(|it| it.path.clone());
        let is_source = |path: &String| work.shifts.iter().any(|it| it.node == *node && it.from == *path);
        if cordoned().any(|path| is_source(&path)) {
            let rest = cordoned().filter(|path| !is_source(path)).collect();
            work.cordons.entry(*node).or_insert([cordon::of(report), rest]);
        }
    }
}

/// Adds that these brokers get replicas in all their directories again.
pub fn uncordon(look: &Look, work: &mut Work, nodes: &[types::NodeId]) {
    let cordoned = nodes.iter().filter_map(|node| Some((*node, cordon::of(look.reports.get(node)?))));
    work.cordons.extend(
        cordoned.filter(|(_, paths)| !paths.is_empty()).map(|(node, paths)| (node, [paths, Vec::new()])),
    );
}
