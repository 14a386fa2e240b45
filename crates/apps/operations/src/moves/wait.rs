//! Waits for the moves of a command, and shows their progress.

use std::collections::BTreeSet;
use std::time::Duration;

use client::admin::Admin;
use terminal::failure::Failure;
use terminal::output::words;
use tokio::time::{Instant, sleep};
use types::{NodeId, TopicPartition};

use super::copies::{self, Copying};
use super::look::Look;
use super::stall::{self, Stall, Standing};
use super::work::Work;
use crate::caller::Progress;
use crate::first_few::some_of;
use crate::holders;

/// The least time between two looks; a large cluster is asked less often.
const PAUSE: Duration = Duration::from_millis(250);
/// The time between two lines of progress.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);
/// After so long without progress, the possible causes are named.
const STALL: Duration = Duration::from_secs(60);
/// How long the cluster may give no answer, before the command leaves the moves to themselves.
const OUTAGE_MAX: Duration = Duration::from_secs(300);

/// Returns the first look in which none of the moves is under way.
///
/// # Errors
/// If the moves do not advance ([`Stall`]), or the cluster does not answer.
pub(super) async fn wait(admin: &Admin, work: &Work, progress: Progress) -> Result<Look, Failure> {
    let moved: BTreeSet<&TopicPartition> = work.moves.iter().map(|it| &it.partition).collect();
    let shifted: BTreeSet<(NodeId, &TopicPartition)> =
        work.shifts.iter().map(|it| (it.node, &it.partition)).collect();
    let is_own = |it: &Copying| match it.is_between_directories {
        true => shifted.contains(&(it.node, &it.partition)),
        false => moved.contains(&it.partition),
    };
    let began = Instant::now();
    let (mut answered_at, mut told_at, mut least) = (began, began, (u64::MAX, began));
    let mut stall = Stall::default();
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
                    let (standing, obstacles) = standing(admin, &look, work, &own).await;
                    let patience = stall.patience(standing, asked_at - began);
                    if patience.is_zero() {
                        return Err(stalled(standing, obstacles));
                    }
                    progress.tell(if standing.blocked == standing.moves {
                        let time = words::duration_ms(patience.as_secs() as i64 * 1_000);
                        format!("no move can advance: {}; waiting for {time} more", some_of(obstacles))
                    } else {
                        line(admin, &look, &own, least.1.elapsed() >= STALL).await
                    });
                }
            }
            Err(error)
                if (error.is_retriable() || error.is_about_connection())
                    && answered_at.elapsed() < OUTAGE_MAX => {}
            Err(error) => return Err(Failure::from(error).with("the moves continue: milena balance --wait")),
        }
        sleep(PAUSE.max(asked_at.elapsed() * 10).min(PROGRESS_INTERVAL)).await;
    }
}

/// The state of the moves that have not ended, and the obstacles of the blocked ones. `copies` belong to `work`.
async fn standing(admin: &Admin, look: &Look, work: &Work, copies: &[Copying]) -> (Standing, Vec<String>) {
    // Whether a move between directories has ended is not known while its broker does not answer.
    let unreported =
        work.shifts.iter().filter_map(|it| stall::obstacle(look, &it.partition, true, &[it.node]));
    let mut obstacles: Vec<String> = unreported.collect();
    let moving = work.moves.iter().map(|it| it.partition.clone());
    let moving: Vec<TopicPartition> = moving.filter(|name| look.reassignments.contains_key(name)).collect();
    let moves = obstacles.len() + moving.len() + copies.iter().filter(|it| it.is_between_directories).count();
    let holdings = holders::around(admin, &moving).await.unwrap_or_default();
    for name in &moving {
        let has_leader = holdings.get(name).is_none_or(|held| held.partition.leader.is_some());
        obstacles.extend(stall::obstacle(look, name, has_leader, &look.reassignments[name].adding));
    }
    let copied_bytes = copies.iter().map(|it| it.copied).sum();
    (Standing { moves, blocked: obstacles.len(), copied_bytes }, obstacles)
}

fn stalled(standing: Standing, mut obstacles: Vec<String>) -> Failure {
    if standing.blocked < standing.moves {
        obstacles.insert(0, "nothing is being copied".to_owned());
    }
    let message =
        format!("{} did not arrive: {}", words::counted(standing.moves, "partition"), some_of(obstacles));
    Failure::runtime("move-ended", message)
        .with("the moves and their throttles stay: milena doctor looks for the cause; then milena balance --wait, or --stop")
}

async fn line(admin: &Admin, look: &Look, copies: &[Copying], is_stalled: bool) -> String {
    let left = words::bytes(copies.iter().map(Copying::left).sum::<u64>());
    let time = copies::time_left_ms(admin, look, copies).await.ok().flatten();
    let time = time.map(|ms| format!(", at least {}", words::duration_ms(ms))).unwrap_or_default();
    let away =
        look.cluster.nodes.iter().filter(|node| !look.reports.contains_key(&node.id)).map(|node| node.id);
    let cause = match (some_of(away), is_stalled) {
        (away, _) if !away.is_empty() => format!("; no response from node {away}"),
        (_, true) => "; no progress: if producers write faster than the throttle, milena balance --wait --throttle RATE".to_owned(),
        (_, false) => String::new(),
    };
    format!("{} and {left} left{time}{cause}", words::counted(copies.len(), "replica"))
}
