//! Records are decoded, encoded and validated. An input is a schema, a zero byte, and binary data or JSON.
#![no_main]

use libfuzzer_sys::fuzz_target;

fuzz_target!(|input: &[u8]| fuzz::schema_properties::hold_for_data(input));
