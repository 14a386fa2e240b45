//! Tests of embedded nodes with normal clients.

mod busy_members;
mod clients;
mod cluster;
mod cluster_clients;
mod leaving;
mod nodes;
mod script;
mod share_groups;
mod silent_coordinator;
mod transactions;
mod virtual_time;
