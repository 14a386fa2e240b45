//! The types of serde as JSON and back, also where JSON has no form for a value. The tests are those of the codecs in `milena-streams`.
//!
//! `serde_json` writes null for a float that is not finite. Here it is `"NaN"`, `"Infinity"` or `"-Infinity"`, as in Jackson and in
//! Protobuf's JSON. For reading, a schema can add what a text stands for, and the Rust type chooses between the two forms.

mod read;
mod texts;
mod tree;
mod write;

pub use read::{Spelling, read};
pub use tree::Hint;
pub use write::{Written, write};
