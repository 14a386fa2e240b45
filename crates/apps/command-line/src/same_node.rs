//! Tells at the first start of a node if another machine seems to be the same node: both may have been given the same file.

use std::time::Duration;

use config::NodeConfig;
use io::Disk;
use storage::checkpoint::MetaProperties;

/// How long the other one may take to accept a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// Logs a line if somebody answers at the address of a new node before it listens. It starts nevertheless: what answers may also be a
/// proxy in front of it.
pub(crate) async fn warn(config: &NodeConfig) {
    let is_new = || matches!(MetaProperties::read(&Disk::Real, &config.metadata_log_dir), Ok(None));
    if !config.has_other_controllers() || !is_new() {
        return;
    }
    if let Some(address) = answered(config).await {
        tracing::warn!(
            address,
            node = config.node_id.0,
            "another process already responds at the address of this node: if another machine has the same settings, \
             stop this one, and give it its own file"
        );
    }
}

/// The first address of this node, if somebody accepts connections there.
async fn answered(config: &NodeConfig) -> Option<String> {
    let endpoint = config.advertised_listeners.iter().find(|endpoint| endpoint.port != 0)?;
    let address = format!("{}:{}", endpoint.host, endpoint.port);
    connection::connect_tcp(&address, CONNECT_TIMEOUT).await.ok()?;
    Some(address)
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;

    use super::*;

    #[tokio::test]
    async fn a_node_that_runs_elsewhere_is_found() {
        let other = TcpListener::bind("127.0.0.1:0").await.expect("a port is free");
        let address = other.local_addr().expect("it is bound").to_string();
        let mut properties = NodeConfig::embedded_defaults();
        properties.set("advertised.listeners", format!("PLAINTEXT://{address}"));
        let config = NodeConfig::from_properties(properties, "here").expect("valid").0;
        assert_eq!(answered(&config).await, Some(address));
    }
}
