//! The worker and the AMQP server of `milena start --all`. They are clients like any other: they never have the node's certificate or password.

use std::ffi::OsString;
use std::fs::DirBuilder;
use std::os::unix::fs::DirBuilderExt;
use std::path::PathBuf;

use clap::ValueEnum;
use config::{HttpServiceConfig, NodeConfig, Properties};
use node::ServedNode;
use terminal::failure::Failure;
use terminal::log_format::LogFormat;

use super::child::{ChildWorker, Launch};
use crate::http::sockets;
use crate::http::way_in::{self, Proof, WayIn};
use crate::start_arguments::StartArguments;
use crate::written_settings::{CONFIG_VARIABLE, MOUNT_VARIABLE};

/// Where connectors may use files, in the working directory. Every local account can create a connector, so they get no other files.
pub(crate) const FILES_DIRECTORY: &str = "milena-files";

/// What tells the two apart.
struct Kind {
    /// In the keys of the node.
    name: &'static str,
    title: &'static str,
    first_arguments: &'static [&'static str],
    /// The keys of its address, and of the host under which others know it.
    listener_key: &'static str,
    host_key: &'static str,
    /// The node's own first lines must stay readable.
    log_level: &'static str,
    /// Whether the variables of an image are expected to have its login.
    takes_variables: bool,
}

const WORKER: Kind = Kind {
    name: "connect",
    title: "the worker",
    first_arguments: &["--of-node"],
    listener_key: "listeners",
    host_key: "rest.advertised.host.name",
    log_level: "warn,connect_worker::rest=info",
    takes_variables: true,
};

const AMQP: Kind = Kind {
    name: "amqp",
    title: "the AMQP server",
    first_arguments: &[super::AMQP_OPTION, "--of-node"],
    listener_key: "listener",
    host_key: "advertised.host.name",
    log_level: "warn",
    takes_variables: false,
};

/// A worker or an AMQP server that waits for its node.
pub(crate) struct NodeWorker {
    kind: &'static Kind,
    /// `None` if the program is not there.
    program: Option<PathBuf>,
    arguments: Vec<OsString>,
    way_in: WayIn,
    /// Settings that the worker's own file overrides.
    defaults: Properties,
    host_names: Vec<String>,
    /// Then it has the host under which clients know the node.
    is_on_every_interface: bool,
}

impl NodeWorker {
    /// `None` unless the command line asks for a worker, or the settings name its listener.
    ///
    /// # Errors
    /// If the worker could not log in at the node.
    pub(crate) fn prepare(
        config: &NodeConfig,
        start: &StartArguments,
        format: LogFormat,
    ) -> Result<Option<Self>, Failure> {
        let Some(mut worker) = Self::of_kind(&WORKER, &config.connect, config, start, format)? else {
            return Ok(None);
        };
        // On a secured cluster, the operator decides whether connectors get files.
        let has_files = !config.protocol(&worker.way_in.listener).uses_sasl() && create_files_directory();
        worker.defaults.set("milena.files.directories", if has_files { FILES_DIRECTORY } else { "" });
        let named = [CONFIG_VARIABLE, MOUNT_VARIABLE]
            .map(|name| std::env::var_os(name).filter(|path| !path.is_empty()).map(PathBuf::from));
        let files = [
            &start.config,
            &config.registry.file,
            &config.rest.file,
            &config.console.file,
            &config.amqp.file,
        ];
        for path in files
            .into_iter()
            .chain(&named)
            .flatten()
            .chain(&config.log_dirs)
            .chain([&config.metadata_log_dir])
        {
            worker.arguments.extend(["--withhold".into(), path.into()]);
        }
        Ok(Some(worker))
    }

    /// [`Self::prepare`], for the AMQP server.
    pub(crate) fn prepare_amqp(
        config: &NodeConfig,
        start: &StartArguments,
        format: LogFormat,
    ) -> Result<Option<Self>, Failure> {
        Self::of_kind(&AMQP, &config.amqp, config, start, format)
    }

    fn of_kind(
        kind: &'static Kind,
        own: &HttpServiceConfig,
        config: &NodeConfig,
        start: &StartArguments,
        format: LogFormat,
    ) -> Result<Option<Self>, Failure> {
        if !start.all && own.listener.is_none() {
            return Ok(None);
        }
        let Kind { name, title, .. } = kind;
        let way_in = WayIn::choose(config, name, title, Proof::PasswordOrToken)?;
        let (mut arguments, mut defaults) =
            (Vec::from_iter(kind.first_arguments.iter().map(OsString::from)), Properties::default());
        let mut add = |option: &str, value: OsString| arguments.extend([option.into(), value]);
        way_in.client.iter().for_each(|(key, value)| defaults.set(key, value));
        if config.protocol(&way_in.listener).uses_sasl() {
            if own.file.is_none() && !(kind.takes_variables && terminal::service_variables().is_some()) {
                let reason = format!(
                    "the brokers require authentication, so {title} needs a user of its own in the file of milena.{name}.config"
                );
                return Err(Failure::usage("config-conflict", reason).with(
                    "milena security create writes such files: put NAME.services next to NAME.properties",
                ));
            }
            add("--override", "milena.logins=always".into());
        }
        pass_on_audit(config, &mut defaults);
        own.file.iter().for_each(|file| add("--config", file.into()));
        own.listener.iter().for_each(|listener| add("--listener", sockets::written(listener).into()));
        start
            .free_listener()
            .iter()
            .for_each(|listener| defaults.set(kind.listener_key, sockets::written(listener)));
        add("--log-level", start.log.log_level.as_deref().unwrap_or(kind.log_level).into());
        format.to_possible_value().iter().for_each(|format| add("--log-format", format.get_name().into()));
        Ok(Some(Self {
            kind,
            program: super::program().ok(),
            arguments,
            way_in,
            defaults,
            host_names: own.host_names.clone(),
            is_on_every_interface: own.listener.as_ref().is_some_and(|it| it.host.is_none()),
        }))
    }

    /// Starts the process; `None` if there is no program.
    ///
    /// # Errors
    /// If the system has no threads.
    pub(crate) fn start(self, node: &ServedNode) -> std::io::Result<Option<ChildWorker>> {
        let Self { kind, program, arguments, way_in, mut defaults, host_names, is_on_every_interface } = self;
        let address = way_in.address(node);
        let Kind { title, listener_key, host_key, .. } = *kind;
        if is_on_every_interface {
            defaults.set(host_key, address.rsplit_once(':').unwrap_or_default().0);
        }
        defaults.set("bootstrap.servers", address);
        defaults.set("milena.host.names", [host_names, way_in::host_names(node)].concat().join(","));
        program
            .map(|program| ChildWorker::start(Launch { title, listener_key, program, arguments, defaults }))
            .transpose()
    }

    /// The text that replaces the worker's address if the program is missing.
    pub(crate) fn absence() -> String {
        format!("not built: {}", operations::workers::BUILD)
    }
}

/// Returns whether it exists. Services and containers start in the root directory, and get none.
fn create_files_directory() -> bool {
    std::env::current_dir().is_ok_and(|here| here.parent().is_some())
        && DirBuilder::new().recursive(true).mode(0o700).create(FILES_DIRECTORY).is_ok()
}

fn pass_on_audit(config: &NodeConfig, defaults: &mut Properties) {
    let is_on = config.properties.get("milena.audit.topic") != Some("");
    for key in ["milena.audit.kinds", "milena.audit.topic"].into_iter().filter(|_| is_on) {
        config.properties.get(key).iter().for_each(|value| defaults.set(key, *value));
    }
}
