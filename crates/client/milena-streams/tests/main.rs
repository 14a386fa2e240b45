//! Applications on an embedded broker.

mod bounded;
mod budget;
mod classic;
mod failures;
mod fixture;
mod idle;
mod instances;
mod large_batches;
mod migrations;
mod names;
mod ports;
mod queries;
mod refusals;
mod restarts;
mod schemas;
mod sources;
mod topics;
mod unlogged;
mod values;
mod warnings;
