//! Who a client is, on a listener with SASL: not known, known, or known until a time (KIP-368).
//!
//! The stage that serves SaslHandshake and SaslAuthenticate keeps the state of its exchange here. Until it calls
//! [`Authentication::succeeded`], requests are bounded by [`crate::server::ListenerSettings::authentication`].

use std::any::Any;
use std::sync::MutexGuard;

use security::sasl::UsedPassword;
use tokio::time::Instant;
use types::Mutex;

const SASL_HANDSHAKE: i16 = 17;
/// The API to which messages without headers go.
pub(crate) const SASL_AUTHENTICATE: i16 = 36;

/// The state of an authentication, of any type.
pub type Exchange = Box<dyn Any + Send>;

/// The authentication of one connection.
#[derive(Default)]
pub struct Authentication {
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    is_authenticated: bool,
    refusal: Option<String>,
    session_end: Option<Instant>,
    password: Option<UsedPassword>,
    exchange: Option<Exchange>,
    sends_bare_messages: bool,
}

impl Authentication {
    /// Whether the client has authenticated, however long ago.
    pub fn is_authenticated(&self) -> bool {
        self.state().is_authenticated
    }

    /// The client has authenticated, for the first time or again. Its session ends at `session_end` unless it does so again before;
    /// `None`: never (`connections.max.reauth.ms` is 0).
    pub fn succeeded(&self, session_end: Option<Instant>) {
        let mut state = self.state();
        state.is_authenticated = true;
        state.session_end = session_end;
        state.exchange = None;
        state.sends_bare_messages = false;
    }

    /// Remembers the client's password, if it is one that can be revoked.
    pub fn set_password(&self, password: Option<UsedPassword>) {
        self.state().password = password;
    }

    /// Whether that password has been replaced or deleted.
    pub fn is_password_revoked(&self) -> bool {
        self.state().password.as_ref().is_some_and(UsedPassword::is_revoked)
    }

    /// From here on until the client has authenticated, its frames are messages of the mechanism, without headers of Kafka's
    /// (SaslHandshake v0). The service gets them as the bodies of SaslAuthenticate.
    pub fn expect_bare_messages(&self) {
        self.state().sends_bare_messages = true;
    }

    /// Whether the client's frames have no headers.
    pub fn sends_bare_messages(&self) -> bool {
        self.state().sends_bare_messages
    }

    /// The client is not who it says, or breaks the rules. The connection ends after the answer to this request.
    pub fn failed(&self, reason: String) {
        self.state().refusal = Some(reason);
    }

    /// Why the connection has to end.
    pub(crate) fn refusal(&self) -> Option<String> {
        self.state().refusal.clone()
    }

    /// Takes the state of the exchange out, between two requests of it; `None` if none has begun.
    pub fn take_exchange(&self) -> Option<Exchange> {
        self.state().exchange.take()
    }

    /// Keeps the state of the exchange until the next request.
    pub fn keep_exchange(&self, exchange: Exchange) {
        self.state().exchange = Some(exchange);
    }

    /// Whether a request that arrives now comes after the end of the session. Those that authenticate are always in time.
    pub(crate) fn is_expired(&self, api_key: i16, now: Instant) -> bool {
        ![SASL_HANDSHAKE, SASL_AUTHENTICATE].contains(&api_key)
            && self.state().session_end.is_some_and(|end| now > end)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

impl std::fmt::Debug for Authentication {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let State { is_authenticated, session_end, .. } = &*self.state();
        f.debug_struct("Authentication")
            .field("is_authenticated", is_authenticated)
            .field("session_end", session_end)
            .finish_non_exhaustive()
    }
}
