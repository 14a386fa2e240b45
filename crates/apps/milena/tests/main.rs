//! Tests of the whole program. They are one program, because each program is linked with all crates below it.

mod authorization;
mod commands;
mod commands_page;
mod documents;
mod few_descriptors;
mod polling;
mod start_failures;
mod supervised;
