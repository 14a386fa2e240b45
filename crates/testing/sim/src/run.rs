//! A run: the lives of one node on one disk, and the check of its promises.

use std::cell::Cell;
use std::fmt;
use std::panic;
use std::rc::Rc;
use std::sync::Once;

use io::Entropy;

use crate::actors::Actors;
use crate::invariants::Violation;
use crate::life;
use crate::plan::{CoordinatorsSync, Plan, Size};
use crate::simulation::Simulation;

/// The result of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    /// Every request, answer and fault, with its simulated time.
    pub trace: Vec<String>,
    /// The digest of the trace, including omitted details.
    pub trace_digest: u64,
    /// The number of events.
    pub counts: Counts,
}

/// The numbers of events of a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[allow(missing_docs, reason = "each field counts what its name says")]
pub struct Counts {
    pub lives: u64,
    pub requests: u64,
    pub connections: u64,
    pub records_acknowledged: u64,
    pub records_read: u64,
    pub deaths: u64,
    pub power_cuts: u64,
    pub disk_faults: u64,
    pub disks_with_room_again: u64,
    pub starts_on_failing_disks: u64,
    pub connections_cut: u64,
    pub clock_jumps: u64,
    pub shares: u64,
    pub consumer_group_shares: u64,
    pub commits: u64,
    pub offset_fetches: u64,
    pub stable_groups: u64,
    pub stable_consumer_groups: u64,
    pub transactions_committed: u64,
    pub transactions_aborted: u64,
    pub voter_changes: u64,
    pub topics_made_and_deleted: u64,
    pub moves_between_brokers: u64,
    pub moves_between_directories: u64,
    pub simulated_ms: u64,
    pub store_faults: u64,
    pub segments_copied: u64,
    pub remote_segments_deleted: u64,
    pub deliveries: u64,
    pub deliveries_confirmed: u64,
    pub dead_letters: u64,
    pub records_never_delivered: u64,
    pub tasks_started: u64,
    pub streams_members_fenced: u64,
}

/// A run that broke a promise.
#[derive(Clone, Debug)]
pub struct Failure {
    /// The seed.
    pub seed: u64,
    /// Its options.
    pub options: String,
    /// The first broken promise.
    pub violation: Violation,
    /// The trace until then.
    pub trace: Vec<String>,
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for line in &self.trace {
            writeln!(f, "{line}")?;
        }
        writeln!(f, "seed {} broke {}", self.seed, self.violation)?;
        write!(f, "run it again: cargo xtask sim {}{}", self.seed, self.options)
    }
}

impl Counts {
    /// Adds those of another run.
    pub fn add(&mut self, other: &Self) {
        self.lives += other.lives;
        self.requests += other.requests;
        self.connections += other.connections;
        self.records_acknowledged += other.records_acknowledged;
        self.records_read += other.records_read;
        self.deaths += other.deaths;
        self.power_cuts += other.power_cuts;
        self.disk_faults += other.disk_faults;
        self.disks_with_room_again += other.disks_with_room_again;
        self.starts_on_failing_disks += other.starts_on_failing_disks;
        self.connections_cut += other.connections_cut;
        self.clock_jumps += other.clock_jumps;
        self.shares += other.shares;
        self.consumer_group_shares += other.consumer_group_shares;
        self.commits += other.commits;
        self.offset_fetches += other.offset_fetches;
        self.stable_groups += other.stable_groups;
        self.stable_consumer_groups += other.stable_consumer_groups;
        self.transactions_committed += other.transactions_committed;
        self.transactions_aborted += other.transactions_aborted;
        self.voter_changes += other.voter_changes;
        self.store_faults += other.store_faults;
        self.segments_copied += other.segments_copied;
        self.remote_segments_deleted += other.remote_segments_deleted;
        self.topics_made_and_deleted += other.topics_made_and_deleted;
        self.moves_between_brokers += other.moves_between_brokers;
        self.moves_between_directories += other.moves_between_directories;
        self.deliveries += other.deliveries;
        self.deliveries_confirmed += other.deliveries_confirmed;
        self.dead_letters += other.dead_letters;
        self.records_never_delivered += other.records_never_delivered;
        self.tasks_started += other.tasks_started;
        self.streams_members_fenced += other.streams_members_fenced;
        self.simulated_ms += other.simulated_ms;
    }
}

/// Runs a seed.
///
/// # Errors
/// The first promise that the node broke, with the trace up to it.
pub fn run(seed: u64, size: Size) -> Result<Report, Box<Failure>> {
    count_panics();
    let entropy = Entropy::from_seed(seed);
    let plan = Plan::draw(&entropy, size);
    let lives = plan.lives.clone();
    let simulation = Rc::new(Simulation::new(plan, Entropy::from_seed(entropy.next_u64())));
    let actors = Actors::new(&simulation, &entropy);
    if simulation.plan.coordinators_sync == Some(CoordinatorsSync::ForOneTopic) {
        life::prepare(&simulation, lives.len() + 1);
        check_panics(&simulation);
    }
    for (number, life) in lives.iter().enumerate() {
        life::live(&simulation, &actors, number, *life);
        check_panics(&simulation);
        if simulation.is_broken() {
            break;
        }
    }
    if !simulation.is_broken() {
        life::last(&simulation, &actors, lives.len());
        check_panics(&simulation);
    }
    simulation.counts.borrow_mut().simulated_ms = simulation.now().as_millis() as u64;
    match simulation.take_violation() {
        Some(violation) => {
            let options = if size == Size::Long { " --long".to_owned() } else { String::new() };
            Err(Box::new(Failure { seed, options, violation, trace: simulation.trace.take_lines() }))
        }
        None => Ok(simulation.trace.report(*simulation.counts.borrow())),
    }
}

thread_local! {
    /// Panics on this thread: a panic only ends its task, and must not be missed.
    static PANICS: Cell<u64> = const { Cell::new(0) };
}

/// Starts to count panics.
pub(crate) fn count_panics() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let before = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            PANICS.set(PANICS.get() + 1);
            before(info);
        }));
    });
}

/// Panics on this thread since the last call.
pub(crate) fn take_panics() -> u64 {
    PANICS.replace(0)
}

fn check_panics(simulation: &Simulation) {
    if take_panics() > 0 {
        simulation.fail(Violation::new("nothing_panics", "see the message above the trace".to_owned()));
    }
}
