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
use crate::plan::{Plan, Size};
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

macro_rules! counts {
    ($($name:ident)*) => {
        /// The numbers of events of a run.
        #[derive(Clone, Copy, Default, PartialEq, Eq)]
        #[allow(missing_docs, reason = "each field counts what its name says")]
        pub struct Counts {
            $(pub $name: u64,)*
        }

        impl Counts {
            /// Adds those of another run.
            pub fn add(&mut self, other: &Self) {
                $(self.$name += other.$name;)*
            }
        }

        /// Only the events that have happened.
        impl fmt::Debug for Counts {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                let mut shown = f.debug_struct("Counts");
                for (name, count) in [$((stringify!($name), self.$name)),*].iter().filter(|it| it.1 > 0) {
                    shown.field(name, count);
                }
                shown.finish()
            }
        }
    };
}

counts! {
    lives requests connections records_acknowledged records_read deaths power_cuts disk_faults
    disks_with_room_again starts_on_failing_disks connections_cut clock_jumps shares consumer_group_shares
    commits offset_fetches stable_groups stable_consumer_groups transactions_committed transactions_aborted
    voter_changes topics_made_and_deleted moves_between_brokers moves_between_directories simulated_ms
    store_faults segments_copied remote_segments_deleted deliveries deliveries_confirmed dead_letters
    records_never_delivered tasks_started streams_members_fenced shared_objects_put shared_objects_deleted
    objects_lost objects_put_again wrong_answers pointers_checked segments_checked batches_compared
    batches_filled_again searches_by_time batches_at_stand_ins deliveries_at_stand_ins zones_lost long_outages
    switches_from_local switches_to_diskless drains_finished recalls_finished segments_cleaned table_scans
    tombstones_removed ledger_heads_deleted
    partitions_restored records_restored backups_complete backups_incomplete directories_lost take_overs
    strangers_refused restores_in_place deletions_undone topics_erased topics_expired forgetful_starts
    batches_on_older_disks store_faults_ended unsaved_stops topics_returned
    links_stopped mirrors_failed mirrored_transactions_aborted colliding_batches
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
