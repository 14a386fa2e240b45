//! The files that the build for the tests leaves.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use anyhow::{Context, ensure};
use serde_json::Value;

use crate::command::{cargo_program, root};

/// The compiled crates of the workspace.
pub(super) struct Artifacts {
    /// The library of each crate in `crates`, by its name.
    pub(super) libraries: BTreeMap<String, PathBuf>,
    /// The program `milena`.
    pub(super) program: PathBuf,
}

impl Artifacts {
    /// Builds what `cargo test --workspace` builds.
    pub(super) fn build() -> anyhow::Result<Self> {
        let built = Command::new(cargo_program())
            .args(["test", "--quiet", "--workspace", "--no-run", "--message-format=json-render-diagnostics"])
            .current_dir(root())
            .stderr(Stdio::inherit())
            .output()
            .context("cannot start cargo")?;
        ensure!(built.status.success(), "the tests do not build");
        let mut libraries = BTreeMap::new();
        let mut program = None;
        for message in serde_json::Deserializer::from_slice(&built.stdout).into_iter::<Value>() {
            let message = message?;
            let manifest = PathBuf::from(message["manifest_path"].as_str().unwrap_or_default());
            if !manifest.starts_with(root().join("crates")) || message["profile"]["test"] == true {
                continue;
            }
            let name = message["target"]["name"].as_str().unwrap_or_default().replace('_', "-");
            let files = message["filenames"].as_array().into_iter().flatten().filter_map(Value::as_str);
            for file in files {
                if file.ends_with(".rlib") {
                    libraries.insert(name.clone(), file.into());
                } else if message["executable"] == file && name == "milena" {
                    program = Some(file.into());
                }
            }
        }
        Ok(Self { libraries, program: program.context("cargo has not built the program")? })
    }
}
