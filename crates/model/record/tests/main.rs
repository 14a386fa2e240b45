//! Tests of the public interface. They are one program, because each program is linked with all crates below it.

mod golden;
mod listing;
mod properties;
mod round_trip;
mod validate;
