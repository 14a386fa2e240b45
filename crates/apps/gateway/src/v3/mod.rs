//! Version 3 of Confluent's REST Proxy: records and administration below `/v3/clusters`.
//!
//! | file | content |
//! |---|---|
//! | `resource` | the frame of every answer: kind, links and resource name |
//! | `cluster`, `topics`, `partitions`, `configs`, `acls`, `groups`, `lags` | administration |
//! | `objects`, `record`, `produce` | the objects in a stream, the fields of one, and the two routes that write |
//!
//! A handler of a list also serves its single items, if the path names one.

pub(crate) mod acls;
pub(crate) mod cluster;
pub(crate) mod configs;
pub(crate) mod groups;
pub(crate) mod lags;
mod objects;
pub(crate) mod partitions;
pub(crate) mod produce;
mod record;
mod resource;
pub(crate) mod topics;
