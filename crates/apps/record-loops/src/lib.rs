//! The loops of single commands over records. The profile `release` optimises this crate, and not the crates of the commands.
//!
//! Generic functions, `#[inline]` functions and the bodies of `async fn` are compiled in the crate that uses them. So the entry
//! points here have no type parameters, and their futures are boxed.
//!
//! | module | users |
//! |---|---|
//! | [`consume`] | `milena consume` |
//! | [`perf`] | `milena perf`, and Kafka's commands that measure |
//! | [`dump`] | `milena log dump`, `kafka-dump-log` |
//! | [`console`] | the console's search, analysis and export |
//!
//! *Boundary:* this crate parses no command line, and gets its clients from the caller. It depends on no crate of the commands,
//! because it would then share their unoptimised copies of generic code.

// `eprintln!` panics when standard error is closed or full; `log_output::print` does not.
#![warn(clippy::print_stderr)]

pub mod console;
pub mod consume;
pub mod dump;
pub mod perf;
