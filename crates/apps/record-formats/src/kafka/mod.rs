//! The formats of `kafka-console-producer` and `kafka-console-consumer`.

mod formatter;
pub mod java;
mod line_reader;
pub mod sending;

pub use formatter::{Formatter, Shown};
pub use line_reader::LineReader;
