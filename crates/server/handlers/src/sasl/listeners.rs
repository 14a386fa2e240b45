//! What the listeners with SASL accept.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use io::{Clock, Entropy};
use net::ConnectionContext;
use net::gssapi::KerberosListener;
use oauth::SigningKeys;
use security::Proof;
use security::sasl::{Exchange, Mechanism, PlainUsers, ScramCredentials, ScramMechanism, UnsecuredTokens};

/// The listeners with SASL; cheap to clone. By default there are none.
#[derive(Clone, Debug, Default)]
pub struct SaslListeners(Option<Arc<Listeners>>);

/// They and what their authentications need.
#[derive(Debug)]
pub(crate) struct Listeners {
    by_name: BTreeMap<Box<str>, SaslListener>,
    pub(crate) clock: Clock,
    entropy: Entropy,
}

/// What a listener accepts.
#[derive(Clone, Debug)]
pub struct SaslListener {
    /// `sasl.enabled.mechanisms`, in their order.
    pub mechanisms: Vec<EnabledMechanism>,
    /// `sasl.server.max.receive.size`.
    pub message_bytes_max: usize,
    /// `connection.failed.authentication.delay.ms`: a refused client waits so long for its answer.
    pub refusal_delay: Duration,
}

/// A mechanism that clients may choose.
#[derive(Clone, Debug)]
pub struct EnabledMechanism {
    /// Which one, and who knows the clients.
    pub checked_by: CheckedBy,
    /// `connections.max.reauth.ms`: how long a client may stay until it has to authenticate again; 0: for ever.
    pub reauth_ms_max: i64,
}

/// Who knows the clients of a mechanism.
#[derive(Clone, Debug)]
pub enum CheckedBy {
    /// PLAIN: the users in the listener's settings.
    Plain(Arc<PlainUsers>),
    /// SCRAM: the users in the metadata.
    Scram(ScramMechanism, Arc<dyn ScramCredentials>),
    /// OAUTHBEARER: the keys that sign tokens.
    SignedTokens(Arc<SigningKeys>),
    /// OAUTHBEARER for tests: tokens that everybody can write.
    UnsecuredTokens(Arc<UnsecuredTokens>),
    /// GSSAPI: the listener's keytab.
    Kerberos(Arc<KerberosListener>),
}

impl SaslListeners {
    /// These listeners.
    pub fn new(
        listeners: impl IntoIterator<Item = (String, SaslListener)>,
        clock: Clock,
        entropy: Entropy,
    ) -> Self {
        let by_name = listeners.into_iter().map(|(name, listener)| (name.into(), listener)).collect();
        Self(Some(Arc::new(Listeners { by_name, clock, entropy })))
    }

    /// Fetches the keys that sign tokens, or tells in the log why there are none.
    #[io::boxed]
    pub async fn renew_signing_keys(&self) {
        let listeners = self.0.iter().flat_map(|listeners| listeners.by_name.values());
        for mechanism in listeners.flat_map(|listener| &listener.mechanisms) {
            if let CheckedBy::SignedTokens(keys) = &mechanism.checked_by {
                keys.renew().await;
            }
        }
    }

    /// Whether the password or the delegation token with which a connection has authenticated is no longer valid.
    pub fn is_revoked(&self, connection: &ConnectionContext) -> bool {
        match &connection.identity().proof {
            Proof::Token(id) => !self.is_token_valid(connection, id),
            _ => connection.authentication().is_some_and(net::Authentication::is_password_revoked),
        }
    }

    /// Whether the delegation token of a connection still exists, has not expired, and has the groups of the session.
    pub(crate) fn is_token_valid(&self, connection: &ConnectionContext, id: &str) -> bool {
        let Some((listeners, listener)) = self.of(connection) else { return false };
        let expires_at_ms = listener.mechanisms.iter().find_map(|mechanism| match &mechanism.checked_by {
            CheckedBy::Scram(_, credentials) => {
                credentials.token_expires_at_ms(id, connection.identity().groups.as_ref())
            }
            _ => None,
        });
        expires_at_ms.is_some_and(|at_ms| at_ms > listeners.clock.now_ms())
    }

    /// The listener of a connection; `None` if it has no SASL.
    pub(crate) fn of(&self, connection: &ConnectionContext) -> Option<(&Listeners, &SaslListener)> {
        let listeners = self.0.as_deref()?;
        Some((listeners, listeners.by_name.get(&*connection.listener)?))
    }
}

impl Listeners {
    /// Begins an authentication. Keys for tokens may have to be fetched.
    pub(crate) async fn begin(
        &self,
        listener: &SaslListener,
        mechanism: &EnabledMechanism,
        connection: &ConnectionContext,
    ) -> Exchange {
        let bytes_max = listener.message_bytes_max;
        match &mechanism.checked_by {
            CheckedBy::Plain(users) => Exchange::plain(users.clone(), bytes_max),
            CheckedBy::Scram(scram, credentials) => {
                let mut random = [0; 32];
                let (first, last) = random.split_at_mut(16);
                first.copy_from_slice(&self.entropy.bytes16());
                last.copy_from_slice(&self.entropy.bytes16());
                Exchange::scram(*scram, credentials.clone(), random, bytes_max)
            }
            CheckedBy::SignedTokens(keys) => {
                keys.renew().await;
                Exchange::oauth_bearer(keys.clone(), bytes_max)
            }
            CheckedBy::UnsecuredTokens(rules) => Exchange::oauth_bearer(rules.clone(), bytes_max),
            CheckedBy::Kerberos(keys) => {
                Exchange::gssapi(keys.clone().begin(connection.peer_ip()).await, bytes_max)
            }
        }
    }
}

impl SaslListener {
    /// Whether the user has a password for another mechanism, and none for this one. Such an attempt cannot be a guess.
    pub(crate) fn is_other_mechanism(&self, user: &str, tried: Mechanism) -> bool {
        let knows = |mechanism: &EnabledMechanism| match &mechanism.checked_by {
            CheckedBy::Plain(users) => users.knows(user),
            CheckedBy::Scram(scram, credentials) => credentials.credential(*scram, user).is_some(),
            _ => false,
        };
        self.mechanisms.iter().any(knows) && !self.mechanism(tried).is_some_and(knows)
    }

    /// The mechanism, if clients may choose it.
    pub(crate) fn mechanism(&self, wanted: Mechanism) -> Option<&EnabledMechanism> {
        self.mechanisms.iter().find(|mechanism| mechanism.mechanism() == wanted)
    }
}

impl EnabledMechanism {
    /// Which one it is.
    pub fn mechanism(&self) -> Mechanism {
        match &self.checked_by {
            CheckedBy::Plain(_) => Mechanism::Plain,
            CheckedBy::Scram(mechanism, _) => Mechanism::Scram(*mechanism),
            CheckedBy::SignedTokens(_) | CheckedBy::UnsecuredTokens(_) => Mechanism::OauthBearer,
            CheckedBy::Kerberos(_) => Mechanism::Gssapi,
        }
    }
}
