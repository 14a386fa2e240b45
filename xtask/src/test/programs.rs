//! Builds the test programs, and learns from cargo how each is started: cargo calls this program as their runner.

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use anyhow::{Context, ensure};
use serde_json::{Value, json};

use crate::command::{cargo_program, root};

/// The executable, the working directory and the environment of a test program.
type Start = (String, PathBuf, Vec<(OsString, OsString)>);

/// A test program that is ready to start.
pub(super) struct Program {
    /// Cargo's options for it, such as `-p net --lib`.
    pub(super) name: String,
    pub(super) command: Command,
}

/// `cargo test` for the whole workspace: fewer packages would have other features, and be compiled again.
pub(super) fn cargo_test(arguments: &[&str]) -> Command {
    let mut command = Command::new(cargo_program());
    command
        .args(["test", "--workspace", "--no-fail-fast", "--color=never"])
        .args(arguments)
        .current_dir(root());
    command
}

/// Builds all test programs. The largest are first, because they tend to run longest; the examples of the documentation are last.
pub(super) fn build() -> anyhow::Result<Vec<Program>> {
    // The build can replace this program's file, whose path is unknown afterwards.
    let runner = json!([std::env::current_exe()?, "test", "--describe"]);
    let runner = format!("target.'cfg(all())'.runner={runner}");
    let artifacts = printed(&["--no-run", "--message-format=json-render-diagnostics"])?;
    let artifacts: Vec<Value> = artifacts.lines().filter_map(|line| line.parse().ok()).collect();
    let starts = printed(&["--tests", "--config", &runner])?;
    let mut programs =
        starts.lines().map(|start| program(start, &artifacts)).collect::<anyhow::Result<Vec<_>>>()?;
    programs.sort_by_key(|it| std::fs::metadata(it.command.get_program()).map_or(0, |file| file.len()));
    programs.reverse();
    programs.push(Program { name: "--workspace --doc".to_owned(), command: cargo_test(&["--doc"]) });
    Ok(programs)
}

/// The runner's line for [`build`].
pub(super) fn describe(executable: &str) -> anyhow::Result<String> {
    let start: Start = (executable.to_owned(), std::env::current_dir()?, std::env::vars_os().collect());
    Ok(serde_json::to_string(&start)?)
}

fn printed(arguments: &[&str]) -> anyhow::Result<String> {
    let output = cargo_test(arguments).stderr(Stdio::inherit()).output().context("cannot start cargo")?;
    ensure!(output.status.success(), "the tests cannot be built");
    Ok(String::from_utf8(output.stdout)?)
}

fn program(start: &str, artifacts: &[Value]) -> anyhow::Result<Program> {
    let (executable, directory, environment): Start =
        serde_json::from_str(start).context("cargo has used another runner")?;
    let package = environment.iter().find(|(key, _)| key == "CARGO_PKG_NAME");
    let package = package.context("cargo names no package")?.1.display();
    let artifact = artifacts.iter().find(|it| it["executable"] == executable);
    let target = &artifact.with_context(|| format!("cargo has not built {executable}"))?["target"];
    let name = match (target["kind"][0].as_str(), target["name"].as_str()) {
        (Some(kind @ ("bin" | "test" | "example" | "bench")), Some(name)) => {
            format!("-p {package} --{kind} {name}")
        }
        _ => format!("-p {package} --lib"),
    };
    let mut command = Command::new(executable);
    command.current_dir(directory).env_clear().envs(environment);
    Ok(Program { name, command })
}

#[test]
fn a_program_has_the_name_directory_and_environment_that_cargo_gives() {
    for (kind, name) in [("proc-macro", "-p xtask --lib"), ("test", "-p xtask --test tidy")] {
        let artifacts = [json!({}), json!({"executable": "a", "target": {"kind": [kind], "name": "tidy"}})];
        let program = program(&describe("a").unwrap(), &artifacts).unwrap();
        assert_eq!(program.name, name);
        assert_eq!(program.command.get_current_dir(), std::env::current_dir().ok().as_deref());
        assert!(program.command.get_envs().any(|(key, _)| key == "CARGO_MANIFEST_DIR"));
    }
}
