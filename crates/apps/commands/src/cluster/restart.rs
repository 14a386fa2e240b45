//! `milena cluster restart`: each node in turn, and each at the right moment.

use std::process::{Command, Stdio};
use std::time::Duration;

use clap::Args;
use connection::connect_tcp;
use io::Blocking;
use operations::arguments::ChangeArguments;
use operations::caller::Caller;
use operations::connect::with_short_timeouts;
use operations::{completion, missing};
use record_formats::duration;
use terminal::failure::Failure;
use terminal::log_output;
use terminal::output::{Report, Value, View};
use tokio::io::AsyncReadExt;
use tokio::time::timeout;
use types::NodeId;

use super::cluster_state::{ClusterState, NodeAddress};
use super::turn::Turn;

/// How long a connection to a node may take.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Args, Clone, Debug)]
pub struct RestartArguments {
    /// The nodes, in this order [default: all, the active controller last].
    #[arg(value_name = "NODE", add = completion::nodes())]
    pub nodes: Vec<i32>,

    /// The shell command that restarts one node: {node} is its id, {host} the host that it advertises, and {port} the port.
    /// Example: 'ssh {host} systemctl restart milena'.
    #[arg(long, value_name = "COMMAND")]
    pub command: String,

    /// How long to wait until a node can be restarted, and until it is back with all its replicas in sync.
    #[arg(long, value_name = "DURATION", default_value = "10m", value_parser = duration::parse)]
    pub patience: Duration,

    /// Accept outages that waiting cannot avoid: partitions without another replica are unavailable for this time.
    #[arg(long)]
    pub accept_outage: bool,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(crate) fn restart(arguments: &RestartArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (restarted, outcome) = caller.ask(&arguments.change.ask, async |admin| {
        let state = ClusterState::ask(admin).await?;
        let nodes = chosen(&arguments.nodes, state.in_restart_order(admin).await?, &state)?;
        // Every command is complete before the first one runs.
        let commands: Vec<String> = nodes
            .iter()
            .map(|(node, address)| fill(&arguments.command, *node, address))
            .collect::<Result<_, _>>()?;
        let admin = with_short_timeouts(admin);
        let turn =
            Turn { admin: &admin, patience: arguments.patience, accept_outage: arguments.accept_outage };
        let mut restarted = Vec::new();
        for ((node, address), command) in nodes.iter().zip(commands) {
            if !arguments.change.dry_run
                && let Err(failure) = restart_one(&turn, *node, address, command.clone()).await
            {
                return Ok((restarted, Err(failure)));
            }
            restarted.push((*node, command));
        }
        Ok((restarted, Ok(())))
    })?;
    let outcome_word = arguments.change.done("restarted");
    let items = restarted.into_iter().map(|(node, command)| {
        Value::object([
            ("name", node.into()),
            ("outcome", outcome_word.as_str().into()),
            ("command", command.into()),
        ])
    });
    let view = View::Sentences("node {name} {outcome}: {command}");
    let printed = caller.show(&arguments.change.ask, Report::many(items.collect(), view));
    // A reader who has left must not hide that a node did not come back.
    outcome.and(printed)
}

/// The nodes to restart, in their order.
fn chosen(
    named: &[i32],
    all: Vec<(NodeId, NodeAddress)>,
    state: &ClusterState,
) -> Result<Vec<(NodeId, NodeAddress)>, Failure> {
    if named.is_empty() {
        return Ok(all);
    }
    let find = |id: &i32| {
        let found = all.iter().find(|(node, _)| node.0 == *id).cloned();
        found.ok_or_else(|| missing::broker(NodeId(*id), &state.cluster))
    };
    named.iter().map(find).collect()
}

/// Puts the node into the command. The cluster tells the host, and the shell runs the command: so only characters that
/// names and addresses have are accepted.
pub(crate) fn fill(command: &str, node: NodeId, address: &NodeAddress) -> Result<String, Failure> {
    let host = address.host.as_str();
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || ".-_:%".contains(letter);
    if command.contains("{host}") && (host.starts_with('-') || !host.chars().all(is_plain)) {
        let message =
            format!("node {node} advertises {host:?}, which is not a host name; use {{node}} in --command");
        return Err(Failure::usage("restart-command", message));
    }
    let (node, port) = (node.to_string(), address.port.to_string());
    Ok(command.replace("{node}", &node).replace("{port}", &port).replace("{host}", host))
}

/// Runs the command when the node can stop, and waits until the node is back.
pub(crate) async fn restart_one(
    turn: &Turn<'_>,
    node: NodeId,
    address: &NodeAddress,
    command: String,
) -> Result<(), Failure> {
    turn.await_moment(node).await?;
    // The end of this connection shows that the old process has ended, whatever the command waits for.
    let connection = connect_tcp(&address.to_string(), CONNECT_TIMEOUT).await.ok();
    log_output::print(format_args!("node {node}: {command}"));
    run(command).await?;
    if let Some(mut connection) = connection
        && timeout(turn.patience, connection.read(&mut [0])).await.is_err()
    {
        return Err(turn.late(node, "did not stop"));
    }
    turn.await_return(node).await
}

/// Its output goes to standard error, because standard output has the result.
async fn run(command: String) -> Result<(), Failure> {
    let shown = command.clone();
    let run = move || {
        let mut shell = Command::new("sh");
        shell.args(["-c", &command]).stdin(Stdio::null()).stdout(std::io::stderr()).status()
    };
    let ended = Blocking::Threads.run(run).await;
    let reason = match ended {
        Ok(status) if status.success() => return Ok(()),
        Ok(status) => status.to_string(),
        Err(error) => error.to_string(),
    };
    Err(Failure::runtime(
        "restart-command",
        format!("{shown}: {reason}; the remaining nodes were not restarted"),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_gets_the_node_and_nothing_that_a_shell_would_run() {
        let filled = |host: &str| {
            let address = NodeAddress { host: host.to_owned(), port: 9092 };
            fill("ssh {host} restart {node} {port}", NodeId(2), &address)
                .map_err(|failure| failure.to_string())
        };
        assert_eq!(filled("kafka-2.example").as_deref(), Ok("ssh kafka-2.example restart 2 9092"));
        assert_eq!(filled("fe80::1%eth0").as_deref(), Ok("ssh fe80::1%eth0 restart 2 9092"));
        for host in ["a;b", "$(b)", "a b", "-oProxyCommand=b"] {
            assert!(filled(host).is_err(), "{host}");
        }
        let address = NodeAddress { host: "a b".to_owned(), port: 1 };
        assert!(fill("kubectl delete pod kafka-{node}", NodeId(2), &address).is_ok());
    }
}
