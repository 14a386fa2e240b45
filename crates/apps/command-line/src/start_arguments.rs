//! The options of `milena start`.

use std::path::PathBuf;

use clap::Args;
use config::{ConsoleListener, KeyFamily};
use operations::completion;
use terminal::logging::LogArguments;

/// The options that exclude `--control`. Each option that needs it excludes them, too: clap drops a requirement that conflicts with a
/// given option.
const NOT_CONTROLLED: [&str; 5] = ["config", "data_dir", "join", "all", "console"];

/// Options of `milena start`.
#[derive(Args, Clone, Debug, Default)]
pub struct StartArguments {
    /// An Apache Kafka server.properties file [default: MILENA_CONFIG, else none].
    ///
    /// A file that sets process.roles describes the whole node, as in Apache Kafka. Any other file only
    /// overrides the embedded defaults: one node for clients on this machine, at 127.0.0.1:9092, with its
    /// data in ./milena-data.
    #[arg(short = 'c', long, value_name = "FILE", help_heading = "Node")]
    pub config: Option<PathBuf>,

    /// Set a property, overriding the file; may be repeated.
    #[arg(long = "override", value_name = "KEY=VALUE", add = completion::keys(KeyFamily::Broker, "="), help_heading = "Node")]
    pub overrides: Vec<String>,

    /// Add a new node with an empty data directory to the cluster of this broker.
    ///
    /// In a cluster that started as a single node, the second and third nodes also become controllers.
    /// The other settings come from the cluster and from --config. They are saved in DIR/server.properties,
    /// so that later starts need only the directory.
    #[arg(long, value_name = "HOST:PORT", conflicts_with = "ephemeral", help_heading = "Cluster")]
    pub join: Option<String>,

    /// Join only as a broker, even if the cluster has fewer than three controllers.
    #[arg(long, requires = "join", help_heading = "Node")]
    pub broker_only: bool,

    /// Replace this node, whose data directories are permanently lost. If it was a controller, the new node takes over its vote.
    #[arg(long, value_name = "ID", requires = "join", help_heading = "Cluster")]
    pub replace: Option<i32>,

    /// Listen for clients on this port; 0 chooses a free one, also for each service.
    ///
    /// The same port is advertised to clients, unless advertised.listeners and listeners have different ports.
    #[arg(long, help_heading = "Node")]
    pub port: Option<u16>,

    /// Write host:port for clients into this file when the node is ready.
    #[arg(long, value_name = "FILE", help_heading = "Node")]
    pub ready_file: Option<PathBuf>,

    /// Keep all data in this directory (log.dirs).
    #[arg(long, value_name = "DIR", help_heading = "Node")]
    pub data_dir: Option<PathBuf>,

    /// Keep all data in a temporary directory that is removed at exit.
    #[arg(long, conflicts_with = "data_dir", help_heading = "Node")]
    pub ephemeral: bool,

    /// Start all services: the console, the schema registry, the HTTP API, a Connect worker and a JMS server [default: MILENA_ALL].
    ///
    /// The worker is a child process, which is restarted if it dies. If
    /// --config is NAME.properties, the services read their files from the directory NAME.services.
    #[arg(long, help_heading = "Node")]
    pub all: bool,

    /// Serve the console, and print its link; milena.console.listener sets the address.
    #[arg(long, help_heading = "Node")]
    pub console: bool,

    /// Serve a schema registry at 127.0.0.1:8081, or at milena.registry.listener.
    #[arg(long, help_heading = "Node")]
    pub registry: bool,

    /// Serve the HTTP API at 127.0.0.1:8082, or at milena.rest.listener.
    #[arg(long, help_heading = "Node")]
    pub rest: bool,

    /// Print all addresses as one line of JSON on standard output when the node is ready.
    #[arg(long, help_heading = "Tests")]
    pub print_addresses: bool,

    /// Stop when the process that started the node exits for any reason.
    #[arg(long, help_heading = "Tests")]
    pub end_with_parent: bool,

    /// With --ephemeral: keep all data in memory, and serve an API that injects failures and resets the cluster.
    ///
    /// All ports are free ones, unless --port sets those of the nodes. The addresses and the token of the API are
    /// printed as with --print-addresses. Only --override sets properties.
    #[arg(long, requires = "ephemeral", conflicts_with_all = NOT_CONTROLLED, help_heading = "Tests")]
    pub control: bool,

    /// With --control: the number of nodes [default: 1].
    #[arg(long, value_name = "COUNT", requires = "control", conflicts_with_all = NOT_CONTROLLED, value_parser = clap::value_parser!(u8).range(1..=32), help_heading = "Tests")]
    pub nodes: Option<u8>,

    /// With --control and one node: stop the node's clock until the API advances it.
    #[arg(long, requires = "control", conflicts_with_all = NOT_CONTROLLED, help_heading = "Tests")]
    pub virtual_clock: bool,

    /// Gets the address for clients when the node is ready. It must not block.
    #[arg(skip)]
    pub on_ready: Option<fn(&str)>,

    /// The log level.
    #[command(flatten)]
    pub log: LogArguments,
}

impl StartArguments {
    /// With `--port 0`, the listener of a part whose settings name none.
    pub(crate) fn free_listener(&self) -> Option<ConsoleListener> {
        (self.port == Some(0)).then(|| crate::http::sockets::loopback(0))
    }
}
