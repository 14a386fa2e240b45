//! Reads JSON (RFC 8259) in place, for those who need what `serde_json` loses: the digits of numbers, the order of members, the
//! exact text of a value, or the chance to stop halfway.
//!
//! A [`Reader`] builds no tree. Each user makes its own values, and names its differences from the standard in a [`Dialect`].
//! A number is a text of any size, and a repeated name is reported each time.
//!
//! Code that writes JSON by hand escapes its strings with [`push_quoted`], or single characters with [`escape`].
//!
//! *Invariant:* time is linear in the size of the text, and what is skipped is checked, too.

mod dialect;
mod errors;
mod escaping;
mod reader;

pub use dialect::{Dialect, HalfSurrogates};
pub use errors::{Expected, SyntaxError};
pub use escaping::{HexCase, escape, push_escaped, push_quoted};
pub use reader::{Reader, Scalar, plain_length};
