//! Milena's own routes. Without a group, a server keeps nothing between two requests.
//!
//! | file | content |
//! |---|---|
//! | `write` | one record, or a record for each line |
//! | `read`, `options`, `output` | the route that reads, its parameters, and its lines or events |
//! | `reader`, `start`, `cursor` | reads from a place in a topic, and tells what is missing there |
//! | `fetcher`, `tail` | the consumer of one reader, and that of all readers that have caught up |
//! | `source`, `turns` | which of the two a reader uses, and how many readers can have their own |
//! | `queue`, `ack` | reading as a member of a share group |

pub(crate) mod ack;
mod cursor;
mod fetcher;
mod options;
mod output;
mod queue;
pub(crate) mod read;
mod reader;
mod source;
mod start;
mod tail;
mod turns;
pub(crate) mod write;
