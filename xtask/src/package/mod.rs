//! `cargo xtask package`: a copy of the libraries and of the crates that they need, as a workspace that can be published.
//!
//! The repository keeps names such as `io`, on which programs depend by git. A registry has one namespace for everybody, so
//! the copy gives inner crates a prefix. Nothing here compiles or uploads; the suite `packages` builds the copy.

mod manifests;
mod sources;
#[cfg(test)]
mod tests;
mod workspace;

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};

use crate::command::{root, target_directory};
use workspace::Workspace;

/// The packages on which programs depend, by their names in the repository.
const LIBRARIES: [&str; 4] = ["milena-client", "milena-embedded", "milena-streams", "registry-client"];

/// The options of `cargo xtask package`.
#[derive(clap::Args)]
pub struct Options {
    /// A new directory for the copy [default: target/packages, which is replaced].
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
}

/// Writes the copy, and prints its directory.
///
/// # Errors
/// When `--out` exists, a file cannot be read or written, or a crate has no description.
pub fn run(options: &Options) -> anyhow::Result<()> {
    let out = options.out.clone().unwrap_or_else(|| target_directory().join("packages"));
    if out.exists() {
        ensure!(options.out.is_none(), "{} exists: --out needs a new directory", out.display());
        fs::remove_dir_all(&out).with_context(|| format!("cannot remove {}", out.display()))?;
    }
    write_copy(&root(), &out)?;
    println!("{}", out.display());
    Ok(())
}

fn write_copy(root: &Path, out: &Path) -> anyhow::Result<()> {
    let workspace = Workspace::read(root)?;
    for (name, member) in &workspace.members {
        let package = out.join(published_name(name));
        sources::copy_crate(root, &member.directory, &package)?;
        write(&package.join("Cargo.toml"), toml::to_string(&manifests::of_member(&workspace, name))?)?;
        copy(&root.join("LICENSE"), &package.join("LICENSE"))?;
    }
    write(&out.join("Cargo.toml"), toml::to_string(&manifests::of_root(&workspace))?)?;
    // Cargo keeps the tested versions of other libraries, and drops the entries that the copy does not need.
    copy(&root.join("Cargo.lock"), &out.join("Cargo.lock"))
}

/// The name of a crate's package in a registry, and of its directory in the copy.
fn published_name(name: &str) -> String {
    if LIBRARIES.contains(&name) {
        format!("milena-{}", name.trim_start_matches("milena-"))
    } else {
        format!("milena-internal-{name}")
    }
}

fn read(path: &Path) -> anyhow::Result<String> {
    fs::read_to_string(path).with_context(|| format!("cannot read {}", path.display()))
}

fn copy(from: &Path, to: &Path) -> anyhow::Result<()> {
    write(to, fs::read(from).with_context(|| format!("cannot read {}", from.display()))?)
}

fn write(path: &Path, content: impl AsRef<[u8]>) -> anyhow::Result<()> {
    fs::create_dir_all(path.parent().expect("a file has a directory"))
        .and_then(|()| fs::write(path, content))
        .with_context(|| format!("cannot write {}", path.display()))
}
