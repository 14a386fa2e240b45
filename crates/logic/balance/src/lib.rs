//! Decides which replicas and preferred leaders to move, in order to even out the load of the brokers or to drain brokers.
//!
//! | file | content |
//! |---|---|
//! | `cluster_load` | the input: brokers and partitions, with what the brokers have reported |
//! | `measures` | the quantities that are balanced, and the cost function that plans minimize |
//! | `topic_spread` | the part of the cost that spreads each topic over the brokers |
//! | `layout` | the replica assignment during planning, and how much a move would lower the cost |
//! | `plan` | [`even_out`] and [`drain`] |
//! | `disks` | which data directory gets a replica |
//! | `continuous` | the state machine that decides when the active controller moves partitions |
//! | `throttles` | the settings that limit the rate of moves |
//! | [`chosen`] | whether a topic's number of replicas follows that of the brokers |
//! | [`placement`] | which brokers get the replicas of new partitions |
//!
//! The controller, `milena balance`, `milena node drain` and `kafka-reassign-partitions` make their plans here. The crate
//! `controller` turns a plan into records.
//!
//! *Invariants:* a plan keeps the number of replicas of each partition, unless [`drain`] leaves too few brokers for one that
//! [may shrink](Partition::may_shrink). [`even_out`] never raises the largest number of replicas that a
//! partition has in one rack. Each step of [`even_out`] either spreads a partition more evenly over the racks or lowers the cost of the
//! whole cluster, so planning always terminates. Running [`even_out`] again on the balanced cluster gives an empty plan.

pub mod chosen;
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
mod topic_spread;

pub use cluster_load::{Availability, Broker, ClusterLoad, Health, Partition, is_tiered};
pub use continuous::{Balancer, Step};
pub use disks::Disks;
pub use measures::{Load, Measure};
pub use plan::{Move, Obstacle, Plan, drain, even_out};
pub use throttles::{
    BROKER_RATES, DIRECTORY_RATE, THROTTLED_RATES, THROTTLED_REPLICAS, ThrottleLists, extended_throttle_list,
    has_own_rates, split_throttle_list, throttled_replicas,
};
