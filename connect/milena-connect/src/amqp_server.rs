//! The command line of `milena amqp`.

use clap::Parser;
use rustix::process::{Resource, getrlimit};
use terminal::failure::Failure;
use terminal::logging;

use crate::service::{self, Dialect, ServiceArguments};

/// The first argument, which chooses this server. A file with a connector never has this name.
pub(crate) const OPTION: &str = "--amqp";

/// The descriptors that clients have to leave for the connections to brokers, and for the API.
const OWN_FILES: usize = 1024;

const DIALECT: Dialect = Dialect {
    listener_key: "listener",
    tls_scheme: "amqps://",
    apply_variables: |variables, config| {
        config.extend(config::settings_of_variables("MILENA_AMQP_", &mut variables.iter().cloned()));
    },
};

/// Runs a server for JMS and AMQP 1.0.
#[derive(Parser)]
#[command(version)]
pub(crate) struct Arguments {
    #[command(flatten)]
    service: ServiceArguments,
}

pub(crate) fn run(Arguments { service }: &Arguments) -> Result<(), Failure> {
    logging::start(&service.log, "info,client::producer=warn")?;
    let parent = service.begin()?;
    let mut settings = amqp::Settings::read(&service.settings(&DIALECT)?)
        .map_err(|problems| Failure::usage("setting", problems))?;
    let files = getrlimit(Resource::Nofile).current.map_or(usize::MAX, |it| it as usize);
    settings.connections_max = settings.connections_max.min(files - OWN_FILES.min(files / 2));
    let mut own_trail = settings.start_trail()?;
    (settings.on_progress, settings.is_lazy) = (service.on_progress(), service.of_node);
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(connection::no_threads)?;
    connection::block_on(&runtime, async {
        let stop = service::stop(parent)?;
        tokio::select! {
            biased;
            ended = amqp::run(settings, stop) => ended,
            failure = own_trail.failed() => Err(failure),
        }
    })
}
