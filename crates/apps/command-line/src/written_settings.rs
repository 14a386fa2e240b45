//! The settings that a user has written, and where: the environment overrides the file, and the command line overrides both.

mod directory_settings;

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::path::PathBuf;

use config::{BITNAMI_CLIENT_AUTH, CLUSTER_ID_VARIABLES, ConfigError, Properties, key_of_variable};
use operations::arguments::value;
use terminal::config_providers;
use terminal::settings_error::{Origin, SettingsError};

use crate::start_arguments::StartArguments;

/// The variable with the settings file, if `--config` is not set.
pub(crate) const CONFIG_VARIABLE: &str = "MILENA_CONFIG";
/// The variable with the path where users of the official image mount their file. If it exists, it overrides the file of
/// `MILENA_CONFIG`.
pub(crate) const MOUNT_VARIABLE: &str = "MILENA_CONFIG_MOUNT";

/// Settings with this key describe a whole node.
pub(crate) const ROLES: &str = "process.roles";

/// The addresses that others are told.
const ADVERTISED: &str = "advertised.listeners";

/// What the file of the image (`packaging/container.properties`) advertises, for clients on the host of a single container.
const ADVERTISED_BY_IMAGE: &str = "PLAINTEXT://localhost:9092";

/// The id of the cluster, and the variable with it.
#[derive(Clone, Debug)]
pub(crate) struct ClusterId {
    pub(crate) id: String,
    pub(crate) variable: &'static str,
}

/// All written settings, and where they were set.
#[derive(Clone, Debug, Default)]
pub(crate) struct WrittenSettings {
    pub(crate) properties: Properties,
    /// The settings file.
    pub(crate) file: Option<PathBuf>,
    /// The cluster id in the environment.
    pub(crate) cluster_id: Option<ClusterId>,
    /// Whether the file describes a whole node, alone or together with the environment.
    pub(crate) is_whole: bool,
    /// Whether the node runs in a container: its image sets the place for a mounted file.
    pub(crate) is_container: bool,
    origins: BTreeMap<String, Origin>,
}

impl WrittenSettings {
    /// Reads all sources. If several variables set the same key, the last one by name applies.
    pub(crate) fn read(
        arguments: &StartArguments,
        environment: impl Iterator<Item = (OsString, OsString)>,
    ) -> Result<Self, SettingsError> {
        let environment: BTreeMap<OsString, OsString> = environment.collect();
        let named = |variable: &str| {
            let path = environment.get(OsStr::new(variable)).filter(|path| !path.is_empty());
            path.filter(|_| arguments.config.is_none()).map(PathBuf::from)
        };
        let mut lower = Self::default();
        if let Some(path) = named(CONFIG_VARIABLE) {
            lower.read_file(path)?;
        }
        let mut upper = Self::default();
        // If it is not known whether the file exists, reading it reports the error.
        let mounted = named(MOUNT_VARIABLE).filter(|path| path.try_exists().unwrap_or(true));
        if let Some(path) = arguments.config.clone().or(mounted) {
            upper.read_file(path)?;
            let sets_roles =
                |name: &OsString| name.to_str().and_then(key_of_variable).as_deref() == Some(ROLES);
            if upper.sets(ROLES) || environment.keys().any(sets_roles) {
                // Alone or together with the environment, it describes a whole node.
                upper.is_whole = true;
                lower = Self::default();
            }
        }
        for (variable, value) in &environment {
            upper.read_variable(variable, value)?;
        }
        upper.read_cluster_id(&environment)?;
        upper.read_files_of_variables(&environment)?;
        for assignment in &arguments.overrides {
            let (key, value) = value::parse_override(assignment)
                .map_err(|source| SettingsError::Config { origin: Some(Origin::Override), source })?;
            upper.set(key, value, Origin::Override);
        }
        if upper.has_other_nodes() && lower.properties.get(ADVERTISED) == Some(ADVERTISED_BY_IMAGE) {
            // Other nodes could not reach this one there.
            lower.remove(ADVERTISED);
        }
        let own = directory_settings::find(arguments, &lower, &upper)?;
        if own.sets(ROLES) && lower.sets(ROLES) {
            lower = Self::default();
        }
        let of_directory = own.properties.clone();
        let mut written = lower.overlaid(own).overlaid(upper);
        directory_settings::keep_controller_listeners(&of_directory, &mut written.properties);
        written.listen_where_advertised(arguments.port);
        written.is_container =
            environment.get(OsStr::new(MOUNT_VARIABLE)).is_some_and(|path| !path.is_empty());
        written.show_beyond_loopback();
        config_providers::resolve(&mut written.properties, &environment)?;
        Ok(written)
    }

    /// These settings, with those of `upper` over them.
    fn overlaid(mut self, upper: Self) -> Self {
        self.properties.overlay(upper.properties);
        self.origins.extend(upper.origins);
        Self {
            file: upper.file.or(self.file),
            cluster_id: upper.cluster_id.or(self.cluster_id),
            is_whole: upper.is_whole,
            ..self
        }
    }

    /// Whether a key is set.
    pub(crate) fn sets(&self, key: &str) -> bool {
        self.properties.get(key).is_some()
    }

    pub(crate) fn read_file(&mut self, path: PathBuf) -> Result<(), SettingsError> {
        self.file = Some(path.clone());
        let bytes =
            std::fs::read(&path).map_err(|source| SettingsError::Read { path: path.clone(), source })?;
        let origin = Origin::File(path);
        let properties = Properties::parse(&bytes)
            .map_err(|source| SettingsError::Config { origin: Some(origin.clone()), source })?;
        for (key, value) in properties.iter() {
            self.set(key.to_owned(), value.to_owned(), origin.clone());
        }
        Ok(())
    }

    fn read_variable(&mut self, variable: &OsString, value: &OsString) -> Result<(), SettingsError> {
        let Some(name) = variable.to_str() else { return Ok(()) };
        if CLUSTER_ID_VARIABLES.contains(&name) {
            return Ok(());
        }
        let Some(key) = key_of_variable(name) else { return Ok(()) };
        if name == BITNAMI_CLIENT_AUTH && matches!(self.origin(&key), Some(Origin::Variable(_))) {
            // Variables are sorted: those of the key were read before.
            return Ok(());
        }
        let origin = Origin::Variable(name.to_owned());
        let Some(value) = value.to_str() else {
            let (value, expected) = (value.to_string_lossy().into_owned(), "text in UTF-8".to_owned());
            let source = ConfigError::Invalid { key, value, expected };
            return Err(SettingsError::Config { origin: Some(origin), source });
        };
        self.set(key, value.trim().to_owned(), origin);
        Ok(())
    }

    /// If `listeners` is not set, the node listens on every interface at the advertised ports, as in the official image. `port`
    /// is that of the command line.
    fn listen_where_advertised(&mut self, port: Option<u16>) {
        let Some(origin) = self.origin(ADVERTISED).cloned() else { return };
        let is_told = |key| self.properties.get(key).is_some_and(|value| !value.is_empty());
        // In a file that describes a whole node, `listeners` has the same default as in Kafka.
        let is_kafkas = matches!(origin, Origin::File(_)) && is_told(ROLES);
        if is_told(ADVERTISED) && !is_told("listeners") && !is_kafkas {
            let listeners = match port {
                // Kafka's default, whose port `--port` replaces. If clients connect to another port, something forwards it to
                // this one.
                Some(_) => "PLAINTEXT://:9092".to_owned(),
                None => on_every_interface(self.properties.get(ADVERTISED).unwrap_or_default()),
            };
            self.set("listeners".to_owned(), listeners, origin);
        }
    }

    /// Whether these settings describe a node of a cluster with several nodes.
    fn has_other_nodes(&self) -> bool {
        let value = |key| self.properties.get(key).unwrap_or_default();
        let controllers = ["controller.quorum.voters", "controller.quorum.bootstrap.servers"];
        let roles = value(ROLES);
        !roles.is_empty()
            && (!roles.contains("controller") || controllers.iter().any(|key| value(key).contains(',')))
    }

    fn remove(&mut self, key: &str) {
        self.origins.remove(key);
        self.properties.remove(key);
    }

    pub(crate) fn set(&mut self, key: String, value: String, origin: Origin) {
        self.origins.insert(key.clone(), origin);
        self.properties.set(key, value);
    }

    /// Where a key was set; `None` if it was not set.
    pub(crate) fn origin(&self, key: &str) -> Option<&Origin> {
        self.origins.get(key)
    }
}

/// `NAME://host:port,…` without the hosts.
fn on_every_interface(listeners: &str) -> String {
    let without_host = |entry: &str| {
        let (name, address) = entry.split_once("://")?;
        let (_, port) = address.rsplit_once(':')?;
        Some(format!("{name}://:{port}"))
    };
    let entries = listeners.split(',').map(|entry| without_host(entry).unwrap_or_else(|| entry.to_owned()));
    entries.collect::<Vec<_>>().join(",")
}
