//! From the options of a command to its client.

use std::io::ErrorKind;
use std::time::Duration;

use client::admin::Admin;
use client::consumer::{Consumer, ConsumerConfig};
use client::producer::{Producer, ProducerConfig};
use client::settings::{ClientKind, SettingError};
use client::share_consumer::{ShareConsumer, ShareConsumerConfig};
use client::{AutoCreate, ClientConfig, ClientError, NetworkClient};
use config::Properties;
use tokio::time::{Instant, sleep_until, timeout_at};
use types::ErrorCode;

use crate::exception::{Exception, Outcome, Stop, failed, illegal};
use crate::syntax::{Flag, Options, value};

pub(crate) const SERVER: Flag =
    value("bootstrap-server", "HOST:PORT", "Brokers for the first connection, separated by commas.");
pub(crate) const CONTROLLER: Flag =
    value("bootstrap-controller", "HOST:PORT", "Controllers to ask in place of brokers.");
pub(crate) const COMMAND_CONFIG: Flag =
    value("command-config", "FILE", "Settings of the client, such as those of TLS and SASL.");

const SERVERS: &str = "bootstrap.servers";
const CONTROLLERS: &str = "bootstrap.controllers";

/// The first call for a list of groups, which has a message of its own in [`reach`].
pub(crate) const LIST_GROUPS: &str = "findAllBrokers";

/// The pause between attempts to reach a cluster that is not there yet.
const PAUSE: Duration = Duration::from_millis(100);

/// The content of a file that an option names.
pub(crate) fn read(path: &str) -> Outcome<Vec<u8>> {
    std::fs::read(path).map_err(|error| match error.kind() {
        ErrorKind::NotFound => Exception::new("java.nio.file.NoSuchFileException", path).into(),
        ErrorKind::PermissionDenied => Exception::new("java.nio.file.AccessDeniedException", path).into(),
        _ => Exception::new("java.io.IOException", format!("{path}: {error}")).into(),
    })
}

/// The text of a file, without the mark that some editors put before it.
pub(crate) fn read_text(path: &str) -> Outcome<String> {
    let unreadable = |error: Exception| {
        Exception::new("java.io.IOException", format!("Unable to read file {}", error.message)).into()
    };
    let bytes = read(path).map_err(|stop| stop.caught(unreadable))?;
    Ok(types::text::decode_lossy(&bytes).into_owned())
}

/// The settings in a file; none without a file.
///
/// # Errors
/// If the file cannot be read, or has another format.
pub fn load_properties(path: Option<&str>) -> Outcome<Properties> {
    let Some(path) = path else { return Ok(Properties::default()) };
    Properties::parse(&read(path)?).map_err(|error| illegal(format!("{path}: {error}")))
}

/// The settings of a file, and over them those of options in the form `KEY=VALUE`.
pub(crate) fn layered(file: Option<&str>, assignments: &[&str]) -> Outcome<Properties> {
    let mut properties = load_properties(file)?;
    for assignment in assignments {
        let (key, value) = assignment.split_once('=').unwrap_or((assignment, ""));
        properties.set(key, value);
    }
    Ok(properties)
}

/// Sets a key unless it has a value.
pub(crate) fn set_default(properties: &mut Properties, key: &str, value: &str) {
    if properties.get(key).is_none() {
        properties.set(key, value);
    }
}

/// Refuses a list of brokers of which one has no port.
pub(crate) fn check_servers(options: &Options) -> Outcome {
    let has_port =
        |server: &&str| server.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u32>().is_ok());
    match options.one(SERVER.name)?.filter(|servers| !servers.trim().is_empty()) {
        None => Err(options.usage("Error while validating the bootstrap address\n")),
        Some(servers) if crate::java::split(servers, ',').iter().all(has_port) => Ok(()),
        Some(_) => Err(options.usage("Please provide valid host:port like host1:9091,host2:9092\n")),
    }
}

/// Why the options name no cluster, or two.
pub(crate) fn missing_cluster(options: &Options) -> Option<&'static str> {
    match (options.has(SERVER.name), options.has(CONTROLLER.name)) {
        (true, true) => Some("You cannot specify both --bootstrap-controller and --bootstrap-server."),
        (false, false) => Some("You must specify either --bootstrap-controller or --bootstrap-server."),
        _ => None,
    }
}

/// An admin client with the settings of `--command-config`.
pub(crate) fn admin(options: &Options) -> Outcome<Admin> {
    admin_with(options, load_properties(options.one(COMMAND_CONFIG.name)?)?)
}

/// An admin client with these settings.
pub(crate) fn admin_with(options: &Options, mut properties: Properties) -> Outcome<Admin> {
    set_default(&mut properties, "client.id", "adminclient-1");
    let config = configured(options, properties, ClientKind::Admin, |all| {
        ClientConfig::from_settings(all.iter().copied())
    })?;
    Ok(Admin::new(NetworkClient::new(config)))
}

/// A producer with these settings, which has to be created in a runtime. It has transactions only if the command names an id.
pub(crate) fn producer(
    options: &Options,
    properties: Properties,
    transactional_id: Option<&str>,
) -> Outcome<Producer> {
    let parse = |all: &[(&str, &str)]| {
        ProducerConfig::from_settings(
            all.iter().copied().chain(transactional_id.map(|id| ("transactional.id", id))),
        )
    };
    let (client, config) = configured(options, properties, ClientKind::Producer, parse)?;
    let entropy = connection::entropy().map_err(failed)?;
    Ok(Producer::new(NetworkClient::new(client), config, io::Clock::System, entropy))
}

/// A consumer with these settings and Kafka's defaults, which has to be created in a runtime.
pub(crate) fn consumer(options: &Options, mut properties: Properties) -> Outcome<Consumer> {
    set_default(&mut properties, "isolation.level", "read_uncommitted");
    let parse = |all: &[(&str, &str)]| ConsumerConfig::from_settings(all.iter().copied());
    let (client, config) = configured(options, properties, ClientKind::Consumer, parse)?;
    Ok(Consumer::new(&NetworkClient::new(client), config))
}

/// A share consumer with these settings, which has to be created in a runtime.
pub(crate) fn share_consumer(options: &Options, mut properties: Properties) -> Outcome<ShareConsumer> {
    let own = ShareConsumerConfig::OWN_KEYS.map(|key| {
        let value = properties.get(key).map(str::to_owned);
        properties.remove(key);
        Some((key, value?))
    });
    let own = own.iter().flatten().map(|(key, value)| (*key, value.as_str()));
    let parse = |all: &[(&str, &str)]| {
        ShareConsumerConfig::from_settings(all.iter().copied().chain(own.collect::<Vec<_>>()))
    };
    let (client, config) = configured(options, properties, ClientKind::Consumer, parse)?;
    Ok(ShareConsumer::new(&NetworkClient::new(client), config))
}

/// The configuration of a client for the cluster of the options, as `parse` reads it.
fn configured<T>(
    options: &Options,
    mut properties: Properties,
    kind: ClientKind,
    parse: impl FnOnce(&[(&str, &str)]) -> Result<T, SettingError>,
) -> Outcome<T> {
    for (flag, key, other) in [(SERVER, SERVERS, CONTROLLERS), (CONTROLLER, CONTROLLERS, SERVERS)] {
        if let Some(nodes) = options.one(flag.name)? {
            properties.set(key, nodes);
            properties.remove(other);
        }
    }
    let refused =
        |reason: String| Stop::from(Exception::new("org.apache.kafka.common.config.ConfigException", reason));
    let settings = connection::client_settings::of_kind(properties, kind).map_err(refused)?;
    let settings: Vec<_> = settings.iter().map(|(key, value)| (key.as_str(), value.as_str())).collect();
    parse(&settings).map_err(|error| refused(error.to_string()))
}

/// Waits until a node answers, for `default.api.timeout.ms` at most: scripts call commands to wait for a cluster that is
/// starting. `call` is the name that Java's client has for the first request.
pub(crate) async fn reach(admin: &Admin, call: &str) -> Outcome {
    let deadline = Instant::now() + admin.client().config().metadata_timeout;
    let mut is_told = false;
    let attempts = async {
        while admin.client().metadata().nodes.is_empty() {
            let next = Instant::now() + PAUSE;
            match admin.client().refresh(&[], AutoCreate::Forbidden).await {
                Ok(()) if !admin.client().metadata().nodes.is_empty() => break,
                Ok(()) => {}
                Err(error) if !error.is_about_connection() => return Err::<(), ClientError>(error),
                Err(_) if is_told => {}
                Err(error) => {
                    tracing::warn!(%error, "the cluster does not answer, trying again");
                    is_told = true;
                }
            }
            sleep_until(next).await;
        }
        Ok(())
    };
    let late = |_| match call {
        LIST_GROUPS => Exception::new(
            "org.apache.kafka.common.KafkaException",
            "Failed to find brokers to send ListGroups",
        ),
        _ => Exception::of_code(
            ErrorCode::RequestTimedOut,
            Some(format!("Timed out waiting for a node assignment. Call: {call}")),
        ),
    };
    Ok(timeout_at(deadline, attempts).await.map_err(late).map_err(Exception::of_call)??)
}

/// Does the work of a command on this thread.
pub(crate) fn run(work: impl Future<Output = Outcome>) -> Outcome {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(failed)?;
    connection::block_on(&runtime, work)
}

/// Does the work of a command that may wait for its input or output, with other threads for the network.
pub(crate) fn run_beside_network(work: impl Future<Output = Outcome>) -> Outcome {
    connection::block_on(&connection::runtime().map_err(failed)?, work)
}
