//! `milena security rotate`: replaces the secrets of `milena security create` while the cluster serves its clients.
//!
//! Nodes read these secrets from their files, as Apache Kafka does, so a rotation is up to three rolling restarts ([`rounds`]).

mod files;
mod nodes;
mod rounds;
mod state;

use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::{Args, ValueEnum, ValueHint};
use client::admin::{Admin, ScramAlteration, ScramMechanism, ScramPassword};
use operations::arguments::ChangeArguments;
use operations::missing;
use record_formats::duration;
use terminal::failure::Failure;
use terminal::log_output;
use terminal::output::{Report, Value, View, words};

use self::files::Files;
use self::nodes::Nodes;
use self::rounds::{Rotation, Round};
use self::state::State;
use super::create::{self, AUTHORITY_CERTIFICATE, failed};
use super::grant::has_password;
use super::settings::{self, ADMINISTRATOR};

#[derive(Args, Clone, Debug)]
pub struct RotateArguments {
    /// What to replace. The certificates of the nodes and their services are always renewed.
    #[arg(required = true, value_enum, value_name = "SECRETS")]
    pub secrets: Vec<Secrets>,

    /// The shell command that installs the new file of one node and restarts it: {file} is that file, {services} the directory of its
    /// services, {node} its ID, {host} the host that it advertises, and {port} the port.
    #[arg(long, value_name = "COMMAND")]
    pub command: String,

    /// The directory of milena security create. The command authenticates with the node password in it.
    #[arg(short, long, value_name = "DIR", default_value = "security", value_hint = ValueHint::DirPath)]
    pub directory: PathBuf,

    /// Also update the trusted CAs in this client configuration file; may be repeated.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub client_config: Vec<PathBuf>,

    /// Switch to the new CA, because every client trusts it. Without this option, a rotation of the CA pauses before the switch.
    #[arg(long)]
    pub clients_updated: bool,

    /// How long the new certificates are valid.
    #[arg(long, value_name = "NUMBER", default_value_t = 1825, value_parser = clap::value_parser!(u32).range(1..=3650))]
    pub days: u32,

    /// How long to wait until a node can be restarted, and until it is back with all its replicas in sync.
    #[arg(long, value_name = "DURATION", default_value = "10m", value_parser = duration::parse)]
    pub patience: Duration,

    /// Accept outages that waiting cannot avoid: those of the only controller, and of partitions without another replica.
    #[arg(long)]
    pub accept_outage: bool,

    #[command(flatten)]
    pub change: ChangeArguments,
}

/// What can be rotated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Secrets {
    /// The passwords of admin and of the nodes.
    Passwords,
    /// The keys and certificates of the nodes and their services.
    Certificates,
    /// The certificate authority.
    Ca,
}

pub(super) fn rotate(arguments: &RotateArguments) -> Result<(), Failure> {
    let directory =
        std::path::absolute(&arguments.directory).map_err(|it| failed(&arguments.directory, &it))?;
    let lock = File::open(&directory).map_err(|error| failed(&directory, &error))?;
    lock.try_lock()
        .map_err(|error| failed(&directory, &format!("another rotation may be running: {error}")))?;
    let state = State::of(&directory, &arguments.secrets)?;
    let ask = &arguments.change.ask;
    let outcomes = ask.ask(async |given| {
        run(arguments, &directory, state, given.client().config().bootstrap_servers.clone()).await
    })?;
    let item = |(name, outcome): (String, String)| {
        Value::object([("name", name.into()), ("outcome", outcome.into())])
    };
    Report::many(outcomes.into_iter().map(item).collect(), View::Sentences("{name}: {outcome}"))
        .print(&ask.output.output)
}

/// Continues the rotation as far as possible. Returns what has changed, and how.
async fn run(
    arguments: &RotateArguments,
    directory: &Path,
    mut state: State,
    mut servers: Vec<String>,
) -> Result<Vec<(String, String)>, Failure> {
    let rounds = state.rotation.rounds();
    loop {
        let files = Files { directory, clients: &arguments.client_config, rotation: &state.rotation };
        let Rotation { old, new } = &state.rotation;
        files.check_clients()?;
        let nodes = Nodes::find(arguments, &files, rounds[state.written.saturating_sub(1)], &servers).await?;
        servers = nodes.servers();
        if state.written == 0 {
            nodes.check().await?;
        }
        if arguments.change.dry_run {
            let restarts = words::counted(rounds.len() - state.written.saturating_sub(1), "time");
            let planned = nodes.all.iter().map(|(node, address)| {
                let command = nodes.command(*node, address)?;
                Ok((format!("node {node}"), format!("would be restarted up to {restarts}: {command}")))
            });
            return planned.collect();
        }
        if state.written == 0 {
            state.save(directory)?;
            if old.passwords != new.passwords {
                replace_admin_password(&nodes.admin()?, directory, &new.passwords.administrator).await?;
            }
        } else {
            log_output::print(format_args!("round {} of {}", state.written, rounds.len()));
            nodes.roll().await?;
        }
        match rounds.get(state.written) {
            None => {
                state.finish(directory)?;
                return Ok(outcomes(&state.rotation, directory));
            }
            Some(Round::Switch) if old.authority != new.authority && !arguments.clients_updated => {
                let outcome = format!(
                    "paused. {} now has the old and the new CA. Let every client and service trust both, then repeat this \
                     command with --clients-updated",
                    directory.join(AUTHORITY_CERTIFICATE).display()
                );
                return Ok(vec![("ca".to_owned(), outcome)]);
            }
            Some(next) => files.write(*next, arguments.days)?,
        }
        state.written += 1;
        state.save(directory)?;
    }
}

/// Stores the password in the metadata, which revokes the one in the nodes' files on all of them at the same time.
async fn replace_admin_password(admin: &Admin, directory: &Path, password: &str) -> Result<(), Failure> {
    let described = admin.describe_scram_credentials(Some(&[ADMINISTRATOR.to_owned()])).await?;
    if described.values().any(|credentials| credentials.as_ref().is_ok_and(Vec::is_empty)) {
        log_output::print(format_args!("the user {ADMINISTRATOR} was deleted, and stays deleted"));
    } else if !has_password(admin, ADMINISTRATOR, password).await? {
        let alteration = |mechanism| ScramAlteration {
            mechanism,
            password: Some(ScramPassword { text: password.into(), iterations: 4096 }),
        };
        let both = [ScramMechanism::Sha256, ScramMechanism::Sha512].map(alteration).into();
        let altered = admin.alter_scram_credentials(&[(ADMINISTRATOR.to_owned(), both)].into()).await?;
        Failure::of_all(missing::settle(admin, altered).await.1)?;
    }
    files::update(&directory.join(create::ADMINISTRATOR), &settings::login("PLAIN", ADMINISTRATOR, password))
}

fn outcomes(Rotation { old, new }: &Rotation, directory: &Path) -> Vec<(String, String)> {
    let path = |name| directory.join(name).display().to_string();
    let mut outcomes = vec![("certificates".to_owned(), "rotated".to_owned())];
    if old.passwords != new.passwords {
        let outcome =
            format!("rotated. The new password of {ADMINISTRATOR} is in {}", path(create::ADMINISTRATOR));
        outcomes.push(("passwords".to_owned(), outcome));
    }
    if old.authority != new.authority {
        let outcome = format!("rotated. Clients should now trust only {}", path(AUTHORITY_CERTIFICATE));
        outcomes.push(("ca".to_owned(), outcome));
    }
    outcomes
}
