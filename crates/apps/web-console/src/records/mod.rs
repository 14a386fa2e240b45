//! Reads, searches and decodes records. The console joins no consumer group, and commits no offsets.
//!
//! | file | content |
//! |---|---|
//! | `reader` | reads ranges of offsets from the partitions of a topic |
//! | `decode` | the records of Kafka's own topics as JSON, and numbers as text |
//! | `packed` | CBOR and MessagePack as JSON |
//! | `schemas` | keys and values with a schema id as JSON |
//! | `found` | the copy of a record that a page keeps |
//! | `hits` | the surroundings of a searched text in a record |
//! | `fields` | the fields of JSON values that the user has chosen |
//! | `search` | decides which offset ranges to read next, and which records go on a page; does no IO |
//! | `request` | the parameters of a search, and the loop that runs the search |
//! | `analysis` | sizes, nulls and distinct keys |

mod analysis;
mod decode;
mod fields;
mod found;
mod hits;
mod packed;
mod reader;
mod request;
mod schemas;
mod search;

use std::collections::BTreeMap;
use std::ops::Range;

pub(crate) use analysis::Analysis;
pub(crate) use fields::ChosenFields;
pub(crate) use found::{BySchema, Found, Part};
pub(crate) use hits::Hits;
pub(crate) use reader::{Event, Next, Reader};
pub(crate) use request::SearchRequest;
pub(crate) use search::{Order, Search};

/// A range of offsets for each partition index.
pub(crate) type Ranges = BTreeMap<i32, Range<i64>>;

/// The number of offsets in all ranges.
pub(crate) fn length(ranges: &Ranges) -> u64 {
    ranges.values().map(|range| range.end.saturating_sub(range.start).max(0).unsigned_abs()).sum()
}
