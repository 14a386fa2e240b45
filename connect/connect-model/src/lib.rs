//! What the Connect worker and all connectors share, without IO: data, settings, converters, transforms, and the records of
//! the three internal topics.
//!
//! A connector makes a [`Schema`] once, and clones it for each record. Converters and transforms remember what they derive from it.
//!
//! ```
//! use connect_model::settings::Config;
//! use connect_model::{Data, Field, Schema, Type, Value, converters};
//!
//! let schema = Schema::structure([Field::new("id", Type::Int64), Field::new("note", Schema::from(Type::String).optional())])?;
//! let row = Data::new(schema.clone(), Value::Struct(vec![7_i64.into(), Value::Null]));
//!
//! let config = [("value.converter", "JsonConverter"), ("value.converter.schemas.enable", "false")];
//! let config = Config::from(config.map(|(key, value)| (key.into(), value.into())));
//! let mut converter = converters::build(converters::Role::Value, &config)?;
//! assert_eq!(converter.write(&row, &mut Vec::new())?, Some(&br#"{"id":7,"note":null}"#[..]));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

pub mod assignment;
pub mod converters;
mod data;
mod error;
pub mod java;
mod json;
pub mod settings;
pub mod topics;
pub mod transforms;

pub use data::{Data, Decimal, Field, Header, Logical, Map, Nulls, Record, Schema, SchemaCache, Type, Value};
pub use error::DataError;

/// An immutable string that is cheap to clone. Up to 23 bytes need no allocation.
pub type Text = smol_str::SmolStr;

type HashMap<K, V> = hashbrown::HashMap<K, V, foldhash::fast::FixedState>;
