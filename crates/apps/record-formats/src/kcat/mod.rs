//! The formats of kcat: `-f`, `-J`, `-s`, and its delimiters.

pub mod avro;
pub mod c_text;
pub mod format;
pub mod json;
pub mod key_hash;
pub mod pack;
