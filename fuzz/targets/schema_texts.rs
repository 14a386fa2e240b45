//! Schemas of all types are parsed, printed and compared. An input is a schema, a zero byte, and an earlier version.
#![no_main]

use libfuzzer_sys::fuzz_target;

fuzz_target!(|input: &[u8]| fuzz::schema_properties::hold_for_texts(input));
