//! Checks of the architecture as an ordinary test. Only violations of the architecture fail; style issues are printed.
//!
//! Run it alone with `cargo test -p xtask --test tidy -- --nocapture`.

mod advertised;
mod circles;
mod command_codes;
mod conformance_folders;
mod connect;
mod connections;
mod deletions;
mod documents;
mod edges;
mod folders;
mod foreign_crates;
#[path = "../../src/links.rs"]
mod links;
mod lock_files;
mod log_codes;
mod machine_paths;
mod named_paths;
mod profiles;
mod purity;
mod readme;
mod reasons;
mod sleeps;
mod taste;
mod test_targets;
mod tree;
mod versions;
mod why_codes;
