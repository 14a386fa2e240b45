//! Connect's data model.

mod cache;
mod decimal;
mod kinds;
mod record;
mod schema;
pub(crate) mod text;
mod value;

pub use cache::SchemaCache;
pub use decimal::Decimal;
pub use kinds::{Logical, Type};
pub use record::{Data, Header, Nulls, Record};
pub use schema::{Field, Schema};
pub use value::{Map, Value};
