//! The program `milena-connect`.

#[cfg(wraps_musl)]
#[allow(unsafe_code, reason = "functions of the C library")]
#[path = "../../../crates/apps/milena/src/musl.rs"]
mod musl;

/// musl's own allocator is slow with several threads.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    milena_connect::main()
}
