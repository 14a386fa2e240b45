//! Decodes, searches, counts and exports records for the console.
//!
//! | file | content |
//! |---|---|
//! | `feed` | decodes the records of each poll, and passes them to a listener |
//! | `decode` | the records of Kafka's own topics as JSON, and numbers as text |
//! | `packed` | CBOR and MessagePack as JSON |
//! | `schemas` | keys and values with a schema id as JSON |
//! | `found` | the copy of a record that a page keeps |
//! | `hits` | the surroundings of a searched text in a record |
//! | `fields` | the fields of JSON values that the user has chosen |
//! | `search` | decides which offset ranges to read next, and which records go on a page; does no IO |
//! | `matcher` | decides which records match, and copies them |
//! | `analysis` | sizes, nulls and distinct keys |
//! | [`export`] | the lines and rows of exported files |

mod analysis;
mod decode;
pub mod export;
mod feed;
mod fields;
mod found;
mod hits;
mod matcher;
mod packed;
mod schemas;
mod search;

use std::collections::BTreeMap;
use std::ops::Range;

pub use analysis::Analysis;
pub use decode::WithoutSecrets;
pub use feed::{Event, Feed, Listener, Next};
pub use fields::ChosenFields;
pub use found::{BySchema, Found, Part};
pub use hits::Hits;
pub use matcher::Matcher;
pub use schemas::{Origin, SchemaDecoder, Undecoded};
pub use search::{Order, Search};

/// The maximum number of partitions that are read at the same time. Each of these partitions takes up to a megabyte of memory.
pub const PARTITIONS_MAX: usize = 16;

/// A range of offsets for each partition index.
pub type Ranges = BTreeMap<i32, Range<i64>>;

/// The number of offsets in all ranges.
pub fn length(ranges: &Ranges) -> u64 {
    ranges.values().map(|range| range.end.saturating_sub(range.start).max(0).unsigned_abs()).sum()
}
