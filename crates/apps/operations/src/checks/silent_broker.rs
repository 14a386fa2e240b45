//! The check for a broker that accepts connections and answers nothing. A broker that starts does so until a majority of the controllers
//! runs, and cannot be asked for them meanwhile. So the controllers are taken from its settings.

use config::NodeConfig;
use terminal::output::words;
use types::NodeId;

use super::finding::{Finding, State};
use crate::reached::{self, Reached};

/// Tries to reach each controller that the `settings` of the silent broker name. `None`: this machine does not have its settings.
#[io::boxed]
pub async fn check_silent_broker(settings: Option<&NodeConfig>) -> Finding {
    let text = "the broker accepts connections but does not respond: it waits for a majority of the controllers, opens its logs, or hangs";
    let unexplained = Finding::new("brokers", State::Problem, text);
    let Some(settings) = settings else {
        return unexplained
            .help("run milena doctor --config FILE with the broker's settings, or read the broker's log");
    };
    let mut controllers: Vec<(String, String)> = settings
        .quorum_voters
        .iter()
        .map(|it| (format!("controller {}", it.id), it.address.to_string()))
        .collect();
    if controllers.is_empty() {
        controllers.extend(
            settings.quorum_bootstrap_servers.iter().map(|it| ("the controller".to_owned(), it.to_string())),
        );
    }
    // Bootstrap servers have no ids, so all addresses are numbered.
    let addresses = (0..).zip(&controllers).map(|(at, (_, address))| (NodeId(at), address.clone())).collect();
    let mut missing = Vec::new();
    for ((name, address), reached) in
        controllers.iter().zip(reached::controllers(&addresses).await.into_values())
    {
        if let Reached::Silent(reason) = reached {
            missing.push(format!("{name} at {address}: {reason}"));
        }
    }
    let needed = controllers.len() / 2 + 1;
    if missing.is_empty() || controllers.len() - missing.len() >= needed {
        return unexplained
            .seen(missing)
            .help(format!("the log of node {} and its page /readyz show what it does", settings.node_id));
    }
    let text = format!(
        "node {} does not respond, and no majority of its controllers does: a broker cannot start without them",
        settings.node_id
    );
    let help =
        format!("start them until {needed} of {} run", words::counted(controllers.len(), "controller"));
    Finding::new("controller", State::Problem, text).seen(missing).help(help)
}
