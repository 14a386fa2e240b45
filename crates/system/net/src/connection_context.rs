//! The properties of a connection, shared by all its requests.

use std::any::Any;
use std::net::{IpAddr, SocketAddr};
use std::ops::Deref;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use arc_swap::ArcSwap;
use security::{Identity, Principal};
use tokio::sync::watch;
use tokio::time::Instant;

use crate::Authentication;
use crate::tls::TlsSession;

/// The client, its address, and what it has proved. There is one for each connection.
#[derive(Debug)]
pub struct ConnectionContext {
    /// Unique in this process; later connections have larger ids.
    pub id: u64,
    /// The listener's name, such as `PLAINTEXT`.
    pub listener: Arc<str>,
    /// The local address; `None` if the stream is not a socket (simulation).
    pub local_address: Option<SocketAddr>,
    /// The client's address; `None` if the stream is not a socket (simulation).
    pub peer_address: Option<SocketAddr>,
    /// The maximum memory, in bytes, for the decoded body of a request.
    pub decoded_bytes_max: usize,
    /// It was made for one request that arrived inside another node's. Its id and listener are those of that node's connection.
    pub is_enveloped: bool,
    mechanism: OnceLock<Box<str>>,
    client_id: OnceLock<Box<str>>,
    client_software: OnceLock<ClientSoftware>,
    /// The part of the identity that never changes, and so can be borrowed.
    principal: OnceLock<Principal>,
    identity: ArcSwap<Identity>,
    /// Whether the identity has ever been more than its principal.
    has_groups_or_token: AtomicBool,
    /// In a box: most connections have none.
    tls_session: OnceLock<Box<TlsSession>>,
    authentication: Option<Box<Authentication>>,
    /// A broker that copies partitions: its Fetch requests are counted apart from those of consumers.
    is_follower: AtomicBool,
    has_long_pipeline: AtomicBool,
    is_forwarded: AtomicBool,
    opened_at: Instant,
    /// Milliseconds after `opened_at`, before which no request starts; 0: none waits.
    paused_until_ms: AtomicU64,
    /// Whether the connection has ended; empty while nobody waits for that.
    is_closed: OnceLock<watch::Sender<bool>>,
    attachment: OnceLock<Box<dyn Any + Send + Sync>>,
}

/// The limit for malicious bodies. The requests of a connection are decoded one after the other, so this limits all of them
/// together. Record batches are slices of the request and do not count.
const DECODED_BYTES_MAX: usize = 256 << 20;

/// The number of characters of a client id that are kept; a request may contain 32,767 bytes.
const CLIENT_ID_MAX: usize = 100;

/// Name and version of a client, from ApiVersions v3 and later (KIP-511).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientSoftware {
    /// Such as `apache-kafka-java` or `librdkafka`.
    pub name: String,
    /// Its version, in its own format.
    pub version: String,
}

impl ConnectionContext {
    /// The context of a connection on `listener`.
    pub fn new(
        id: u64,
        listener: Arc<str>,
        local_address: Option<SocketAddr>,
        peer_address: Option<SocketAddr>,
    ) -> Self {
        Self {
            id,
            listener,
            local_address,
            peer_address,
            decoded_bytes_max: DECODED_BYTES_MAX,
            is_enveloped: false,
            mechanism: OnceLock::new(),
            client_id: OnceLock::new(),
            client_software: OnceLock::new(),
            principal: OnceLock::new(),
            identity: ArcSwap::from_pointee(Identity::from(Principal::ANONYMOUS.clone())),
            has_groups_or_token: AtomicBool::new(false),
            tls_session: OnceLock::new(),
            authentication: None,
            is_follower: AtomicBool::new(false),
            has_long_pipeline: AtomicBool::new(false),
            is_forwarded: AtomicBool::new(false),
            opened_at: Instant::now(),
            paused_until_ms: AtomicU64::new(0),
            is_closed: OnceLock::new(),
            attachment: OnceLock::new(),
        }
    }

    /// What the service keeps for as long as the connection lasts.
    ///
    /// # Panics
    /// If it is called with two different types.
    pub fn attachment<T: Any + Default + Send + Sync>(&self) -> &T {
        let attached = self.attachment.get_or_init(|| Box::<T>::default());
        attached.downcast_ref().expect("a connection has one type of attachment")
    }

    /// Returns when the connection has ended, whichever side has closed it.
    pub async fn closed(&self) {
        let mut is_closed = self.is_closed.get_or_init(watch::Sender::default).subscribe();
        // This context keeps the sender.
        let _ = is_closed.wait_for(|is_closed| *is_closed).await;
    }

    /// The connection has ended.
    pub(crate) fn set_closed(&self) {
        self.is_closed.get_or_init(watch::Sender::default).send_replace(true);
    }

    /// The same with a lower limit for decoded bodies.
    pub(crate) fn with_decoded_bytes_max(self, bytes: usize) -> Self {
        Self { decoded_bytes_max: self.decoded_bytes_max.min(bytes), ..self }
    }

    /// The same on a listener with SASL.
    #[must_use]
    pub fn with_authentication(self) -> Self {
        Self { authentication: Some(Box::default()), ..self }
    }

    /// The same client and address, for a request that the client has not sent itself: [`Self::pause`] does not delay its connection.
    #[must_use]
    pub fn without_waits(&self) -> Self {
        let copy = Self::new(self.id, self.listener.clone(), self.local_address, self.peer_address);
        copy.set_identity(Identity::clone(&self.identity()));
        Self { decoded_bytes_max: self.decoded_bytes_max, mechanism: self.mechanism.clone(), ..copy }
    }

    /// The client's authentication, on a listener with SASL; `None` on any other.
    pub fn authentication(&self) -> Option<&Authentication> {
        self.authentication.as_deref()
    }

    /// What TLS has agreed on, with the client's certificates; `None` without TLS.
    pub fn tls_session(&self) -> Option<&TlsSession> {
        self.tls_session.get().map(|session| &**session)
    }

    /// Remembers what TLS has agreed on.
    pub(crate) fn set_tls_session(&self, session: TlsSession) {
        let _ = self.tls_session.set(Box::new(session));
    }

    /// Notes that it is a client of a broker, which passes its requests on to the controller (KIP-590).
    pub fn set_forwarded(&self) {
        self.is_forwarded.store(true, Ordering::Relaxed);
    }

    /// Whether a controller has its requests from a broker.
    pub fn is_forwarded(&self) -> bool {
        self.is_forwarded.load(Ordering::Relaxed)
    }

    /// Notes that a broker uses this connection to copy partitions.
    pub fn set_follower(&self) {
        if !self.is_follower() {
            self.is_follower.store(true, Ordering::Relaxed);
        }
    }

    /// Whether a broker uses this connection to copy partitions.
    pub(crate) fn is_follower(&self) -> bool {
        self.is_follower.load(Ordering::Relaxed)
    }

    /// Lets 1,024 requests wait for their answers. A producer of a diskless topic needs many, because each waits for an upload.
    pub fn allow_long_pipeline(&self) {
        self.has_long_pipeline.store(true, Ordering::Relaxed);
    }

    /// How many requests may wait for their answers, where other connections have the limit `usual`.
    pub(crate) fn pipelined_requests_max(&self, usual: usize) -> usize {
        usual.max(if self.has_long_pipeline.load(Ordering::Relaxed) { 1024 } else { 1 })
    }

    /// Lets the next request wait: the client exceeds a quota.
    pub fn pause(&self, wait: Duration) {
        let until = self.opened_at.elapsed().saturating_add(wait).as_millis();
        self.paused_until_ms.fetch_max(u64::try_from(until).unwrap_or(u64::MAX), Ordering::Relaxed);
    }

    /// Until when the next request has to wait; `None`: it need not.
    pub(crate) fn paused_until(&self) -> Option<Instant> {
        let until_ms = self.paused_until_ms.load(Ordering::Relaxed);
        if until_ms == 0 {
            return None;
        }
        let until = self.opened_at.checked_add(Duration::from_millis(until_ms))?;
        (until > Instant::now()).then_some(until)
    }

    /// The client's address without its port; `None` if the stream is not a socket.
    pub fn peer_ip(&self) -> Option<IpAddr> {
        self.peer_address.map(|address| address.ip())
    }

    /// The client id of the first request that had one, truncated if it is long.
    pub fn client_id(&self) -> Option<&str> {
        self.client_id.get().map(|id| &**id)
    }

    /// Stores the client id. Later ids are ignored.
    pub(crate) fn set_client_id(&self, id: Option<&str>) {
        if let Some(id) = id {
            self.client_id.get_or_init(|| id.chars().take(CLIENT_ID_MAX).collect());
        }
    }

    /// The name and version of the client, after its ApiVersions request.
    pub fn client_software(&self) -> Option<&ClientSoftware> {
        self.client_software.get()
    }

    /// Stores the name and version of the client. Later ones are ignored.
    pub fn set_client_software(&self, software: ClientSoftware) {
        let _ = self.client_software.set(software);
    }

    /// The principal of the client; [`Principal::ANONYMOUS`] until it has authenticated.
    pub fn principal(&self) -> &Principal {
        self.principal.get().unwrap_or(Principal::ANONYMOUS)
    }

    /// How the client has logged in, such as `PLAIN` or `SSL`. Only known if the node has an audit trail.
    pub fn mechanism(&self) -> Option<&str> {
        self.mechanism.get().map(|name| &**name)
    }

    /// Stores how the client has logged in. Later mechanisms are ignored.
    pub fn set_mechanism(&self, name: &str) {
        self.mechanism.get_or_init(|| name.into());
    }

    /// The principal, if the client has never had known groups or a delegation token. It is cheaper than [`Self::identity`].
    #[inline]
    pub fn plain_user(&self) -> Option<&Principal> {
        let principal = self.principal();
        (!self.has_groups_or_token.load(Ordering::Relaxed)).then_some(principal)
    }

    /// Who the client is at this moment.
    pub fn identity(&self) -> impl Deref<Target = Arc<Identity>> + use<> {
        self.identity.load()
    }

    /// Stores who the client is. One that authenticates again may have other groups or another token, but an identity with another
    /// principal is ignored (KIP-368).
    pub fn set_identity(&self, identity: Identity) {
        // First, so that a thread that sees the principal also sees this.
        if identity != Identity::from(identity.principal.clone()) {
            self.has_groups_or_token.store(true, Ordering::Relaxed);
        }
        if *self.principal.get_or_init(|| identity.principal.clone()) == identity.principal {
            self.identity.store(Arc::new(identity));
        }
    }
}

#[cfg(test)]
mod tests {
    use security::{Groups, Proof};

    use super::*;

    #[test]
    fn a_user_is_plain_until_a_login_has_groups_or_a_token() {
        let ann = Identity::from(Principal::user("ann"));
        for later in [
            Identity { groups: Some(Groups::new(&["ops"]).unwrap()), ..ann.clone() },
            Identity { groups: Some(Groups::default()), ..ann.clone() },
            Identity { proof: Proof::TokenElsewhere, ..ann.clone() },
        ] {
            let client = ConnectionContext::new(0, "SECURE".into(), None, None);
            client.set_identity(ann.clone());
            assert_eq!(client.plain_user(), Some(&ann.principal));
            client.set_identity(later);
            assert_eq!(client.plain_user(), None);
        }
    }
}
