//! Any records of `_schemas` are replayed, shown and repaired. A line is a key, and a tab and a value unless the value is null.
#![no_main]

use libfuzzer_sys::fuzz_target;

fuzz_target!(|input: &[u8]| fuzz::registry_properties::hold_for_records(input));
