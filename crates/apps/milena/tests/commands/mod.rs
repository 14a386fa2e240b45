//! The verbs of the command line. Each test runs the binary with its own node. The conformance suites `command_line` and
//! `command_line_verbs` also compare them with Apache Kafka.

mod absent_nodes;
mod access;
mod admin;
mod clusters;
mod codes;
mod connectors;
mod console;
mod contexts;
mod doctor;
mod files;
mod groups;
mod joining;
mod kafka_commands;
mod kubernetes;
mod large_answers;
mod lone_controller;
mod losses;
mod measures;
mod memory;
mod moves;
mod node;
mod pipes;
pub(crate) mod ports;
mod previews;
mod queues;
mod records;
mod schema_commands;
mod settings;
mod several_controllers;
mod shells;
mod storage;
mod terminal;
mod tiers;
mod txn;
mod why;
mod wire;
