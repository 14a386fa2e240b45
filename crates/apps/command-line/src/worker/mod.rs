//! `milena connect` and `milena amqp` become the program `milena-connect`, so that signals and the exit code need no forwarding.
//!
//! | file | content |
//! |---|---|
//! | `of_node` | the settings of the worker and the AMQP server of `milena start --all` |
//! | `child` | the process of one, which is started again if it dies |

mod child;
mod of_node;

use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::Command;

use clap::{Args, ValueHint};
pub(crate) use operations::workers::program;
use terminal::failure::Failure;

pub(crate) use self::child::ChildWorker;
pub(crate) use self::of_node::{FILES_DIRECTORY, NodeWorker};

/// The first argument by which the program is the AMQP server.
const AMQP_OPTION: &str = "--amqp";

/// Options of `milena connect`. The worker checks their values.
#[derive(Args, Clone, Debug, Default)]
pub struct ConnectArguments {
    /// Files with connectors that the worker creates, as JSON or as properties.
    #[arg(value_name = "CONNECTOR-FILE", value_hint = ValueHint::FilePath)]
    pub(crate) connectors: Vec<PathBuf>,

    /// The bootstrap brokers, separated by commas [default: those of --config, else 127.0.0.1:9092].
    #[arg(short, long, value_name = "HOST:PORT")]
    pub(crate) bootstrap_server: Option<String>,

    /// Where the REST API listens [default: listeners of --config, else 127.0.0.1:8083].
    #[arg(long, value_name = "ADDRESS")]
    pub(crate) listener: Option<String>,

    /// The settings of the worker, such as Kafka's connect-distributed.properties.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) config: Option<PathBuf>,

    /// Set a property, overriding the file of --config; may be repeated.
    #[arg(long = "override", value_name = "KEY=VALUE")]
    pub(crate) overrides: Vec<String>,
}

/// Options of `milena amqp`. The server checks their values.
#[derive(Args, Clone, Debug, Default)]
pub struct AmqpArguments {
    /// The bootstrap brokers, separated by commas [default: those of --config, else localhost:9092].
    #[arg(short, long, value_name = "HOST:PORT")]
    bootstrap_server: Option<String>,

    /// Where clients connect; amqps://HOST:PORT has TLS [default: listener of --config, else 127.0.0.1:5672].
    #[arg(long, value_name = "ADDRESS")]
    listener: Option<String>,

    /// The settings of the server.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    config: Option<PathBuf>,

    /// Set a property, overriding the file of --config; may be repeated.
    #[arg(long = "override", value_name = "KEY=VALUE")]
    overrides: Vec<String>,
}

/// Returns only if the worker cannot be started.
pub(crate) fn exec(arguments: &ConnectArguments) -> Result<(), Failure> {
    exec_with(&[], arguments)
}

/// Returns only if the server cannot be started.
pub(crate) fn exec_amqp(arguments: &AmqpArguments) -> Result<(), Failure> {
    let AmqpArguments { bootstrap_server, listener, config, overrides } = arguments.clone();
    exec_with(
        &[AMQP_OPTION],
        &ConnectArguments { connectors: Vec::new(), bootstrap_server, listener, config, overrides },
    )
}

fn exec_with(first: &[&str], arguments: &ConnectArguments) -> Result<(), Failure> {
    let program = program()?;
    let mut worker = Command::new(&program);
    worker.args(first);
    worker.args(arguments.bootstrap_server.iter().flat_map(|it| ["-b", it]));
    worker.args(arguments.listener.iter().flat_map(|it| ["--listener", it]));
    worker.args(arguments.overrides.iter().flat_map(|it| ["--override", it]));
    if let Some(file) = &arguments.config {
        worker.arg("--config").arg(file);
    }
    let error = worker.args(&arguments.connectors).exec();
    Err(Failure::runtime("connect", format!("cannot start {}: {error}", program.display())))
}
