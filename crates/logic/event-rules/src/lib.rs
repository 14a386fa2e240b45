//! Which events a rule selects, and what it makes of them: the patterns and input transformers of Amazon EventBridge, and
//! conditions in CEL.
//!
//! All of them work on an event as JSON text. [`Record::event`] gives that text for a record of Kafka.
//!
//! ```
//! use event_rules::{Matcher, Pattern};
//!
//! let large = Pattern::parse(r#"{"data": {"total": [{"numeric": [">", 100]}]}}"#)?;
//! let refund = Pattern::parse(r#"{"type": ["refund"]}"#)?;
//! let matcher = Matcher::new([&large, &refund]);
//! assert_eq!(matcher.find(r#"{"type": "order", "data": {"total": 250}}"#)?.matched, [0]);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! *Invariant:* time and memory are limited by the sizes of the event and the rules, whatever they contain.
//! *Invariant:* the text of an event never becomes the structure of another JSON text.

mod condition;
mod event;
mod json;
mod matching;
mod pattern;
mod transform;

pub use condition::Condition;
pub use event::{Record, TYPED, media_type, names_json};
pub use json::SyntaxError;
pub use matching::{Found, Matcher, Mismatch, TooCostly, Verdict};
pub use pattern::Pattern;
pub use transform::{Transform, TransformError, Trigger};
