//! The test programs of the workspace, as cargo builds them.

use std::io::BufRead;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, bail};
use serde_json::Value;

use crate::command::root;

/// A test program.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct TestProgram {
    /// The arguments of cargo for it: `-p storage --test golden`.
    pub(super) selection: String,
    pub(super) executable: PathBuf,
    /// The directory of its package, in which cargo runs it.
    pub(super) directory: PathBuf,
}

/// Builds all test programs of the workspace, which takes as long as it takes.
///
/// # Errors
/// If something does not compile; the compiler's messages are on standard error.
pub(super) fn build() -> anyhow::Result<Vec<TestProgram>> {
    let cargo = std::env::var("CARGO").unwrap_or_else(|_| "cargo".to_owned());
    let arguments =
        ["test", "--workspace", "--no-run", "--quiet", "--message-format=json-render-diagnostics"];
    eprintln!("+ cargo {}", arguments.join(" "));
    let mut build = (Command::new(&cargo).args(arguments).current_dir(root()).stdout(Stdio::piped()).spawn())
        .with_context(|| format!("cannot start `{cargo}`"))?;
    let messages = build.stdout.take().context("the messages of cargo")?;
    let mut programs = Vec::new();
    for line in std::io::BufReader::new(messages).lines() {
        programs.extend(serde_json::from_str(&line?).ok().as_ref().and_then(program));
    }
    if !build.wait()?.success() {
        bail!("the tests do not compile");
    }
    Ok(programs)
}

/// The test program that this message of cargo announces.
fn program(message: &Value) -> Option<TestProgram> {
    if message["reason"] != "compiler-artifact" || message["profile"]["test"] != true {
        return None;
    }
    let directory = Path::new(message["manifest_path"].as_str()?).parent()?;
    // PATH#NAME@VERSION, or PATH#VERSION if the directory has the package's name.
    let (_, package) = message["package_id"].as_str()?.rsplit_once('#')?;
    let package = match package.split_once('@') {
        Some((name, _)) => name,
        None => directory.file_name()?.to_str()?,
    };
    let target = &message["target"];
    let name = target["name"].as_str()?;
    let selected = match target["kind"][0].as_str()? {
        kind @ ("bin" | "test" | "example" | "bench") => format!("--{kind} {name}"),
        _ => "--lib".to_owned(),
    };
    Some(TestProgram {
        selection: format!("-p {package} {selected}"),
        executable: message["executable"].as_str()?.into(),
        directory: directory.to_owned(),
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn programs_are_found_in_the_messages_of_cargo() {
        let message = |id: &str, kind: &str, is_test: bool| {
            program(&json!({
                "reason": "compiler-artifact",
                "package_id": id,
                "manifest_path": "/r/crates/client/client/Cargo.toml",
                "target": {"kind": [kind], "name": "connections"},
                "profile": {"test": is_test},
                "executable": "/r/target/debug/deps/connections-1",
            }))
        };
        let selection = |id, kind| message(id, kind, true).map(|program| program.selection);
        assert_eq!(
            selection("path+file:///r/crates/client/client#0.1.0", "lib").as_deref(),
            Some("-p client --lib")
        );
        assert_eq!(
            selection("path+file:///r/crates/client/client#kafka@0.1.0", "test").as_deref(),
            Some("-p kafka --test connections")
        );
        assert_eq!(message("path+file:///r/crates/client/client#0.1.0", "lib", false), None);
    }
}
