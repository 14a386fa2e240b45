//! The program `milena-connect`.

#[cfg(any(wraps_copies, test))]
#[allow(unsafe_code, reason = "functions of the C library")]
mod copies;
#[cfg(wraps_copies)]
#[allow(unsafe_code, reason = "a function of the C library")]
#[path = "../../../crates/apps/milena/src/memmove.rs"]
mod memmove;

/// musl's own allocator is slow with several threads.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    milena_connect::main()
}
