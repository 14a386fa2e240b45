//! The schema registry as a record machine.
