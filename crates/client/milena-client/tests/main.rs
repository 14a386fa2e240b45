//! Tests of the public interface. They are one program, because each program is linked with all crates below it.

mod admin;
mod broker;
mod connections;
mod consumer;
mod follower;
mod group;
mod page;
mod producer;
mod released_futures;
mod transactions;
