//! Milena's cluster, as its administrator reaches it: by requests, and by the commands that a person would type.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use client::admin::Admin;
use config::Properties;
use connection::block_on;
use operations::arguments::ClusterArguments;
use operations::connect::{self, with_short_timeouts};
use tempfile::TempDir;
use terminal::failure::Failure;
use terminal::properties_file;
use tokio::runtime::Runtime;

use super::{stopped, tell};
use crate::cluster_file::{Node, Options, Prune, Session, reconcile};

pub(super) struct Cluster {
    runtime: Runtime,
    pub(super) admin: Admin,
    /// For a cluster in which a node restarts.
    pub(super) impatient: Admin,
    arguments: ClusterArguments,
    scratch: TempDir,
}

impl Cluster {
    /// `login`: the settings of a client; none without security.
    pub(super) fn new(servers: Vec<String>, login: &Properties) -> Result<Self, Failure> {
        let scratch =
            tempfile::tempdir().map_err(|error| stopped(format!("no temporary directory: {error}")))?;
        let file = keep(scratch.path(), "client.properties", &properties_file::text("The login.", login))?;
        let arguments = ClusterArguments {
            bootstrap_server: servers,
            context: None,
            command_config: Some(file),
            timeout: Duration::from_secs(30),
        };
        let runtime = connection::runtime()?;
        let _entered = runtime.enter();
        let admin = Admin::new(connect::client(&arguments, "milena")?);
        Ok(Self { impatient: with_short_timeouts(&admin), admin, runtime, arguments, scratch })
    }

    pub(super) fn wait<T>(&self, work: impl Future<Output = T>) -> T {
        block_on(&self.runtime, work)
    }

    /// Does what `milena apply` does with these sections. An entry that the brokers reject holds up no other.
    pub(super) fn apply(&self, sections: &serde_json::Value, prune: Prune) -> Result<(), Failure> {
        let options = Options {
            prune,
            resets_secrets: true,
            accepts_risks: true,
            skips_mistakes: true,
            is_dry_run: false,
        };
        self.wait(reconcile(&Session::new(&self.admin, &self.arguments), &of_values(sections), &options))
    }

    /// Runs a command of this program. The words of `command` are ours; `more` may have those of users.
    pub(super) fn run(&self, command: &str, more: &[String]) -> Result<(), Failure> {
        let shown = more.iter().fold(format!("milena {command}"), |all, it| format!("{all} {}", shown(it)));
        tell(format_args!("$ {shown}"));
        let mut child = Command::new(std::env::current_exe().map_err(stopped)?);
        child
            .args(command.split(' '))
            .args(more)
            .stdin(Stdio::null())
            .env("XDG_STATE_HOME", self.scratch.path());
        child.args(["--timeout=30s", "--bootstrap-server", &self.arguments.bootstrap_server.join(",")]);
        child.arg("--command-config").args(&self.arguments.command_config);
        match child.status().map_err(stopped)?.success() {
            true => Ok(()),
            false => Err(stopped(format!("{shown} has failed; the lines before this one say why"))),
        }
    }
}

pub(super) fn of_values(json: &serde_json::Value) -> Node {
    Node::of_json(&"values".into(), json)
}

fn shown(word: &str) -> String {
    if word.chars().all(|it| it.is_ascii_alphanumeric() || "-_.=/".contains(it)) {
        word.to_owned()
    } else {
        types::shell::quoted(word)
    }
}

fn keep(directory: &Path, name: &str, content: &str) -> Result<PathBuf, Failure> {
    let path = directory.join(name);
    properties_file::replace(&path, content)
        .map_err(|error| stopped(format!("{}: {error}", path.display())))?;
    Ok(path)
}
