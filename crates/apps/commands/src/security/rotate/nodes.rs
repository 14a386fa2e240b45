//! Takes the files of a round to the nodes, with a rolling restart.
//!
//! Each round gives a file a new certificate, so a node runs with the current file exactly if it presents that certificate. A second run
//! skips such nodes, and a command that has not installed the file is noticed before any node depends on it.

use std::path::Path;
use std::time::Duration;

use client::admin::{Admin, FencedBrokers};
use client::{ClientConfig, ClientError, NetworkClient};
use operations::connect::with_short_timeouts;
use terminal::failure::Failure;
use types::NodeId;

use super::RotateArguments;
use super::files::Files;
use super::rounds::Round;
use crate::cluster::cluster_state::{ClusterState, NodeAddress};
use crate::cluster::restart::{fill, restart_one};
use crate::cluster::turn::Turn;
use crate::security::create::failed;
use crate::security::settings;

/// The nodes, as the command reaches them in one round.
pub(super) struct Nodes<'a> {
    arguments: &'a RotateArguments,
    files: &'a Files<'a>,
    round: Round,
    /// In the order of their restarts.
    pub(super) all: Vec<(NodeId, NodeAddress)>,
}

impl<'a> Nodes<'a> {
    /// Lists the nodes of the cluster at `servers`.
    pub(super) async fn find(
        arguments: &'a RotateArguments,
        files: &'a Files<'a>,
        round: Round,
        servers: &[String],
    ) -> Result<Self, Failure> {
        let mut nodes = Self { arguments, files, round, all: Vec::new() };
        let admin = Admin::new(NetworkClient::new(nodes.config(servers, &files.rotation.trusted(round))?));
        let state = ClusterState::ask(&admin).await?;
        nodes.all = state.in_restart_order(&admin).await?;
        // An interrupted run may have left a node stopped, and no other one can restart before it is back.
        let in_service = state.in_service();
        nodes.all.sort_by_key(|(node, _)| in_service.contains(node));
        Ok(nodes)
    }

    pub(super) fn servers(&self) -> Vec<String> {
        self.all.iter().map(|(_, address)| address.to_string()).collect()
    }

    /// A client with the nodes' own password, which every node accepts in this round, whatever has happened to that of `admin`.
    pub(super) fn admin(&self) -> Result<Admin, Failure> {
        Ok(Admin::new(NetworkClient::new(
            self.config(&self.servers(), &self.files.rotation.trusted(self.round))?,
        )))
    }

    fn config(&self, servers: &[String], trusted: &str) -> Result<ClientConfig, Failure> {
        let passwords = &self.files.rotation.presented(self.round).passwords;
        let mut own = settings::login("PLAIN", &passwords.node_user, &passwords.node);
        own.overlay(settings::trust(trusted));
        own.set("bootstrap.servers", servers.join(","));
        own.set("client.id", "milena-rotate");
        let mut config =
            ClientConfig::from_settings(own.iter()).map_err(|it| failed(self.files.directory, &it))?;
        config.metadata_timeout = self.arguments.change.ask.cluster.timeout;
        config.request_timeout = config.request_timeout.min(config.metadata_timeout);
        Ok(config)
    }

    /// The shell command that installs the file of a node, and restarts it.
    pub(super) fn command(&self, node: NodeId, address: &NodeAddress) -> Result<String, Failure> {
        let (file, _) = self.files.of_node(&address.host)?;
        let quoted = |path: &Path| format!("'{}'", path.display().to_string().replace('\'', r"'\''"));
        let command = fill(&self.arguments.command, node, address)?;
        Ok(command
            .replace("{services}", &quoted(&file.with_extension("services")))
            .replace("{file}", &quoted(&file)))
    }

    fn turn<'b>(&self, admin: &'b Admin) -> Turn<'b> {
        Turn { admin, patience: self.arguments.patience, accept_outage: self.arguments.accept_outage }
    }

    /// Fails if a node has no file, or cannot be restarted.
    pub(super) async fn check(&self) -> Result<(), Failure> {
        let admin = with_short_timeouts(&self.admin()?);
        for (node, address) in &self.all {
            self.command(*node, address)?;
            self.turn(&admin).await_moment(*node).await?;
        }
        Ok(())
    }

    /// Restarts each node that does not run with its file yet.
    pub(super) async fn roll(&self) -> Result<(), Failure> {
        let admin = with_short_timeouts(&self.admin()?);
        for (node, address) in &self.all {
            let (file, certificate) = self.files.of_node(&address.host)?;
            let pinned = self.config(&[address.to_string()], &certificate)?;
            if connect(pinned.clone()).await.is_ok() {
                continue;
            }
            restart_one(&self.turn(&admin), *node, address, self.command(*node, address)?).await?;
            match connect(pinned).await {
                Err(error) if error.is_tls_failure() => {
                    let message = format!(
                        "node {node} has restarted without {}. Let --command install {{file}} and start the node with it \
                         (--config), then run this command again",
                        file.display()
                    );
                    return Err(Failure::runtime("restart-command", message));
                }
                connected => connected?,
            }
        }
        Ok(())
    }
}

/// Sends one request to the bootstrap server itself.
async fn connect(mut config: ClientConfig) -> Result<(), ClientError> {
    config.metadata_timeout = Duration::ZERO;
    Admin::new(NetworkClient::new(config)).describe_cluster(FencedBrokers::Excluded).await.map(drop)
}
