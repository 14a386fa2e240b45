//! The settings of a node, from all sources.
//!
//! Later entries in this list override earlier ones:
//! 1. the embedded defaults, unless `process.roles` is set: such settings describe a whole node, as Kafka's own file does;
//! 2. `--config FILE`, or the file of `MILENA_CONFIG` and, if it exists, that of `MILENA_CONFIG_MOUNT`. What the data directory says
//!    about its node ([`crate::written_settings`]) overrides only the file of `MILENA_CONFIG`;
//! 3. `KAFKA_…` in the environment, as in the official image of Apache Kafka;
//! 4. `--override KEY=VALUE`; 5. `--data-dir`, `--ephemeral`, `--port`.
//!
//! `CLUSTER_ID` in the environment is not a key: it is the id of the cluster to which the directories belong.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use config::{ConfigError, ConfigWarning, NodeConfig, Properties};

use crate::ephemeral;
use crate::membership;
use crate::start_arguments::StartArguments;
use crate::written_settings::WrittenSettings;

pub use terminal::settings_error::{Origin, SettingsError};

/// The settings and other options of a start.
#[derive(Debug)]
pub struct NodeSettings {
    /// The settings of the node, with absolute directories.
    pub config: NodeConfig,
    /// The other options.
    pub options: NodeOptions,
    /// Keys without the expected effect, and where they were set.
    pub warnings: Vec<(ConfigWarning, Origin)>,
}

/// Options of a start that are not keys.
#[derive(Debug, Default)]
pub struct NodeOptions {
    /// The file that is written when the node is ready (see [`crate::ready_file`]).
    pub ready_file: Option<PathBuf>,
    /// The data directory of `--ephemeral`; removed on drop, which must be after the end of the node.
    pub ephemeral: Option<tempfile::TempDir>,
    /// Whether the node stops when the process that started it ends.
    pub ends_with_parent: bool,
    /// See [`StartArguments::print_addresses`].
    pub prints_addresses: bool,
    /// See [`StartArguments::on_ready`].
    pub on_ready: Option<fn(&str)>,
}

const INITIAL_REBALANCE_DELAY: &str = "group.initial.rebalance.delay.ms";

/// Resolves the settings from `arguments` and `environment`. Creates the temporary directory of `--ephemeral`, and nothing else.
///
/// # Errors
/// The first error that prevents a start.
pub fn resolve(
    arguments: &StartArguments,
    environment: impl Iterator<Item = (OsString, OsString)>,
) -> Result<NodeSettings, SettingsError> {
    let written = WrittenSettings::read(arguments, environment)?;
    let mut properties = defaults_beneath(&written.properties);
    properties.overlay(written.properties.clone());

    let ephemeral = if arguments.ephemeral { Some(ephemeral::directory()?) } else { None };
    if let Some(directory) = ephemeral.as_ref().map(|made| made.path()).or(arguments.data_dir.as_deref()) {
        keep_data_in(directory, &mut properties)?;
    }
    let is_self_contained = arguments.all && written.properties.get("process.roles").is_none();
    if (ephemeral.is_some() || is_self_contained) && written.properties.get(INITIAL_REBALANCE_DELAY).is_none()
    {
        // Production waits for more members before the first assignment. A test has all of its members, and so have the services of one node.
        properties.set(INITIAL_REBALANCE_DELAY, "0");
    }

    let (mut config, warnings) = with_host_name(properties).map_err(|source| {
        let of_key = source.key().and_then(|key| written.origin(key)).cloned();
        let file = || written.file.clone().map(Origin::File);
        SettingsError::Config { origin: of_key.or_else(file), source }
    })?;
    if let Some(file) = written.file.as_ref().filter(|_| arguments.all) {
        find_service_files(&file.with_extension("services"), &mut config);
    }
    membership::check(&written, &warnings)?;
    config.cluster_id = membership::cluster_id(&written, &config);
    if written.sets(node::GROWTH_KEY) {
        node::ask_for_vote(&mut config);
    }
    if let Some(port) = arguments.port {
        config.set_client_port(port);
    }
    if written.origin("advertised.listeners").is_none() {
        // As in Kafka, DescribeConfigs returns only the settings that were written.
        config.properties.remove("advertised.listeners");
    }
    for directory in config.log_dirs.iter_mut().chain([&mut config.metadata_log_dir]) {
        *directory = std::path::absolute(&directory)?;
    }
    // The embedded defaults cause no warnings.
    let written_by = |warning: ConfigWarning| {
        let origin = written.origin(warning.key())?.clone();
        Some((warning, origin))
    };
    let warnings = warnings.into_iter().filter_map(written_by).collect();
    let (ready_file, ends_with_parent) = (arguments.ready_file.clone(), arguments.end_with_parent);
    let (prints_addresses, on_ready) = (arguments.print_addresses, arguments.on_ready);
    let options = NodeOptions { ready_file, ephemeral, ends_with_parent, prints_addresses, on_ready };
    Ok(NodeSettings { config, options, warnings })
}

/// The value of one key as it is written; `None` if it is not set, or if the settings have an error, which [`resolve`] reports. A
/// file that can be read only once, such as a pipe, is left to [`resolve`].
pub(crate) fn written(arguments: &StartArguments, key: &str) -> Option<String> {
    if arguments.config.as_ref().is_some_and(|path| !path.is_file()) {
        return None;
    }
    let written = WrittenSettings::read(arguments, std::env::vars_os()).ok()?;
    written.properties.get(key).map(str::to_owned)
}

/// Gives each part without a file the one in `directory`, as `milena security create` writes them.
fn find_service_files(directory: &Path, config: &mut NodeConfig) {
    let NodeConfig { registry, rest, connect, amqp, console, .. } = config;
    for (name, file) in [
        ("registry", &mut registry.file),
        ("rest", &mut rest.file),
        ("connect", &mut connect.file),
        ("amqp", &mut amqp.file),
        ("console", &mut console.file),
    ] {
        let path = directory.join(format!("{name}.properties"));
        // A file that this user may not read is an error, because the part would start without TLS.
        if file.is_none() && path.try_exists().unwrap_or(true) {
            *file = Some(path);
        }
    }
}

/// The embedded defaults, unless the settings describe a whole node.
fn defaults_beneath(written: &Properties) -> Properties {
    match written.get("process.roles") {
        Some(_) => Properties::default(),
        None => NodeConfig::embedded_defaults_beneath(written),
    }
}

fn keep_data_in(directory: &Path, properties: &mut Properties) -> Result<(), SettingsError> {
    let name = directory.to_str().filter(|name| !name.contains(',') && !name.trim().is_empty());
    let name = name.ok_or_else(|| SettingsError::DirectoryName { path: directory.to_owned() })?;
    properties.set("log.dirs", name);
    properties.remove("metadata.log.dir");
    Ok(())
}

/// The settings, with the name of this machine for listeners that are bound to every interface and have no advertised address. As
/// in Kafka, this is the fully qualified name; it is looked up only if it is needed.
fn with_host_name(properties: Properties) -> Result<(NodeConfig, Vec<ConfigWarning>), ConfigError> {
    // No written address has an empty host.
    let (mut config, warnings) = NodeConfig::from_properties(properties, "")?;
    let mut unnamed = config.advertised_listeners.iter_mut().filter(|it| it.host.is_empty()).peekable();
    if unnamed.peek().is_some() {
        let name = io::qualified_host_name(&io::host_name());
        unnamed.for_each(|endpoint| endpoint.host.clone_from(&name));
    }
    Ok((config, warnings))
}
