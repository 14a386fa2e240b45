//! The quota of a consumer on bytes and on time (KIP-13, KIP-124), which Fetch measures itself.

use std::sync::Arc;
use std::time::Duration;

use broker::{ClientQuotas, FetchDecision};
use net::{ConnectionContext, Request, Response};
use quota::Client;

use crate::common::delayed;

/// What limits a consumer.
pub(crate) struct ConsumerQuota {
    quotas: Arc<ClientQuotas>,
    connection: Arc<ConnectionContext>,
    client_id: Option<String>,
}

impl ConsumerQuota {
    /// The quota of a request; `None` if nobody is limited.
    pub(crate) fn of(quotas: &Arc<ClientQuotas>, request: &Request) -> Option<Self> {
        quotas.is_limited().then(|| Self {
            quotas: quotas.clone(),
            connection: request.connection.clone(),
            client_id: request.header.client_id.clone(),
        })
    }

    /// The most bytes that it may receive at once, if it is limited.
    pub(crate) fn bytes_max(&self) -> Option<usize> {
        self.quotas.fetch_bytes_max(self.client())
    }

    /// Whether the client receives these bytes now.
    pub(crate) fn record(&self, bytes: usize) -> FetchDecision {
        self.quotas.record_fetched(self.client(), bytes)
    }

    /// Records bytes that cannot be withheld.
    pub(crate) fn record_sent(&self, bytes: usize) -> FetchDecision {
        FetchDecision::Send { wait: self.quotas.record_sent(self.client(), bytes) }
    }

    /// The response, after which the client waits: for this long, or for longer if its request has `occupied` a thread for too long.
    pub(crate) fn delayed(&self, response: Response, wait: Duration, occupied: Duration) -> Response {
        let wait = wait.max(self.quotas.record_request(self.client(), occupied));
        if wait.is_zero() { response } else { delayed::response(&self.connection, response, wait) }
    }

    fn client(&self) -> Client<'_> {
        delayed::client(&self.connection, self.client_id.as_deref())
    }
}
