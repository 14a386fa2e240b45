//! Who may read `/metrics`, which names topics, groups and clients. The health checks are open to all.

use std::net::{IpAddr, SocketAddr};

use config::{HttpListener, NodeConfig};
use security::Secret;
use web::access::OwnHosts;
use web_api::{Credentials, LoginError, Refusal, Request};

/// The requests that get the metrics.
pub(super) enum Readers {
    /// Those with this password (`milena.http.password`).
    WithPassword(Secret),
    /// Those for a name of the node. A web page that points its own name at the node sends that name (DNS rebinding).
    OfHosts(OwnHosts),
    /// All: `milena.http.host.names` has `*`.
    All,
    /// Those among these that come from this machine: the node enforces ACLs, and the metrics have no password.
    Local(Box<Self>),
}

impl Readers {
    /// The readers of pages that are served at these sockets.
    pub(super) fn new(config: &NodeConfig, sockets: &[SocketAddr]) -> Self {
        if let Some(password) =
            config.properties.get("milena.http.password").map(str::trim).filter(|it| !it.is_empty())
        {
            return Self::WithPassword(password.into());
        }
        let readers = Self::of_hosts(config, sockets);
        match config.properties.get("authorizer.class.name").is_some_and(|it| !it.trim().is_empty()) {
            true => Self::Local(Box::new(readers)),
            false => readers,
        }
    }

    fn of_hosts(config: &NodeConfig, sockets: &[SocketAddr]) -> Self {
        let mut names = config.monitoring.host_names.clone();
        if names.iter().any(|name| name == "*") {
            return Self::All;
        }
        names.push(io::host_name());
        names.extend(config.advertised_listeners.iter().map(|endpoint| endpoint.host.clone()));
        names.extend(config.listeners.iter().filter_map(|listener| listener.host.clone()));
        if let HttpListener::At { host, .. } = &config.monitoring.http_listener {
            names.extend(host.clone());
        }
        Self::OfHosts(OwnHosts::new(sockets, &names))
    }

    /// Whether no request from this address gets the metrics.
    pub(super) fn excludes(&self, client: IpAddr) -> bool {
        matches!(self, Self::Local(_)) && !client.to_canonical().is_loopback()
    }

    /// Checks a request from an address that is not excluded.
    pub(super) fn admit(&self, request: &Request) -> Result<(), Refusal> {
        match self {
            Self::Local(readers) => readers.admit(request),
            // This password protects only the page, which has no TLS either, so it is accepted without TLS.
            Self::WithPassword(expected) => {
                let given = request
                    .header("authorization")
                    .and_then(Credentials::parse)
                    .ok_or(Refusal::LoginNeeded)?;
                let (Credentials::Password { password, .. } | Credentials::Token(password)) = given;
                if password == *expected { Ok(()) } else { Err(LoginError::Refused.into()) }
            }
            // Browsers always send a host; requests that are written by hand may not.
            Self::OfHosts(hosts) => {
                match request.headers.get("host").map(|host| String::from_utf8_lossy(host.as_bytes())) {
                    Some(host) if !hosts.contains(&host) => Err(Refusal::UnknownHost(host.into_owned())),
                    _ => Ok(()),
                }
            }
            Self::All => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_with_acls_shows_metrics_to_other_machines_only_with_a_password() {
        let acls = ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
        for (settings, client, is_excluded) in [
            (&[acls][..], "192.0.2.1", true),
            (&[acls, ("milena.http.host.names", "*")], "192.0.2.1", true),
            (&[acls], "::ffff:127.0.0.1", false),
            (&[acls, ("milena.http.password", "lion")], "192.0.2.1", false),
            (&[], "192.0.2.1", false),
        ] {
            let mut properties = NodeConfig::embedded_defaults();
            for (key, value) in settings.iter().chain(&[("log.dirs", "/data")]) {
                properties.set(*key, *value);
            }
            let (config, _) = NodeConfig::from_properties(properties, "localhost").unwrap();
            let readers = Readers::new(&config, &[]);
            assert_eq!(readers.excludes(client.parse().unwrap()), is_excluded, "{settings:?} {client}");
        }
    }
}
