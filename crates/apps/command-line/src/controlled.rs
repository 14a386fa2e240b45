//! `milena start --ephemeral --control`: nodes in memory, with an API through which a test makes them fail.

use std::net::{Ipv4Addr, TcpListener};
use std::sync::Arc;

use control_api::Control;
use embedded::{Cluster, ClusterError, Milena, StartError};
use node::NodeError;
use operations::arguments::value;
use terminal::failure::{Failure, with_help};
use terminal::parent::Parent;
use web_api::ServerThread;

use crate::announcement::print_addresses;
use crate::http::{RestartableServices, alone};
use crate::node_failure::failure;
use crate::ready_file;
use crate::start_arguments::StartArguments;

/// The keys of parts that only an ordinary node starts or configures.
const KEYS_OF_SERVICES: [&str; 5] =
    ["milena.registry.", "milena.rest.", "milena.console.", "milena.connect.", "milena.amqp."];

/// Runs the nodes until a signal comes. Neither a settings file nor a variable applies, so that a test is the same everywhere.
pub(crate) fn serve(arguments: &StartArguments) -> Result<(), Failure> {
    let system = |error: std::io::Error| failure(&error.into());
    let (runtime, mut signals) = alone::signals()?;
    if arguments.end_with_parent {
        signals.stop_with(Parent::of_this_process().map_err(system)?);
    }
    let unwritable =
        |path: &std::path::Path, source| failure(&NodeError::ReadyFile { path: path.to_owned(), source });
    let ready_path = arguments.ready_file.as_deref();
    ready_path.map(|path| ready_file::clear(path).map_err(|error| unwritable(path, error))).transpose()?;
    node::raise_limit().map_err(|error| failure(&error))?;

    let cluster = cluster(arguments)?;
    let bootstrap = cluster.bootstrap().to_owned();
    let services = RestartableServices::start(arguments, &bootstrap)?;
    let socket = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).map_err(system)?;
    let (url, token) =
        (format!("http://{}", socket.local_addr().map_err(system)?), io::random_secret().map_err(system)?);
    let mut addresses = services.urls();
    addresses.extend([("bootstrap_servers", bootstrap.clone()), ("control", url), ("token", token.clone())]);

    let control = Arc::new(Control::new(cluster, Box::new(services), token.into()));
    let thread = ServerThread::start("control").map_err(system)?;
    let serving = thread.serve(vec![socket], web_api::Settings::default(), control).map_err(system)?;
    let ready = ready_path
        .map(|path| ready_file::write(path, &bootstrap).map_err(|error| unwritable(path, error)))
        .transpose()?;
    print_addresses(addresses).map_err(|error| Failure::output(&error))?;
    connection::block_on(&runtime, signals.stop());
    drop(ready);
    // The data is in memory, so a clean stop would save nothing, and a request that waits would delay it.
    std::mem::forget((serving, thread));
    Ok(())
}

fn cluster(arguments: &StartArguments) -> Result<Cluster, Failure> {
    let invalid = |reason: &dyn std::fmt::Display| {
        Failure::usage(
            "config-value",
            with_help("config-value", &reason, "correct the options of milena start"),
        )
    };
    // Other changes wait while a node starts, and its controller may fail meanwhile.
    let mut builder = Milena::builder()
        .port(arguments.port.unwrap_or(0))
        .set("initial.broker.registration.timeout.ms", 10_000);
    for assignment in &arguments.overrides {
        let (key, value) = value::parse_override(assignment).map_err(|error| invalid(&error))?;
        if KEYS_OF_SERVICES.iter().any(|start| key.starts_with(start)) {
            return Err(invalid(&format!("{key} has no effect with --control")));
        }
        builder = builder.set(key, value);
    }
    if arguments.virtual_clock {
        builder = builder.virtual_clock();
    }
    builder.nodes(arguments.nodes.unwrap_or(1).into()).start().map_err(|error| match error {
        ClusterError::Start { error: StartError::Node(error), .. } => failure(&error),
        ClusterError::System(error) if error.kind() == std::io::ErrorKind::AddrInUse => {
            let reason = format!("a node cannot listen: {error}");
            Failure::runtime("port-taken", with_help("port-taken", &reason, "omit --port to get free ports"))
        }
        ClusterError::System(error) => failure(&error.into()),
        error => invalid(&error),
    })
}
