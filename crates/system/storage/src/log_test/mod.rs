//! Tests of the log's public functions, on the real and on the simulated disk.

mod append;
mod cleaning;
mod cleaning_lives;
mod crashes;
mod failed_syncs;
mod faults;
mod fixture;
mod following;
mod intact;
mod io_mode;
mod leftovers;
mod missing;
mod open_files;
mod pointers;
mod readers;
mod recovery;
mod retention;
mod tails;
mod tier;
mod tier_cleaning;
mod timestamps;
mod transactions;
mod truncation;
