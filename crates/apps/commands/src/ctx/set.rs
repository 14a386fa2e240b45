//! `milena ctx set`.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, ValueHint};
use client::settings::ClientKind;
use connection::client_settings;
use operations::completion;
use operations::contexts::Context;
use operations::registry::Registry;
use operations::workers::WorkerSettings;
use record_formats::registry;
use registry_client::Settings;
use terminal::failure::Failure;

use super::EditArguments;

#[derive(Args, Clone, Debug)]
pub struct SetArguments {
    /// The context. It becomes the current one only with milena ctx use.
    #[arg(add = completion::contexts())]
    pub name: String,

    /// The bootstrap brokers, separated by commas. Without this option, the context keeps its brokers.
    ///
    /// Anything not specified stays unchanged, unless the context gets other brokers: the logins of one cluster must not go to
    /// another.
    #[arg(short, long, value_name = "HOST:PORT", value_delimiter = ',')]
    pub bootstrap_server: Vec<String>,

    /// A Kafka client properties file, for example with TLS and authentication settings.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub command_config: Option<PathBuf>,

    /// The schema registry URLs, separated by commas.
    #[arg(long, value_name = "URL", value_hint = ValueHint::Url)]
    pub registry: Option<String>,

    /// One worker of each Connect cluster, separated by commas.
    #[arg(long, value_name = "URL", value_delimiter = ',', value_hint = ValueHint::Url)]
    pub connect: Vec<String>,

    #[command(flatten)]
    pub edit: EditArguments,
}

pub(crate) fn set(arguments: &SetArguments) -> Result<(), Failure> {
    // Commands find it from any directory.
    let absolute = |path: &PathBuf| {
        std::path::absolute(path)
            .map_err(|error| Failure::usage("setting", format!("{}: {error}", path.display())))
    };
    let command_config = arguments.command_config.as_ref().map(absolute).transpose()?;
    client_settings::read(command_config.as_deref(), ClientKind::Admin)?;
    if let Some(urls) = &arguments.registry
        && Settings::read(&[(Settings::URL, urls)]).map_err(registry::failure)?.login.is_some()
    {
        return Err(Failure::usage(
            "setting",
            "a context keeps no password: set basic.auth.user.info in the file of --command-config",
        ));
    }
    let workers = WorkerSettings::new(arguments.connect.clone(), Vec::new());
    let workers = workers.workers(Registry::of, &[], Duration::ZERO)?;
    if workers.iter().any(|worker| worker.login.is_some()) {
        return Err(Failure::usage(
            "setting",
            "a context keeps no password: set connect.basic.auth.user.info in the file of --command-config",
        ));
    }
    let mut context = Context {
        bootstrap_server: arguments.bootstrap_server.clone(),
        command_config,
        registry: arguments.registry.clone(),
        connect: workers.iter().map(|worker| worker.url().to_owned()).collect(),
    };
    arguments.edit.change(&[&arguments.name], "set", |contexts| {
        match contexts.contexts.remove(&arguments.name) {
            Some(former) => keep_unnamed(former, &mut context),
            None if context.bootstrap_server.is_empty() => {
                return Err(Failure::unparsed("a new context needs --bootstrap-server"));
            }
            None => {}
        }
        contexts.contexts.insert(arguments.name.clone(), context);
        Ok(())
    })
}

fn keep_unnamed(former: Context, new: &mut Context) {
    if new.bootstrap_server.is_empty() {
        new.bootstrap_server.clone_from(&former.bootstrap_server);
    }
    if new.bootstrap_server.iter().any(|server| former.bootstrap_server.contains(server)) {
        new.command_config = new.command_config.take().or(former.command_config);
        new.registry = new.registry.take().or(former.registry);
        if new.connect.is_empty() {
            new.connect = former.connect;
        }
        return;
    }
    let dropped = [
        former
            .command_config
            .filter(|_| new.command_config.is_none())
            .map(|file| format!("--command-config {}", file.display())),
        former.registry.filter(|_| new.registry.is_none()).map(|urls| format!("--registry {urls}")),
        (new.connect.is_empty() && !former.connect.is_empty())
            .then(|| format!("--connect {}", former.connect.join(","))),
    ];
    for option in dropped.into_iter().flatten() {
        terminal::log_output::print(format_args!(
            "warning: the context has other brokers now, so it loses {option}"
        ));
    }
}
