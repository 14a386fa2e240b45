//! Java's regular expressions (`java.util.regex`), for every setting that takes one in Apache Kafka or a program around it.
//!
//! [`compile`] translates a pattern for an engine that the caller brings, so that only callers that backtrack link `fancy-regex`.
//! [`LinearPattern`] brings `regex`. [`Options`] names what differs between callers. For all of them, this differs from Java:
//!
//! - `$` and `\Z` do not match before a line break that ends the text: that would make most patterns backtrack.
//!   With `(?m)`, only `\n` and `\r` end a line, and an empty last line counts.
//! - Unicode blocks, `\N{…}`, `\X`, `\b{g}`, `(?c)`, the classes of identifiers, and a repeated look-around are not supported.
//! - A pattern that Java refuses, or that has a class such as `[[:alpha:]]`, is read in the syntax of the engine.

mod class;
mod compile;
mod linear;
mod named_classes;
mod options;
mod reader;
mod replacement;
mod translate;
mod validity;

pub use compile::{Compiled, compile};
pub use linear::{LinearPattern, PatternError};
pub use options::{Engine, LineEnds, Options};
pub use reader::unquoted;
pub use replacement::{MissingGroup, Replacement};
pub use validity::is_valid_in_java;
