//! Finds the settings of the node that listens at an address of this machine, from the command line of its process (`/proc`, so on Linux,
//! and for processes of the same user or as root).

use std::net::{ToSocketAddrs, UdpSocket};
use std::path::PathBuf;

use clap::{Args, Command, FromArgMatches};
use config::NodeConfig;
use node::holder;

use crate::start_arguments::StartArguments;
use crate::storage::NodeArguments;

/// The settings of the node at `address` (host:port); `None` if no process of this machine listens there, or if its command line does not
/// name any settings.
pub(super) fn settings(address: &str) -> Option<NodeConfig> {
    // Only an address of this machine can be bound. A listener on every interface would match the address of another machine, too.
    let mut own = address.to_socket_addrs().ok()?.filter(|it| UdpSocket::bind((it.ip(), 0)).is_ok());
    let process = PathBuf::from(format!("/proc/{}", own.find_map(holder::of_port)?.pid));
    let line = std::fs::read_to_string(process.join("cmdline")).ok()?;
    let words = line.split_terminator('\0').skip(1).skip_while(|word| *word == "start");
    let parser = StartArguments::augment_args(Command::new("start").no_binary_name(true));
    let start = StartArguments::from_arg_matches(&parser.try_get_matches_from(words).ok()?).ok()?;
    let [config, data_dir] = [start.config, start.data_dir].map(|path| Some(process.join("cwd").join(path?)));
    let node = Some(NodeArguments { config, data_dir, overrides: start.overrides });
    Some(node.filter(super::checked_node::is_named)?.settings().ok()?.config)
}
