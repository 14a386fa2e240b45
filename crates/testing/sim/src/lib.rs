//! A whole node on a simulated disk, clock and network, with clients that record all promises of the node.
//!
//! [`run`] derives everything from one seed: settings, what clients do and when, which faults happen. A run consists of
//! a few lives of a node on one disk; each ends in a clean stop, the death of the process or a power failure. The
//! clients continue and check that the next node keeps the promises of the last one. One seed gives one trace, so a
//! failure is run again by its seed: `cargo xtask sim SEED`. [`run_cluster`] does the same to three nodes with a
//! network between them, and [`run_quorum`] to a cluster with several controllers.
//!
//! | file | what |
//! |---|---|
//! | `run` | a run: the lives of the node, and the report |
//! | `runtime` | Tokio with simulated time and a seed |
//! | `plan` | the plan from a seed: settings of the node, lives, faults |
//! | `life` | one life of the node, from its start to its end |
//! | `simulation` | the common state of a run: ports, history, trace, the first broken promise |
//! | `wire` | a client's connection: raw messages, cut at any byte |
//! | `cluster` | runs of a whole cluster, with their own clients and history |
//! | `history` | the requests of the clients, the promises that they received, and what they read |
//! | `groups` | the same for groups: commits, generations, sessions, partitions of members of consumer groups |
//! | `transactions` | the same for transactions: the records of each, and its end |
//! | `invariants` | the invariants, by name |
//! | `keyed` | records with keys, for compacted topics |
//! | `actors` | the clients: admin, producers, consumers, members of groups, transactional producers, the audits after each start |
//! | `trace` | what happened, with its simulated time, as text and as a digest |

#![allow(unexpected_cfgs, reason = ".cargo/config.toml sets tokio_unstable")]

mod actors;
mod cluster;
mod groups;
mod history;
mod invariants;
mod keyed;
mod life;
mod plan;
mod run;
mod runtime;
mod simulation;
mod trace;
mod transactions;
mod wire;

pub use cluster::{
    Measurement, Scenario, measure, run_backup, run_cluster, run_diskless, run_groups, run_growth, run_links,
    run_quorum, run_scenario, run_tiered,
};
pub use invariants::Violation;
pub use plan::Size;
pub use run::{Counts, Failure, Report, run};
