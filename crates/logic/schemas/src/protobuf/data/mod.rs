//! Records as JSON and back, by Protobuf's JSON mapping. A field that cannot be absent is printed, also if it is zero or empty.
//!
//! The mapping has no place for fields that the schema lacks. So that they are not lost, their bytes become the member `@unknown`.

mod decode;
mod encode;
mod message;
mod unread;
mod well_known;

use super::built_in::POOL;
use super::pool::{Id, Pool, ROOT};
use crate::data::Fault;
pub(super) use decode::decode;
pub(super) use encode::{encode, encode_from};
pub use unread::{List, Message, Unread};

/// The most messages inside each other, as in Protobuf's own libraries.
const DEPTH_MAX: usize = 100;
pub(super) const UNKNOWN: &str = "@unknown";
const TYPE: &str = "@type";

/// Why bytes or JSON are not a record of a schema.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{reason} (at /{path})")]
pub struct DataError {
    /// The names of the fields that lead to the place, with `/` between them.
    pub path: String,
    /// What is wrong there.
    pub reason: String,
}

impl DataError {
    fn inside(self, name: &str) -> Self {
        Self {
            path: if self.path.is_empty() { name.to_owned() } else { format!("{name}/{}", self.path) },
            ..self
        }
    }
}

impl From<Fault> for DataError {
    fn from(fault: Fault) -> Self {
        let (steps, reason) = fault.into_parts();
        steps.iter().fold(reason.into(), |error: Self, step| error.inside(step))
    }
}

impl From<String> for DataError {
    fn from(reason: String) -> Self {
        Self { path: String::new(), reason }
    }
}

impl From<&str> for DataError {
    fn from(reason: &str) -> Self {
        reason.to_owned().into()
    }
}

fn below(depth: usize) -> Result<usize, DataError> {
    if depth < DEPTH_MAX {
        Ok(depth + 1)
    } else {
        Err(format!("the record has more than {DEPTH_MAX} levels of nesting").into())
    }
}

/// The message that the URL in an `Any` names, in the schema or else among the built-in files.
fn packed_type<'a>(pool: &'a Pool, url: &str) -> Option<(&'a Pool, Id)> {
    let find = |pool: &'a Pool| Some((pool, pool.resolve(ROOT, url.rsplit('/').next()?)?.message()?));
    find(pool).or_else(|| find(&POOL))
}
