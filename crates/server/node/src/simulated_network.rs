//! A network between nodes of one process, for tests.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, MutexGuard};

use net::Service;
use net::client::Connector;
use net::server::{Server, ServerSettings};
use tokio::io::{DuplexStream, duplex};
use tokio::task::AbortHandle;
use types::{Mutex, NodeId};

/// Listeners by address, and the connections to them.
#[derive(Clone, Default)]
pub(crate) struct Network(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    listeners: BTreeMap<String, (NodeId, Accept)>,
    /// Nodes that reach nobody, and that nobody reaches.
    cut: BTreeSet<NodeId>,
    connections: Vec<([NodeId; 2], AbortHandle)>,
}

type Accept = Arc<dyn Fn(DuplexStream) -> AbortHandle + Send + Sync>;

impl Network {
    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock()
    }

    /// Lets a node listen at an address.
    pub(crate) fn listen<S: Service>(&self, node: NodeId, address: &str, listener: &'static str, service: S) {
        let service = Arc::new(service);
        let accept = move |stream| {
            let service = service.clone();
            let serving = async move {
                let server = Server::new(ServerSettings::default());
                server.serve_stream(stream, listener, None, service).await
            };
            io::spawn(serving).abort_handle()
        };
        self.state().listeners.insert(address.to_owned(), (node, Arc::new(accept)));
    }

    /// How this node connects to others.
    pub(crate) fn connector(&self, from: NodeId) -> Connector {
        let network = self.clone();
        Connector::Simulated(Arc::new(move |address| {
            let mut state = network.state();
            let found = state.listeners.get(address).cloned();
            let opened = found.filter(|(to, _)| !state.cut.contains(to) && !state.cut.contains(&from));
            let opened = opened.map(|(to, accept)| {
                let (near, far) = duplex(1 << 16);
                state.connections.push(([from, to], accept(far)));
                Box::new(near) as _
            });
            Box::pin(async move { opened.ok_or(std::io::ErrorKind::ConnectionRefused.into()) })
        }))
    }

    /// Ends the connections of a node, and refuses others.
    pub(crate) fn cut(&self, node: NodeId) {
        let mut state = self.state();
        state.cut.insert(node);
        let ended = state.connections.extract_if(.., |(ends, _)| ends.contains(&node));
        ended.for_each(|(_, connection)| connection.abort());
    }

    /// Ends [`Self::cut`].
    pub(crate) fn heal(&self, node: NodeId) {
        self.state().cut.remove(&node);
    }
}
