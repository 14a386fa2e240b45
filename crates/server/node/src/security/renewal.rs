//! Certificates that are renewed while the node runs: by a dynamic setting of their listener, or because their files have changed.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use config::NodeConfig;
use net::tls::Certificates;
use tokio::time::{MissedTickBehavior, interval};

use super::{Security, tls};
use crate::lone_controller::NodeSettings;

/// How often the files are checked.
const INTERVAL: Duration = Duration::from_secs(10);

/// Certificates that can be renewed.
struct Renewable {
    /// The listener of this node or of others.
    listener: String,
    /// Which connections use them, for the log.
    connections: &'static str,
    certificates: Arc<dyn Certificates>,
}

impl Security {
    /// Applies what the metadata says of the listeners, before they are served. As in Kafka, this includes settings that cannot change
    /// while a node runs: an administrator may have stored `ssl.client.auth=required` for a listener.
    pub(crate) async fn use_stored_settings(&self, settings: &NodeSettings) {
        let Some(config) = settings.borrow().clone() else { return };
        for (listener, current) in &self.tls {
            let (name, tls, config) = (listener.clone(), current.clone(), config.clone());
            let applied = move || {
                let stored = tls::settings(&config, &name).map_err(|error| error.to_string())?;
                match stored == tls.certificates().settings() {
                    true => Ok(()),
                    false => tls.begin_anew(stored).map_err(|error| error.to_string()),
                }
            };
            if let Err(error) = self.blocking.run(applied).await {
                tracing::error!(
                    code = "keys-not-renewed",
                    listener,
                    error,
                    "the listener has the TLS settings of the file, not those of the cluster's metadata"
                );
            }
        }
    }

    /// Uses renewed certificates for new connections. One that cannot be used is logged, and the old one stays. Never returns.
    pub(crate) async fn renew_certificates(&self, mut settings: NodeSettings) -> Infallible {
        let renewable = self.renewable();
        if renewable.is_empty() {
            std::future::pending::<()>().await;
        }
        let mut ticks = interval(INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            let is_changed = tokio::select! {
                biased;
                Ok(()) = settings.changed() => true,
                _ = ticks.tick() => false,
            };
            let config = settings.borrow_and_update().clone().filter(|_| is_changed);
            for Renewable { listener, connections, certificates } in &renewable {
                let (name, certificates, config) = (listener.clone(), certificates.clone(), config.clone());
                let renewed = move || match config {
                    Some(config) => renew_by_settings(&*certificates, &config, &name),
                    None => certificates.renew_changed_files().map_err(|error| error.to_string()),
                };
                match self.blocking.run(renewed).await {
                    Ok(true) => tracing::info!(listener, connections, "the certificates are renewed"),
                    Ok(false) => {}
                    Err(error) => tracing::error!(
                        code = "keys-not-renewed",
                        listener,
                        connections,
                        error,
                        "the certificates are not renewed"
                    ),
                }
            }
        }
    }

    /// All certificates of this node.
    fn renewable(&self) -> Vec<Renewable> {
        let listeners = self.tls.iter().map(|(name, tls)| (name, "accepted", tls.certificates()));
        let links = [&self.brokers, &self.controllers].into_iter().flat_map(|link| &link.tls);
        let links = links.map(|(name, tls)| (name, "to other nodes", tls.certificates()));
        let renewable = |(listener, connections, certificates): (&String, _, _)| Renewable {
            listener: listener.clone(),
            connections,
            certificates,
        };
        listeners.chain(links).map(renewable).collect()
    }
}

/// Uses the stores of the changed settings; returns whether there was a change.
fn renew_by_settings(
    certificates: &dyn Certificates,
    config: &NodeConfig,
    listener: &str,
) -> Result<bool, String> {
    let settings = tls::settings(config, listener).map_err(|error| error.to_string())?;
    if settings == certificates.settings() {
        return Ok(false);
    }
    certificates.renew(settings).map(|()| true).map_err(|error| error.to_string())
}
