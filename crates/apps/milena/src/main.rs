//! The `milena` binary.

#[cfg(any(wraps_musl, test))]
#[allow(unsafe_code, reason = "functions of the C library")]
mod musl;

use std::process::ExitCode;

/// musl's own allocator is slow with many threads. With this one, the static binary is as fast as others.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    command_line::run()
}
