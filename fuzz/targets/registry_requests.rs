//! The schema registry decides on any requests. A line is a verb, a subject, a version and a body, with tabs between them.
#![no_main]

use libfuzzer_sys::fuzz_target;

fuzz_target!(|input: &[u8]| drop(fuzz::registry_properties::hold_for_requests(input)));
