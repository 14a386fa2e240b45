//! Tests of embedded nodes with normal clients.

// An example of the client library has its public name.
extern crate client as milena_client;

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
