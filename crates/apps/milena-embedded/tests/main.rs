//! Tests of the public interface. They are one program, because each program is linked with all crates below it.

// An example of the client library has its public name.
extern crate client as milena_client;

mod embedded;
mod released_paths;
