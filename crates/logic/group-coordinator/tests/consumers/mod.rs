//! Groups of the consumer protocol, also with members of the classic one, first with and then without faults: two
//! thousand seeds against named invariants. `MILENA_SEED=N` runs one of them.

mod client;
mod fixture;
mod invariants;
mod random;
