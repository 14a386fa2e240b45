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
//! | `throttles` | the settings that limit the rate of moves |
//! | [`placement`] | which brokers get the replicas of new partitions |
//!
//! The controller, `milena balance`, `milena node drain` and `kafka-reassign-partitions` make their plans here. The crate
//! `controller` turns a plan into records.
//!
//! *Invariants:* a plan keeps the number of replicas of each partition. [`even_out`] never puts more replicas of a partition
//! into one rack. Each step of [`even_out`] lowers the cost of the whole cluster, so the planning ends, and a second plan for
//! the result is empty.

mod cluster_load;
mod continuous;
mod disks;
mod layout;
mod measures;
pub mod placement;
mod plan;
#[cfg(test)]
mod plan_test;
mod throttles;

pub use cluster_load::{Availability, Broker, ClusterLoad, Health, Partition};
pub use continuous::{Balancer, Step};
pub use disks::Disks;
pub use measures::{Load, Measure};
pub use plan::{Move, Obstacle, Plan, drain, even_out};
pub use throttles::{
    BROKER_RATES, DIRECTORY_RATE, THROTTLED_RATES, THROTTLED_REPLICAS, ThrottleLists, has_own_rates,
    throttled_replicas,
};
