//! A `FileDescriptorProto` is read, printed, compared and written again. An input is its bytes.
#![no_main]

use libfuzzer_sys::fuzz_target;

fuzz_target!(|input: &[u8]| fuzz::schema_properties::hold_for_descriptor(input));
