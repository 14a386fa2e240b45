//! `milena amqp`: the sockets and the clients of a cluster around `amqp_model::Server`. One thread does all of it.
//!
//! | file | content |
//! |---|---|
//! | `settings`, `run` | the start and the end of the process |
//! | `election` | which of the servers of a group is active |
//! | `term` | the time as the active server: fences the predecessor, reads the state, and starts the tasks below |
//! | `hub` | the machine behind its lock; passes on what the machine asks for |
//! | `connection_driver` | one client |
//! | `topics` | creates and describes topics, and checks rights |
//! | `writing`, `fetching` | sends and commits; reads |
//! | `outages` | finds the partitions that take no records |
//! | `keeping`, `trimming` | notices changes of topics, and shows positions as groups; deletes finished records |
//! | `api`, `metrics_page` | HTTP for commands, probes and Prometheus |
//!
//! If the task of a connection panics, the machine may be half changed. So the panic of any task ends the process with an error.

mod api;
mod connection_driver;
mod election;
mod fetching;
mod hub;
mod keeping;
mod metrics_page;
mod outages;
mod run;
mod settings;
mod term;
mod topics;
mod trimming;
mod writing;

pub use metrics_page::METRICS;
pub use run::run;
pub use settings::{KEYS, Settings};
