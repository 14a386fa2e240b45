//! `milena balance`.

use std::collections::BTreeMap;

use balance::{Availability, Health};
use clap::Args;
use client::admin::Admin;
use operations::caller::Caller;
use operations::first_few::some_of;
use operations::moves::look::{Look, without};
use operations::moves::work::Work;
use operations::moves::{MoveArguments, carry_out, copies, refusal, stall, stop, throttle};
use operations::tiering::{self, HAS_STORE};
use terminal::failure::Failure;
use terminal::output::words;
use types::NodeId;

/// The options.
#[derive(Args, Clone, Debug)]
pub struct BalanceArguments {
    /// Show the moves in progress, including those started by milena node drain and milena node disks.
    #[arg(long, group = "instead", conflicts_with_all = ["throttle", "dry_run"])]
    pub status: bool,

    /// Wait until all moves have finished, and remove their throttles; for an interrupted command. With --throttle,
    /// change their speed.
    #[arg(long, group = "instead", conflicts_with = "dry_run")]
    pub wait: bool,

    /// Cancel all moves in progress. Completed moves stay.
    #[arg(long, group = "instead", conflicts_with = "throttle")]
    pub stop: bool,

    /// Move back what the last milena balance, node drain or node disks of this user on this machine has moved.
    #[arg(long, group = "instead")]
    pub undo: bool,

    /// The options of all verbs that move replicas.
    #[command(flatten)]
    pub moving: MoveArguments,
}

/// Runs the command.
pub fn balance(arguments: &BalanceArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let BalanceArguments { moving, .. } = arguments;
    caller.ask(&moving.change.ask, async |admin| {
        let look = Look::take(admin).await?;
        if arguments.status {
            caller.show(&moving.change.ask, copies::report(admin, &look).await?)
        } else if arguments.wait {
            wait(admin, caller, &look, moving).await
        } else if arguments.stop {
            stop::stop(admin, caller, &look, stop::under_way(&look), &moving.change).await
        } else if arguments.undo {
            undo(admin, caller, &look, moving).await
        } else {
            even_out(admin, caller, &look, moving).await
        }
    })
}

async fn even_out(
    admin: &Admin,
    caller: &Caller<'_>,
    look: &Look,
    arguments: &MoveArguments,
) -> Result<(), Failure> {
    if !look.reassignments.is_empty() {
        let count = words::counted(look.reassignments.len(), "partition");
        return Err(refusal(format!("the moves of {count} are under way: milena balance --wait, or --stop")));
    }
    let load = look.load_for_plan(admin).await?;
    let is_missed = |id| load.partitions.iter().any(|partition| partition.replicas.contains(&id));
    let down = load
        .brokers
        .iter()
        .filter(|broker| broker.availability == Availability::Down && is_missed(broker.id));
    match some_of(down.map(|broker| broker.id)) {
        down if down.is_empty() => {}
        down => {
            return Err(refusal(format!(
                "node {down} is not in service: start it, or empty it with milena node drain"
            )));
        }
    }
    let plan = balance::even_out(&load);
    let work = Work::of_plan(&plan);
    caller.show(&arguments.change.ask, work.report(look, Some(&plan), arguments))?;
    let without_store = some_of(load.brokers.iter().filter(|it| it.lacks_store).map(|it| it.id));
    if !without_store.is_empty() {
        caller.warn(format!("node {without_store} gets no tiered partition, because of {HAS_STORE}=false"));
    }
    let behind = load.partitions.iter().filter(|partition| partition.health != Health::InSync).count();
    if behind > 0 {
        caller.advise(format!(
            "left out, because replicas are not in sync: {}",
            words::counted(behind, "partition")
        ));
    }
    run(admin, caller, look, work, arguments).await
}

async fn wait(
    admin: &Admin,
    caller: &Caller<'_>,
    look: &Look,
    arguments: &MoveArguments,
) -> Result<(), Failure> {
    let work = stop::under_way(look);
    if let Some(rate) = arguments.throttle.filter(|_| !work.is_empty()) {
        throttle::set(admin, look, &work.moves, rate).await?;
    }
    caller.show(&arguments.change.ask, copies::report(admin, look).await?)?;
    if work.is_empty() {
        return Ok(throttle::clear(admin, look).await?);
    }
    caller.carry_on(admin, async move |admin, progress| carry_out::finish(admin, &work, progress).await).await
}

/// Moves that are still under way are cancelled. Partitions that somebody else has moved since stay where they are.
async fn undo(
    admin: &Admin,
    caller: &Caller<'_>,
    look: &Look,
    arguments: &MoveArguments,
) -> Result<(), Failure> {
    let back = caller.last_moves(&look.cluster.cluster_id).as_deref().and_then(Work::reverse_of);
    let mut back =
        back.ok_or_else(|| refusal("no moves in this cluster are known here that could be undone"))?;
    back.cordons.retain(|node, _| look.reports.contains_key(node));
    let mut cancelled = stop::under_way(look);
    let moves: BTreeMap<_, _> = back.moves.iter().map(|it| (it.partition.clone(), it.from.clone())).collect();
    cancelled.moves.retain(|it| moves.get(&it.partition).is_some_and(|to| same(to, &it.to)));
    cancelled
        .shifts
        .retain(|it| back.shifts.iter().any(|back| (back.node, &back.partition) == (it.node, &it.partition)));
    cancelled.cordons.clone_from(&back.cordons);
    expect_way_back(admin, look, &back).await?;
    stop::announce(admin, caller, look, &cancelled, &arguments.change).await?;
    let after_cancel;
    let look = if arguments.change.dry_run {
        look
    } else {
        stop::cancel(admin, &cancelled).await?;
        after_cancel = Look::take(admin).await?;
        throttle::clear(admin, &after_cancel).await?;
        &after_cancel
    };
    let load = look.load(admin).await?;
    let now: BTreeMap<_, _> = load.partitions.iter().map(|it| (&it.name, it)).collect();
    back.moves.retain_mut(|it| {
        let Some(now) = now.get(&it.partition) else { return false };
        // A cancelled move may leave its replicas in another order.
        let is_as_left = same(&now.replicas, &it.from) || same(&now.replicas, &it.to);
        (it.from, it.bytes) = (now.replicas.clone(), now.bytes);
        is_as_left && it.from != it.to
    });
    let places: BTreeMap<_, _> =
        look.logs().map(|(node, at, log)| ((node, &log.partition, &at.path), log.bytes)).collect();
    back.shifts.retain_mut(|it| {
        let bytes = places.get(&(it.node, &it.partition, &it.from)).copied();
        it.bytes = bytes.unwrap_or(0);
        bytes.is_some()
    });
    caller.show(&arguments.change.ask, back.report(look, None, arguments))?;
    run(admin, caller, look, back, arguments).await
}

/// Refuses an undo that would have to copy a partition without a leader, or to a broker that is not in service or lacks the store. The
/// note of the last moves then stays, so that the whole undo can be repeated.
async fn expect_way_back(admin: &Admin, look: &Look, back: &Work) -> Result<(), Failure> {
    let load = look.load(admin).await?;
    let now: BTreeMap<_, _> = load.partitions.iter().map(|it| (&it.name, it)).collect();
    let arrived = Vec::from_iter(back.moves.iter().filter(|it| {
        !look.reassignments.contains_key(&it.partition)
            && now.get(&it.partition).is_some_and(|now| same(&now.replicas, &it.from))
    }));
    let targets = arrived.iter().map(|it| (it.partition.clone(), Some(it.to.clone()))).collect();
    if let Some(error) = tiering::refused_moves(admin, &targets).await?.into_values().find_map(Result::err) {
        return Err(refusal(format!(
            "nothing is moved back ({error}): give that broker the object storage settings, and run the command again"
        )));
    }
    let of_moves = arrived.iter().filter_map(|it| {
        let targets = Some(without(&it.to, &it.from)).filter(|targets| !targets.is_empty())?;
        stall::obstacle(look, &it.partition, now[&it.partition].leader.is_some(), &targets)
    });
    let of_shifts =
        back.shifts.iter().filter_map(|it| stall::obstacle(look, &it.partition, true, &[it.node]));
    let obstacles: Vec<String> = of_moves.chain(of_shifts).collect();
    if obstacles.is_empty() {
        return Ok(());
    }
    Err(refusal(format!(
        "nothing is moved back, because {}: start the missing nodes (milena doctor names them), and run the command again",
        some_of(obstacles)
    )))
}

/// Whether two lists have the same brokers, in any order.
fn same(a: &[NodeId], b: &[NodeId]) -> bool {
    a.len() == b.len() && a.iter().all(|id| b.contains(id))
}

/// Begins a plan that was shown, unless this is a dry run, and sees it to its end.
pub(crate) async fn run(
    admin: &Admin,
    caller: &Caller<'_>,
    look: &Look,
    work: Work,
    arguments: &MoveArguments,
) -> Result<(), Failure> {
    if arguments.change.dry_run {
        return carry_out::check_rights(admin, &work, arguments.rate()).await;
    }
    carry_out::begin_undoably(admin, caller, look, &work, arguments.rate()).await?;
    if work.is_empty() {
        return Ok(());
    }
    let finish = async move |admin: &Admin, progress: operations::caller::Progress| {
        carry_out::finish(admin, &work, progress).await?;
        progress.tell("done; milena balance --undo moves it all back");
        Ok(())
    };
    caller.carry_on(admin, finish).await
}
