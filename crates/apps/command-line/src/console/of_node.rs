//! The console of `milena start --console`. It is a client like any other: it never has the node's certificate or password.

use std::net::TcpListener;
use std::sync::Arc;

use config::NodeConfig;
use node::ServedNode;
use operations::workers::{WorkerSettings, urls_of_shell};
use terminal::failure::Failure;
use web_console::{ClusterSettings, RegistrySettings, Settings, TrustedProxy};

use super::file::ConsoleFile;
use super::{OWN_FILE, TIMEOUT, listener};
use crate::http::way_in::{self, Proof, WayIn};
use crate::start_arguments::StartArguments;

/// A console that listens, and waits for its node.
pub(crate) struct NodeConsole {
    sockets: Vec<TcpListener>,
    way_in: WayIn,
    file: ConsoleFile,
    trusted_proxies: Vec<TrustedProxy>,
}

impl NodeConsole {
    /// The console of a node that has not started yet; `None` unless the command line asks for it, or the settings name its listener.
    ///
    /// # Errors
    /// If it could not log in at the node, cannot listen, or a trusted proxy is no address.
    pub(crate) fn prepare(config: &NodeConfig, arguments: &StartArguments) -> Result<Option<Self>, Failure> {
        if !arguments.console && !arguments.all && config.console.listener.is_none() {
            return Ok(None);
        }
        let file = ConsoleFile::read(config.console.file.as_deref())?;
        let proof = if file.sign_on.is_some() { Proof::Token } else { Proof::Password };
        let way_in = WayIn::choose(config, "console", "the console", proof)?;
        let proxy = |text: &String| {
            TrustedProxy::parse(text).map_err(|expected| {
                Failure::usage(
                    "config-value",
                    format!("milena.console.trusted.proxies: expected {expected}, not {text:?}"),
                )
            })
        };
        let trusted_proxies = config.console.trusted_proxies.iter().map(proxy).collect::<Result<_, _>>()?;
        let at =
            config.console.listener.clone().or(file.listener.clone()).or_else(|| arguments.free_listener());
        let sockets = listener::bind(at.as_ref(), config.console.url.as_ref(), file.tls.is_some())?;
        Ok(Some(Self { sockets, way_in, file, trusted_proxies }))
    }

    /// Serves the console, and returns its link and its server.
    pub(crate) fn serve(
        self,
        config: &NodeConfig,
        node: &ServedNode,
        registry: Option<RegistrySettings>,
    ) -> Result<(String, web_api::Serving), Failure> {
        let (address, protocol) = (self.way_in.address(node), config.protocol(&self.way_in.listener));
        let mut client = self.way_in.client;
        client.push(("bootstrap.servers".to_owned(), address.clone()));
        let mechanisms =
            config.setting_of_listener(&self.way_in.listener, "sasl.enabled.mechanisms").unwrap_or_default();
        if protocol.uses_sasl()
            && !mechanisms.split(',').map(str::trim).any(connection::logins::takes_password)
        {
            client.push(("sasl.mechanism".to_owned(), "OAUTHBEARER".to_owned()));
        }
        let own_file = (protocol.uses_tls() || protocol.uses_sasl()).then(|| OWN_FILE.to_owned());
        let cluster = ClusterSettings {
            registry: registry
                .map(|it| RegistrySettings { client: [client.clone(), it.client].concat(), ..it }),
            workers: Some(WorkerSettings::new(urls_of_shell(), client.clone())),
            client,
            options: ["-b".to_owned(), address.clone()].into_iter().chain(own_file).collect(),
            name: address,
            has_sign_on: self.file.sign_on.is_some(),
            timeout: TIMEOUT,
            node: Some((config.node_id.0, Arc::new(node.own_metrics()))),
        };
        let settings = Settings {
            clusters: vec![cluster],
            host_names: [way_in::host_names(node), self.file.host_names].concat(),
            url: config.console.url.clone(),
            trusted_proxies: self.trusted_proxies,
            tls: self.file.tls,
            sign_on: self.file.sign_on,
            is_read_only: config.console.is_read_only,
            trail: node.audit().clone(),
        };
        web_console::serve(self.sockets, settings)
    }
}
