//! One life of the node: its start, the audits, its use, and its end.

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use io::Blocking;
use net::server::{Server, ServerSettings};
use node::assembly::Silent;
use node::{BoundListener, Node, NodeError};
use tokio::task::LocalSet;
use tokio::time::{Instant, sleep, timeout};

use crate::actors::{Actors, audit, group_audit, transaction_audit};
use crate::invariants::Violation;
use crate::plan::{DiskFault, End, Life, Syncs};
use crate::simulation::{Endpoint, Simulation};

/// How long a node may take to start, in simulated time.
const START_MAX: Duration = Duration::from_secs(30);
/// How often the wall clock is advanced.
const TICK: Duration = Duration::from_millis(10);

/// A life with clients and, perhaps, faults.
pub(crate) fn live(simulation: &Rc<Simulation>, actors: &Actors, number: usize, life: Life) {
    let ended = in_life(simulation, number, life.clock_jump_ms, async {
        begin_fault_at_start(simulation, life.fault);
        let Some(mut node) = start(simulation).await else { return End::Death };
        if simulation.is_disk_at_fault() {
            simulation.counts.borrow_mut().starts_on_failing_disks += 1;
        }
        let faults = tokio::task::spawn_local(fault_later(simulation.clone(), life.fault));
        let clients = actors.spawn();
        let has_failed = tokio::select! {
            biased;
            () = simulation.broken.notified() => false,
            error = node.failed() => {
                judge(simulation, "node_stays_up", &error.to_string());
                true
            }
            () = sleep(life.length) => false,
        };
        if life.end == End::CleanStop && !has_failed && !simulation.is_broken() {
            clients.end().await;
            faults.abort();
            simulation.disk.set_bytes_left(None);
            stop(simulation, node).await;
            return End::CleanStop;
        }
        // Kept until the disk accepts no more writes: a dead process does not execute destructors.
        hold(simulation);
        drop(node);
        if has_failed { End::Death } else { life.end }
    });
    after(simulation, life.end, ended);
}

/// A life without faults that only checks whether every promise was kept, and lets groups become stable.
pub(crate) fn last(simulation: &Rc<Simulation>, actors: &Actors, number: usize) {
    in_life(simulation, number, 0, async {
        if let Some(node) = start(simulation).await {
            simulation.calm_down();
            let members = actors.spawn_members();
            tokio::select! {
                biased;
                () = simulation.broken.notified() => {}
                () = group_audit::settle(simulation) => {}
            }
            members.end().await;
            transaction_audit::audit(simulation).await;
            stop(simulation, node).await;
        }
    });
}

/// Runs `story` in its own runtime, which ends with it: no task outlives the process.
fn in_life<T>(
    simulation: &Rc<Simulation>,
    number: usize,
    clock_jump_ms: i64,
    story: impl Future<Output = T>,
) -> T {
    let runtime = crate::runtime::seeded(number as u64);
    let tasks = LocalSet::new();
    simulation.counts.borrow_mut().lives += 1;
    let ended = runtime.block_on(tasks.run_until(async {
        simulation.trace.begin_life(number);
        simulation.begin_life();
        if clock_jump_ms != 0 {
            simulation.trace.line("clock", &format!("jumps by {clock_jump_ms} ms"));
            simulation.counts.borrow_mut().clock_jumps += 1;
        }
        tokio::task::spawn_local(keep_time(simulation.clone(), clock_jump_ms));
        let ended = story.await;
        simulation.end_life();
        ended
    }));
    simulation.history.borrow_mut().groups.life_ended();
    simulation.set_door(None);
    drop(tasks);
    drop(runtime);
    simulation.trace.end_life();
    ended
}

async fn keep_time(simulation: Rc<Simulation>, jump_ms: i64) {
    let (origin, base_ms) = (Instant::now(), simulation.clock.now_ms() + jump_ms);
    loop {
        let now_ms = base_ms + origin.elapsed().as_millis() as i64;
        simulation.clock.set_ms(now_ms);
        simulation.disk.set_now_ms(now_ms);
        sleep(TICK).await;
    }
}

/// Starts the node and then checks all earlier promises. `None`: it did not start, which is a violation unless the disk
/// is the cause.
async fn start(simulation: &Rc<Simulation>) -> Option<Node> {
    let started = timeout(START_MAX, async {
        let listener =
            BoundListener { name: "PLAINTEXT".to_owned(), host: "localhost".to_owned(), port: 9092 };
        let mut node =
            Node::start(simulation.plan.config.clone(), simulation.environment(), &[listener]).await?;
        let report = node.open(Silent).await?;
        Ok::<_, NodeError>((node, report))
    })
    .await;
    match started {
        Ok(Ok((node, report))) => {
            simulation.trace.line("node", &format!("serves, {} logs", report.opened));
            if report.failed > 0 {
                judge(simulation, "every_log_opens_again", &format!("{} did not", report.failed));
                return None;
            }
            let server =
                Server::new(ServerSettings { blocking: Blocking::Inline, ..ServerSettings::default() });
            simulation.set_door(Some(Endpoint { server, handlers: Arc::new(node.handlers().clone()) }));
            let is_whole = audit::audit(simulation).await
                && group_audit::audit(simulation).await
                && transaction_audit::audit(simulation).await;
            if is_whole || simulation.is_broken() {
                return Some(node);
            }
            // The clients do not know enough to check the responses.
            judge(simulation, "everything_can_be_looked_over", "it could not");
            hold(simulation);
            None
        }
        Ok(Err(error)) => {
            judge(simulation, "node_comes_up_again", &error.to_string());
            None
        }
        Err(_) => {
            judge(simulation, "node_comes_up_again", &format!("not within {START_MAX:?}"));
            None
        }
    }
}

/// Only a failing disk is an excuse.
fn judge(simulation: &Simulation, invariant: &'static str, detail: &str) {
    if simulation.is_disk_at_fault() {
        simulation.trace.line("node", &format!("{invariant}: excused: {detail}"));
    } else {
        simulation.fail(Violation::new(invariant, detail.to_owned()));
    }
}

async fn stop(simulation: &Simulation, node: Node) {
    simulation.trace.line("node", "is told to stop");
    match timeout(START_MAX, node.stop()).await {
        Ok(Ok(())) => {}
        Ok(Err(error)) => judge(simulation, "node_stops", &error.to_string()),
        Err(_) => judge(simulation, "node_stops", &format!("not within {START_MAX:?}")),
    }
}

fn begin_fault_at_start(simulation: &Simulation, fault: Option<DiskFault>) {
    if let Some(fault @ DiskFault::Sync { after: Duration::ZERO, .. }) = fault {
        begin_fault(simulation, fault);
    }
}

async fn fault_later(simulation: Rc<Simulation>, fault: Option<DiskFault>) {
    let Some(fault) = fault else { return };
    let (DiskFault::Sync { after, .. } | DiskFault::Full { after, .. }) = fault;
    let DiskFault::Full { lasts, .. } = fault else {
        if !after.is_zero() {
            sleep(after).await;
            begin_fault(&simulation, fault);
        }
        return;
    };
    sleep(after).await;
    begin_fault(&simulation, fault);
    loop {
        sleep(lasts).await;
        simulation.trace.line("disk", "has room again");
        simulation.counts.borrow_mut().disks_with_room_again += 1;
        simulation.disk.set_bytes_left(None);
        simulation.set_has_room_again(true);
        sleep(lasts).await;
        // Each time it ends during another write.
        let left = simulation.entropy.below(2_000);
        simulation.trace.line("disk", &format!("has room for {left} bytes"));
        simulation.disk.set_bytes_left(Some(left));
        simulation.set_has_room_again(false);
    }
}

fn begin_fault(simulation: &Simulation, fault: DiskFault) {
    simulation.trace.line("disk", &format!("{fault:?}"));
    simulation.counts.borrow_mut().disk_faults += 1;
    simulation.set_disk_at_fault(true);
    match fault {
        DiskFault::Sync { left, .. } => simulation.disk.set_syncs_left(Some(left)),
        DiskFault::Full { left, .. } => simulation.disk.set_bytes_left(Some(left)),
    }
}

/// From here on, the node writes nothing.
fn hold(simulation: &Simulation) {
    simulation.disk.set_bytes_left(Some(0));
    simulation.disk.set_syncs_left(Some(0));
}

/// The state of the disk after the end of a life. A node that did not start has died, independent of the plan.
fn after(simulation: &Simulation, planned: End, ended: End) {
    simulation.disk.set_bytes_left(None);
    simulation.disk.set_syncs_left(None);
    simulation.set_disk_at_fault(false);
    simulation.set_has_room_again(false);
    let end = if planned == End::PowerCut { planned } else { ended };
    simulation.trace.line("end", &format!("{end:?}"));
    match end {
        End::CleanStop => simulation.disk.release_locks(),
        End::Death => {
            simulation.counts.borrow_mut().deaths += 1;
            simulation.disk.release_locks();
        }
        End::PowerCut => {
            simulation.counts.borrow_mut().power_cuts += 1;
            simulation.disk.crash(&simulation.entropy);
            if simulation.plan.syncs == Syncs::PageCache {
                simulation.history.borrow_mut().unsynced_is_lost();
            }
        }
    }
}
