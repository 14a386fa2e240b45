//! A node: the assembly of broker and controller from their parts.
//!
//! | file | what |
//! |---|---|
//! | `environment` | the ports of a node: disk, clock, randomness, threads |
//! | `descriptors` | the limit of open files and sockets, and its division |
//! | `directories` | data directories: examined, checked, locked and, if they are new, formatted |
//! | `starting_node` | a node whose broker is not registered yet |
//! | `assembly` | a node without sockets: as used in simulations |
//! | `lone_controller` | a node whose only role is controller |
//! | `active_controller` | the way to the active controller |
//! | `pending_voters`, `quorum_growth_driver` | how joined nodes become voters |
//! | `listeners` | the sockets of a node |
//! | `listener_shares` | the division of connections and memory between the listeners |
//! | `address_rates` | how fast addresses may open connections |
//! | `binding` | a listener at every address of its host |
//! | `security` | TLS, authentication and access rules, from the settings |
//! | `monitoring` | the pages of metrics and health |
//! | `served` | a node with its sockets |
//! | `holder` | the process that uses a resource that this one needs |

mod active_controller;
mod address_rates;
pub mod assembly;
#[cfg(test)]
mod authentication_test;
mod balance_driver;
mod binding;
mod broker_options;
#[cfg(test)]
mod client_limits_test;
#[cfg(test)]
mod client_quotas_test;
#[cfg(test)]
mod cold_fetch_test;
#[cfg(test)]
mod consumer_groups_test;
mod controller_options;
mod controller_part;
#[cfg(test)]
mod delegation_tokens_test;
mod descriptors;
mod directories;
#[cfg(test)]
mod dynamic_settings_test;
pub mod environment;
mod error;
#[cfg(test)]
mod error_test;
#[cfg(test)]
mod few_brokers_test;
#[cfg(test)]
mod flush_test;
#[cfg(test)]
mod follower_disk_test;
#[cfg(test)]
mod follower_reads_test;
#[cfg(test)]
mod followers_test;
#[cfg(test)]
mod full_disk_test;
#[cfg(test)]
mod groups_test;
#[cfg(test)]
mod handover_test;
pub mod holder;
#[cfg(test)]
mod idempotence_test;
mod listener_shares;
mod listeners;
mod local_bucket;
#[cfg(test)]
mod log_maintenance_test;
mod lone_controller;
#[cfg(test)]
mod lone_controller_test;
#[cfg(test)]
mod long_append_test;
mod metadata_source;
mod monitoring;
#[cfg(test)]
mod node_test;
#[cfg(test)]
mod old_sasl_client_test;
#[cfg(test)]
mod other_broker_test;
mod pending_voters;
mod quorum_growth_driver;
#[cfg(test)]
mod renewal_test;
#[cfg(test)]
mod replica_fetcher_test;
#[cfg(test)]
mod revocation_test;
mod security;
#[cfg(test)]
mod security_test;
mod served;
#[cfg(test)]
mod several_controllers_test;
#[cfg(test)]
mod simulated_network;
#[cfg(test)]
mod stale_replicas_test;
mod starting_node;
#[cfg(test)]
mod taken_id_test;
#[cfg(test)]
mod tokens_test;
#[cfg(test)]
mod transactions_test;
#[cfg(test)]
mod waiting_fetch_test;
#[cfg(test)]
mod why_test;

pub use assembly::{BoundListener, Node};
pub use descriptors::{Descriptors, raise_limit};
pub use directories::{
    ForgetError, Forgotten, SurveyError, controller_endpoints, controller_listener, forget_directory,
    has_other_controllers, remembered,
};
pub use environment::Environment;
pub use error::NodeError;
pub use listeners::{controller_ports, warn_of_unknown_names};
pub use lone_controller::LoneController;
pub use pending_voters::{GROWTH_KEY, ask_for_vote};
pub use security::{SecurityError, check_security};
pub use served::ServedNode;
pub use starting_node::StartingNode;
