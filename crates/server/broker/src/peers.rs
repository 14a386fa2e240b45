//! The other brokers of the cluster, called on the listener for brokers.

use std::collections::BTreeMap;
use std::sync::Arc;

use metadata::MetadataImage;
use net::client::{ApiConnection, ApiConnectionSettings, CallError};
use protocol::{Request, load_tags};
use types::load::BrokerLoad;
use types::{Mutex, NodeId};

/// Connections to other brokers, opened when they are needed; all calls to a broker share one.
#[derive(Debug)]
pub struct Peers {
    settings: ApiConnectionSettings,
    /// `inter.broker.listener.name`.
    listener: String,
    connections: Mutex<BTreeMap<NodeId, Arc<ApiConnection>>>,
}

impl Peers {
    /// Brokers that are reached on `listener`.
    pub fn new(settings: ApiConnectionSettings, listener: String) -> Self {
        Self { settings, listener, connections: Mutex::default() }
    }

    /// The same brokers over separate connections, for calls with slow responses that must not delay other calls.
    pub fn apart(&self) -> Self {
        Self::new(self.settings.clone(), self.listener.clone())
    }

    /// `inter.broker.listener.name`.
    pub fn listener(&self) -> &str {
        &self.listener
    }

    /// The settings of connections, for callers that open their own.
    pub fn settings(&self) -> &ApiConnectionSettings {
        &self.settings
    }

    /// host:port of a broker; `None` where the metadata does not know it, or not on this listener.
    pub fn address(&self, image: &MetadataImage, node: NodeId) -> Option<String> {
        let endpoint = image.cluster.broker(node)?.listeners.get(&self.listener)?;
        Some(match endpoint.host.contains(':') {
            true => format!("[{}]:{}", endpoint.host, endpoint.port),
            false => format!("{}:{}", endpoint.host, endpoint.port),
        })
    }

    /// Asks a broker, and waits for its answer.
    ///
    /// # Errors
    /// See [`CallError`]; a broker without an address is unreachable.
    pub async fn call<R: Request>(
        &self,
        image: &MetadataImage,
        node: NodeId,
        request: &R,
    ) -> Result<R::Response, CallError> {
        self.call_since(R::MIN_VERSION, image, node, request).await
    }

    /// What a broker has in its directories, and its rates; `None` if this node may not DESCRIBE the cluster there.
    ///
    /// # Errors
    /// Those of [`Self::call`].
    #[io::boxed]
    pub async fn load(&self, image: &MetadataImage, node: NodeId) -> Result<Option<BrokerLoad>, CallError> {
        let answer = self.call(image, node, &load_tags::question()).await?;
        Ok((answer.error_code == 0).then(|| load_tags::answered(answer)))
    }

    /// As [`Self::call`], for a request that needs the version `oldest` or a newer one.
    ///
    /// # Errors
    /// `UnsupportedApi` if the broker serves none of them, and those of [`Self::call`].
    pub async fn call_since<R: Request>(
        &self,
        oldest: i16,
        image: &MetadataImage,
        node: NodeId,
        request: &R,
    ) -> Result<R::Response, CallError> {
        let connection = self.connection_to(image, node).await?;
        match connection.version::<R>(R::MAX_VERSION)? {
            version if version < oldest => {
                Err(CallError::UnsupportedApi { address: connection.address().to_owned(), api: R::API })
            }
            version => connection.call_at(request, version).await,
        }
    }

    /// The connections that are open now.
    pub(crate) fn open_connections(&self) -> Vec<Arc<ApiConnection>> {
        self.connections.lock().values().filter(|it| !it.is_closed()).cloned().collect()
    }

    /// The shared connection to a broker.
    ///
    /// # Errors
    /// If the broker has no address, or the connection cannot be opened.
    #[io::boxed]
    pub async fn connection_to(
        &self,
        image: &MetadataImage,
        node: NodeId,
    ) -> Result<Arc<ApiConnection>, CallError> {
        let address = &self.address(image, node).ok_or_else(|| CallError::Unreachable {
            address: format!("broker {node}"),
            reason: format!("it has no listener {}", self.listener),
        })?;
        let connections = || self.connections.lock();
        let known = connections().get(&node).cloned();
        if let Some(open) = known.filter(|open| open.address() == address && !open.is_closed()) {
            return Ok(open);
        }
        let opened = Arc::new(ApiConnection::open(address, &self.settings).await?);
        connections().insert(node, Arc::clone(&opened));
        Ok(opened)
    }
}
