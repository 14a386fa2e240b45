//! Changed values that have a JSON Schema. Connect's data has no constraints, null for an absent member, and a string for one without a
//! type. So all that the steps have not changed is taken from the text of the input's schema, and from the original JSON.

mod derivation;
mod value;

pub(super) use derivation::derive;
pub(super) use value::as_written;
