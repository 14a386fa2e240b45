//! Finds the program of the worker.

use std::path::PathBuf;

use terminal::failure::Failure;

/// The command that builds the worker.
pub const BUILD: &str = "cargo build --release --package milena-connect";
const PROGRAM: &str = "milena-connect";

/// The worker beside this program, which has the same version, or else that in `PATH`.
///
/// # Errors
/// If there is none.
pub fn program() -> Result<PathBuf, Failure> {
    let beside =
        std::env::current_exe().and_then(|own| own.canonicalize()).map(|own| own.with_file_name(PROGRAM));
    let folders = std::env::var_os("PATH").unwrap_or_default();
    let in_path = std::env::split_paths(&folders).map(|folder| folder.join(PROGRAM));
    beside.into_iter().chain(in_path).find(|path| path.is_file()).ok_or_else(|| {
        let missing = format!("the binary {PROGRAM} is neither next to milena nor in PATH");
        Failure::not_found("connect", missing).with(format!("in Milena's sources, {BUILD} builds it"))
    })
}
