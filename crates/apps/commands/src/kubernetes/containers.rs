//! What runs in the pods of nodes and services before their programs, and in the pod of `helm test`.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use config::Properties;
use terminal::failure::Failure;
use terminal::properties_file;

use super::api::{Api, MACHINES};
use super::cluster::Cluster;
use super::secrets::{self, ADMINISTRATOR_PASSWORD, AUTHORITY};
use super::{pause, stopped, tell};
use crate::security::grant;

#[derive(Args, Clone, Debug)]
pub struct PlaceArguments {
    /// The properties file to write.
    #[arg(value_name = "FILE")]
    pub file: PathBuf,

    /// The id of the node.
    #[arg(long, value_name = "ID")]
    pub id: u16,

    /// Its advertised.listeners, in which {port} stands for --first-port plus the id.
    #[arg(long, value_name = "LISTENERS")]
    pub advertised: String,

    /// The port of node 0.
    #[arg(long, value_name = "PORT", default_value_t = 0)]
    pub first_port: u16,

    /// The label of the machine whose value becomes broker.rack.
    #[arg(long, value_name = "LABEL", requires = "machine")]
    pub rack_label: Option<String>,

    /// The name of the machine in Kubernetes.
    #[arg(long, value_name = "NAME")]
    pub machine: Option<String>,
}

#[derive(Args, Clone, Debug)]
pub struct LoginArguments {
    /// The address of the cluster.
    #[arg(short, long, value_name = "HOST:PORT")]
    pub bootstrap_server: String,

    /// The directory with ca.crt, admin-password and the passwords of the services; none for a cluster without security.
    #[arg(long, value_name = "DIR")]
    pub secrets: Option<PathBuf>,
}

#[derive(Args, Clone, Debug)]
pub struct GrantArguments {
    /// The user of the service; without one, the command only waits.
    #[arg(value_name = "USER", value_parser = ["registry", "rest", "connect", "amqp"], requires = "secrets")]
    pub user: Option<String>,

    #[command(flatten)]
    pub login: LoginArguments,
}

#[derive(Args, Clone, Debug)]
pub struct TestArguments {
    /// The addresses of the services.
    #[arg(value_name = "HOST:PORT")]
    pub services: Vec<String>,

    #[command(flatten)]
    pub login: LoginArguments,
}

pub(super) fn place(arguments: &PlaceArguments) -> Result<(), Failure> {
    let port = u32::from(arguments.first_port) + u32::from(arguments.id);
    let mut settings = Properties::default();
    settings.set("advertised.listeners", arguments.advertised.replace("{port}", &port.to_string()));
    if let (Some(label), Some(name)) = (&arguments.rack_label, &arguments.machine) {
        let machine = Api::of_pod()?.get(MACHINES, name)?.unwrap_or_default();
        let missing =
            || stopped(format!("the machine {name} has no label {label}, from which broker.rack comes"));
        settings.set("broker.rack", machine["metadata"]["labels"][label].as_str().ok_or_else(missing)?);
    }
    properties_file::replace(&arguments.file, &properties_file::text("Where this node is.", &settings))
        .map_err(|error| stopped(format!("{}: {error}", arguments.file.display())))
}

/// The Job after an installation cannot do this: tools that wait for ready pods start that Job only afterwards.
pub(super) fn grant(GrantArguments { user, login }: &GrantArguments) -> Result<(), Failure> {
    let (cluster, mut told) = (connect(login)?, String::new());
    while let Err(error) = cluster.wait(cluster.impatient.describe_quorum()) {
        if !error.is_retriable() {
            return Err(error.into());
        }
        if std::mem::replace(&mut told, error.to_string()).is_empty() {
            tell(format_args!("waiting for the cluster: {error}"));
        }
        pause();
    }
    let (Some(user), Some(directory)) = (user, &login.secrets) else { return Ok(()) };
    let password = read(directory, &format!("{user}-password"))?;
    cluster.wait(grant::admit(&cluster.admin, &[(user, &password)]))
}

pub(super) fn test(TestArguments { services, login }: &TestArguments) -> Result<(), Failure> {
    let cluster = connect(login)?;
    for address in services {
        let connected = cluster.wait(connection::connect_tcp(address, Duration::from_secs(5)));
        connected.map_err(|error| stopped(format!("no pod of {address} responds: {error}")))?;
    }
    cluster.run("cluster status", &[])?;
    cluster.run("doctor", &[])
}

fn connect(login: &LoginArguments) -> Result<Cluster, Failure> {
    let settings = match &login.secrets {
        None => Properties::default(),
        Some(from) => {
            secrets::of_administrator(&read(from, ADMINISTRATOR_PASSWORD)?, &read(from, AUTHORITY)?)
        }
    };
    Cluster::new(vec![login.bootstrap_server.clone()], &settings)
}

fn read(directory: &Path, name: &str) -> Result<String, Failure> {
    let path = directory.join(name);
    std::fs::read_to_string(&path).map_err(|error| stopped(format!("{}: {error}", path.display())))
}
