//! The node whose directories are checked: the one that the command line names, or the one that this machine has.

use config::NodeConfig;
use node::holder;
use terminal::failure::Failure;
use terminal::failure::with_help;

use crate::installed_node;
use crate::settings::NodeSettings;
use crate::storage::directory::{DirectoryState, FoundDirectory};
use crate::storage::{self, NodeArguments};

/// A node of this machine.
#[derive(Debug, Default)]
pub(super) struct CheckedNode {
    /// Its directories; empty if this machine has no node.
    pub(super) directories: Vec<FoundDirectory>,
    /// What limits its open files.
    pub(super) limit: LimitSource,
    /// Where clients on this machine reach it, host:port.
    pub(super) address: Option<String>,
    /// Its settings.
    pub(super) config: Option<NodeConfig>,
}

/// Which limit on open files applies to a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum LimitSource {
    /// That of this process: a node that the same shell starts has it, too.
    #[default]
    Shell,
    /// That of the running node.
    Process(u32),
    /// That of the systemd unit; the node does not run, or belongs to another user.
    Service,
}

impl CheckedNode {
    /// The node that `arguments` name. If they name none, the one with the embedded defaults in the current directory, or the
    /// one of the Debian package.
    pub(super) fn find(arguments: &NodeArguments) -> Result<Self, Failure> {
        let named = Self::of(&arguments.settings()?, LimitSource::Shell);
        if is_named(arguments) || named.directories.iter().any(exists) {
            return Ok(named);
        }
        let installed = installed_node::settings().transpose();
        let installed = installed
            .map_err(|error| Failure::usage(error.code(), with_help(error.code(), &error, &error.help())))?;
        Ok(installed.map_or_else(Self::default, |settings| Self::of(&settings, LimitSource::Service)))
    }

    fn of(settings: &NodeSettings, limit: LimitSource) -> Self {
        let paths = storage::directories(settings);
        let running = paths.iter().find_map(|path| holder::of_lock(&path.join(".lock")));
        Self {
            directories: paths.iter().map(|path| FoundDirectory::look(path)).collect(),
            limit: running.map_or(limit, |holder| LimitSource::Process(holder.pid)),
            address: address(&settings.config),
            config: Some(settings.config.clone()),
        }
    }
}

/// Whether the options name a node.
pub(super) fn is_named(arguments: &NodeArguments) -> bool {
    arguments.config.is_some() || arguments.data_dir.is_some() || !arguments.overrides.is_empty()
}

fn exists(directory: &FoundDirectory) -> bool {
    directory.state != DirectoryState::Missing
}

/// Where clients on this machine reach the node; `None` if it serves no clients, or chooses its port itself.
fn address(config: &NodeConfig) -> Option<String> {
    let listener = config.client_listener();
    let host = listener.host.as_deref().filter(|host| !matches!(*host, "0.0.0.0" | "::" | "[::]" | ""));
    let host = match host {
        None => "localhost".to_owned(),
        Some(host) if host.contains(':') && !host.starts_with('[') => format!("[{host}]"),
        Some(host) => host.to_owned(),
    };
    (config.roles.broker && listener.port != 0).then(|| format!("{host}:{}", listener.port))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clients_on_this_machine_use_the_nodes_own_port() {
        let address_with = |listeners: &str| {
            let arguments = NodeArguments {
                config: None,
                overrides: vec![format!("listeners={listeners}")],
                data_dir: Some("/none".into()),
            };
            address(&arguments.settings().expect("the settings are valid").config)
        };
        assert_eq!(address_with("PLAINTEXT://:9094").as_deref(), Some("localhost:9094"));
        assert_eq!(address_with("PLAINTEXT://127.0.0.1:9095").as_deref(), Some("127.0.0.1:9095"));
        assert_eq!(address_with("PLAINTEXT://127.0.0.1:0"), None);
    }
}
