//! Balancing: which replicas and leaderships move, so that brokers have an even load or become empty.
//!
//! | file | content |
//! |---|---|
//! | `cluster_load` | the input: brokers and partitions, with what the brokers have reported |
//! | `measures` | what is balanced, and what a distance from the mean costs |
//! | `layout` | the replicas while a plan is made, and what a move would gain |
//! | `plan` | [`even_out`] and [`drain`] |
//! | `disks` | which data directory gets a replica |
//! | `continuous` | the machine that decides when the active controller moves something |
//! | `decide` | the records that begin and end its moves |
//!
//! `milena balance` and `milena node drain` make their plans here, too.
//!
//! *Invariants:* a plan keeps the number of replicas of each partition. [`even_out`] never puts more of them into one rack, and each of
//! its steps lowers the cost of the whole cluster: so it ends, and the plan for its result is empty.

mod cluster_load;
mod continuous;
#[cfg(test)]
mod continuous_test;
mod decide;
mod disks;
mod layout;
mod measures;
mod plan;
#[cfg(test)]
mod plan_test;

pub use cluster_load::{Availability, Broker, ClusterLoad, Health, Partition};
pub use continuous::{Balancer, Step};
pub use decide::{THROTTLED_RATES, THROTTLED_REPLICAS, throttled_replicas};
pub use disks::Disks;
pub use measures::{Load, Measure};
pub use plan::{Move, Obstacle, Plan, drain, even_out};
