//! Whole nodes with a simulated network between them, each on its own disk, and clients that check the promises of the
//! cluster: three brokers, of which the first or all are controllers, or with three controllers of their own.
//!
//! All nodes run in one runtime whose time only advances when all tasks are idle: the determinism of a seed depends on
//! this. A node that dies loses its network and its disk at once, so that tasks that have not ended yet have no visible effects.
//!
//! | file | what |
//! |---|---|
//! | `plan` | the plan from a seed: settings, clients, faults |
//! | `network`, `stream` | connections between machines, and their data |
//! | `machine` | a disk, and one process after the other on it |
//! | `disks` | copies of data directories, and what must hold for their journals |
//! | `story` | a run from the first start to the final checks |
//! | `faults` | executes the planned faults |
//! | `scenarios` | known failures of other clusters, by name |
//! | `growth` | brokers that join, get their share, and are drained |
//! | `tier` | the object store, its faults, and what must hold for it |
//! | `diskless`, `bucket` | runs with diskless topics, with their own list of invariants; and their store |
//! | `backup` | runs with backups, accidents and restores, with their own list of invariants |
//! | `links` | runs with two clusters and a link, with their own list of invariants |
//! | `queue`, `streams` | a share group and a streams group, and what must hold for them |
//! | `client`, `calls` | the common part of all clients |
//! | `producer`, `reader`, `committer`, `transactor`, `administrator`, `shedder` | the clients |
//! | `voters` | the voters of several controllers, how they change, and what must hold for them |
//! | `metadata` | what must hold for the metadata |
//! | `ledger` | the promises that they received, and what they read |
//! | `waiting` | waits for what has to happen after the faults |
//! | `whole` | whether the cluster has recovered, and its replicas are equal |
//!
//! The invariants, in addition to [`crate::invariants`]: `records_are_there_once`, `acknowledged_records_stay`,
//! `positions_stay`, `readers_miss_nothing`, `ends_never_fall`, `acknowledged_commits_stay` and those of
//! [`crate::transactions`] for clients; `replicas_are_equal` below the high watermark; `nodes_come_up_again`,
//! `nodes_stay_up`, `nodes_stop`, `journals_stay_whole`, `nothing_panics`; `metadata_stays_consistent`, which are the controller's own invariants
//! ([`controller::invariants`]); and within [`waiting::RECOVERY_MAX`] after the last fault
//! `partitions_become_whole`, `every_partition_takes_records`, `clients_come_to_an_end`.
//!
//! With several controllers also `an_epoch_has_one_leader`, `committed_metadata_stays`, `controllers_agree`,
//! `voters_can_be_changed`, `acknowledged_topics_stay` and `deleted_topics_stay_away`. In a cluster that grows and
//! shrinks also `new_brokers_get_their_share`, `drains_end` and `moves_keep_the_minimum_in_sync`. With tiered storage also
//! `local_starts_are_in_order`, `log_starts_never_fall`, `deleted_records_stay_away`, `closed_segments_are_copied` and
//! `the_store_equals_its_ledger`.
//!
//! With a share group also `a_record_has_one_holder`, `accepted_records_stay_away`, `every_record_comes_to_an_end`,
//! `deliveries_keep_their_limit`, `dead_letters_have_a_reason`, `queues_are_never_blocked` and `resets_take_effect`. With a streams group
//! also `tasks_have_one_owner`, `heartbeats_are_refused_for_a_reason`, `internal_topics_are_made` and `streams_groups_become_stable`.

mod administrator;
mod backup;
mod bucket;
mod calls;
mod client;
mod committer;
mod diskless;
mod disks;
mod faults;
mod growth;
mod ledger;
mod links;
mod machine;
mod metadata;
mod network;
mod plan;
mod producer;
mod queue;
mod reader;
mod scenarios;
mod shedder;
mod story;
mod stream;
mod streams;
mod tier;
mod transactor;
mod voters;
mod waiting;
mod whole;

use std::cell::{Cell, OnceCell, RefCell};
use std::rc::Rc;
use std::time::Duration;

use clap::ValueEnum;
use io::{Clock, Entropy};
use remote_storage::SimulatedStore;
use tokio::sync::{Notify, watch};
use tokio::task::LocalSet;
use tokio::time::Instant;

use self::bucket::Bucket;
pub use self::diskless::measure::Measurement;
use self::ledger::Ledger;
use self::machine::Machine;
use self::network::{CLIENTS, Network, Place};
use self::plan::Plan;
pub use self::scenarios::Scenario;
use crate::invariants::Violation;
use crate::run::{Counts, Failure, Report, count_panics, take_panics};
use crate::simulation::BEGIN_MS;
use crate::trace::Trace;

/// The common state of a run.
struct Cluster {
    plan: Plan,
    network: Network,
    /// That of the cluster at the other end of a link.
    other_network: OnceCell<Network>,
    machines: Vec<Machine>,
    clock: OnceCell<Clock>,
    store: OnceCell<SimulatedStore>,
    /// The objects behind `store`, in a run with diskless topics.
    bucket: Bucket,
    began_at: OnceCell<Instant>,
    entropy: Entropy,
    trace: Rc<Trace>,
    ledger: RefCell<Ledger>,
    counts: Rc<RefCell<Counts>>,
    violation: Rc<RefCell<Option<Violation>>>,
    /// Notified when a promise was broken.
    broken: Rc<Notify>,
    /// The last broker that has confirmed an acknowledgement of the share group.
    confirmer: watch::Sender<Place>,
    /// Clients start no new operations.
    is_ending: Cell<bool>,
    /// All nodes have got older disks, which ends the checks of their history.
    is_rewound: Cell<bool>,
}

impl Cluster {
    fn new(seed: u64, draw: impl FnOnce(&Entropy) -> Plan) -> Self {
        let entropy = Entropy::from_seed(seed);
        let plan = draw(&entropy);
        let fork = || Entropy::from_seed(entropy.next_u64());
        Self {
            network: Network::new(entropy.next_u64(), plan.delay),
            machines: (1..=plan.machines())
                .map(|id| Machine::new(id, plan.config(id), plan.is_founder(id)))
                .collect(),
            other_network: OnceCell::new(),
            clock: OnceCell::new(),
            store: OnceCell::new(),
            bucket: Bucket::new(seed, plan.put_median),
            began_at: OnceCell::new(),
            entropy: fork(),
            trace: Rc::new(Trace::new()),
            ledger: RefCell::default(),
            counts: Rc::default(),
            violation: Rc::default(),
            broken: Rc::default(),
            confirmer: watch::Sender::default(),
            is_ending: Cell::new(false),
            is_rewound: Cell::new(false),
            plan,
        }
    }

    fn machine(&self, id: Place) -> &Machine {
        &self.machines[id as usize - 1]
    }

    /// The wall clock of the clients.
    fn clock(&self) -> Clock {
        self.clock.get_or_init(|| Clock::following(BEGIN_MS)).clone()
    }

    /// The remote storage of all brokers.
    fn store(&self) -> &SimulatedStore {
        self.store.get_or_init(|| {
            let store = SimulatedStore::new(self.clock());
            if self.plan.is_diskless {
                store.in_front_of(self.bucket.access(CLIENTS, watch::channel(false).1, self.clock()))
            } else {
                store
            }
        })
    }

    /// Time since the run began.
    fn now(&self) -> Duration {
        self.began_at.get_or_init(Instant::now).elapsed()
    }

    /// Records a broken promise; only the first one is kept, and ends the run.
    fn fail(&self, violation: Violation) {
        self.trace.line("broken", &violation.to_string());
        self.violation.borrow_mut().get_or_insert(violation);
        self.broken.notify_one();
    }

    fn check(&self, result: Result<(), Violation>) {
        if let Err(violation) = result {
            self.fail(violation);
        }
    }

    fn is_broken(&self) -> bool {
        self.violation.borrow().is_some()
    }
}

/// Runs a seed of the cluster.
///
/// # Errors
/// The first promise that the cluster broke, with the trace up to it.
pub fn run_cluster(seed: u64) -> Result<Report, Box<Failure>> {
    run(seed, Plan::draw, " --cluster".to_owned(), async |cluster| faults::happen(cluster).await)
}

/// As [`run_cluster`], with several controllers, of which any may fail, and with more kinds of faults.
///
/// # Errors
/// As [`run_cluster`].
pub fn run_quorum(seed: u64) -> Result<Report, Box<Failure>> {
    run(seed, Plan::of_quorum, " --quorum".to_owned(), async |cluster| faults::happen(cluster).await)
}

/// Three nodes become twelve, and three again, with faults while partitions move between brokers and between directories.
///
/// # Errors
/// As [`run_cluster`].
pub fn run_growth(seed: u64) -> Result<Report, Box<Failure>> {
    run(seed, Plan::of_growth, " --growth".to_owned(), async |cluster| growth::happen(cluster).await)
}

/// As [`run_quorum`], with topics of which little stays on the disks, and with faults of the store.
///
/// # Errors
/// As [`run_cluster`].
pub fn run_tiered(seed: u64) -> Result<Report, Box<Failure>> {
    run(seed, Plan::of_tiers, " --tiered".to_owned(), async |cluster| faults::happen(cluster).await)
}

/// As [`run_quorum`], with a share group and a streams group.
///
/// # Errors
/// As [`run_cluster`].
pub fn run_groups(seed: u64) -> Result<Report, Box<Failure>> {
    run(seed, Plan::of_groups, " --groups".to_owned(), async |cluster| faults::happen(cluster).await)
}

/// As [`run_tiered`], in three zones, with topics that switch between diskless, tiered and local. Then a new cluster restores them.
///
/// # Errors
/// As [`run_cluster`].
pub fn run_diskless(seed: u64) -> Result<Report, Box<Failure>> {
    let (options, mut remains) = (" --diskless", None);
    let mut report = run_story(seed, diskless::plan::draw, options.to_owned(), async |cluster| {
        remains = diskless::tell(cluster).await
    })?;
    let Some(remains) = remains else { return Ok(report) };
    match run_story(
        !seed,
        |_| diskless::plan::of_restore(&Entropy::from_seed(seed)),
        options.to_owned(),
        async |cluster| remains.restore(cluster).await,
    ) {
        Ok(restore) => {
            report.counts.add(&restore.counts);
            report.trace.extend(restore.trace);
            Ok(Report { trace_digest: report.trace_digest ^ restore.trace_digest, ..report })
        }
        Err(failure) => {
            Err(Box::new(Failure { seed, trace: [report.trace, failure.trace].concat(), ..*failure }))
        }
    }
}

/// An operator makes backups, has accidents, and restores.
///
/// # Errors
/// As [`run_cluster`].
pub fn run_backup(seed: u64) -> Result<Report, Box<Failure>> {
    run_story(seed, backup::plan::draw, " --backup".to_owned(), backup::tell)
}

/// A link between two clusters, with faults on both sides.
///
/// # Errors
/// As [`run_cluster`].
pub fn run_links(seed: u64) -> Result<Report, Box<Failure>> {
    run_story(seed, links::plan, " --links".to_owned(), links::tell)
}

/// Measures diskless topics in simulated time, and passes each figure to `show`.
///
/// # Errors
/// As [`run_cluster`].
pub fn measure(what: Measurement, seed: u64, show: impl FnMut(String)) -> Result<Report, Box<Failure>> {
    let name = what.to_possible_value().expect("each has a name");
    let (options, mut figures) = (format!(" --diskless --measure {}", name.get_name()), Vec::new());
    let report = run_story(seed, diskless::measure::plan, options, async |cluster| {
        figures = what.take(cluster).await
    })?;
    figures.into_iter().for_each(show);
    Ok(report)
}

/// Runs a scenario of a known failure, with settings and times from the seed.
///
/// # Errors
/// As [`run_cluster`].
pub fn run_scenario(scenario: Scenario, seed: u64) -> Result<Report, Box<Failure>> {
    let options = format!(" --scenario {}", scenario.name());
    let draw = |entropy: &Entropy| {
        let mut plan = Plan::of_scenario(entropy);
        if matches!(scenario, Scenario::LastReplicaStanding) && seed.is_multiple_of(2) {
            // A replica that syncs has all acknowledged records after the power cut, so no election could be wrong.
            plan.settings.push(("milena.replica.durability", "page-cache"));
            plan.settings.retain(|(key, _)| *key != "log.flush.interval.messages");
        }
        plan
    };
    run(seed, draw, options, async |cluster| scenario.happen(cluster).await)
}

fn run(
    seed: u64,
    draw: impl FnOnce(&Entropy) -> Plan,
    options: String,
    trouble: impl AsyncFnOnce(&Rc<Cluster>),
) -> Result<Report, Box<Failure>> {
    run_story(seed, draw, options, async |cluster| story::tell(cluster, trouble).await)
}

fn run_story(
    seed: u64,
    draw: impl FnOnce(&Entropy) -> Plan,
    options: String,
    story: impl AsyncFnOnce(&Rc<Cluster>),
) -> Result<Report, Box<Failure>> {
    count_panics();
    let cluster = Rc::new(Cluster::new(seed, draw));
    let runtime = crate::runtime::seeded(seed);
    let tasks = LocalSet::new();
    runtime.block_on(tasks.run_until(async {
        cluster.trace.begin_life(0);
        tokio::select! {
            biased;
            () = cluster.broken.notified() => {}
            () = Box::pin(story(&cluster)) => {}
        }
        cluster.trace.line("network", &format!("{:016x}", cluster.network.digest()));
        cluster.counts.borrow_mut().simulated_ms = cluster.now().as_millis() as u64;
    }));
    drop(tasks);
    drop(runtime);
    if take_panics() > 0 {
        cluster.fail(Violation::new("nothing_panics", "see the message above the trace".to_owned()));
    }
    cluster.trace.end_life();
    match cluster.violation.borrow_mut().take() {
        Some(violation) => {
            Err(Box::new(Failure { seed, options, violation, trace: cluster.trace.take_lines() }))
        }
        None => Ok(cluster.trace.report(*cluster.counts.borrow())),
    }
}
