//! How we say who we are, on connections to listeners with SASL.

use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use io::Entropy;
use kerberos::Initiating;
use kerberos_login::Initiator;
use protocol::messages::sasl_authenticate_request::SaslAuthenticateRequest;
use protocol::messages::sasl_handshake_request::SaslHandshakeRequest;
use security::Secret;
use security::sasl::{ClientExchange, ClientStep, Extensions, Mechanism, ScramMechanism};
use types::ErrorCode;

use super::{ApiConnection, CallError};

/// Begins the reason of a login that has failed before the server was asked.
const NO_TICKET: &str = "no Kerberos ticket";

/// Gives the tokens for logins with OAUTHBEARER.
pub trait TokenSource: Send + Sync {
    /// The token of a login that begins now; the error says why there is none.
    fn token(&self) -> Pin<Box<dyn Future<Output = Result<Secret, String>> + Send + '_>>;
}

/// A name and its proof.
#[derive(Clone)]
pub enum SaslLogin {
    /// PLAIN.
    Plain {
        /// The user.
        user: String,
        /// Its password, which the server is told: only over TLS.
        password: Secret,
    },
    /// SCRAM.
    Scram {
        /// The hash.
        mechanism: ScramMechanism,
        /// The user.
        user: String,
        /// Its password, which the server is not told.
        password: Secret,
        /// A source of random bytes.
        entropy: Entropy,
    },
    /// SCRAM with a delegation token (KIP-48).
    DelegationToken {
        /// The hash.
        mechanism: ScramMechanism,
        /// The token's id.
        id: String,
        /// Its HMAC in base64.
        hmac: Secret,
        /// A source of random bytes.
        entropy: Entropy,
    },
    /// OAUTHBEARER.
    OauthBearer {
        /// Is asked at each login.
        tokens: Arc<dyn TokenSource>,
        /// What is sent with it.
        extensions: Extensions,
    },
    /// GSSAPI, from [`crate::gssapi::KerberosSettings::login`].
    Gssapi(Arc<Initiator>),
}

impl SaslLogin {
    /// The mechanism.
    pub fn mechanism(&self) -> Mechanism {
        match self {
            Self::Plain { .. } => Mechanism::Plain,
            Self::Scram { mechanism, .. } | Self::DelegationToken { mechanism, .. } => {
                Mechanism::Scram(*mechanism)
            }
            Self::OauthBearer { .. } => Mechanism::OauthBearer,
            Self::Gssapi(_) => Mechanism::Gssapi,
        }
    }

    /// The beginning of an authentication. A token or a ticket may have to be fetched, so this comes before the connection.
    pub(super) async fn begin(&self, address: &str, kdc_timeout: Duration) -> Result<BegunLogin, CallError> {
        let lacks_ticket = matches!(self, Self::Gssapi(_));
        let refused =
            |reason| CallError::NotAuthenticated { address: address.to_owned(), reason, lacks_ticket };
        let (exchange, message) = match self {
            Self::Gssapi(initiator) => {
                let retriable = |reason| CallError::Unreachable { address: address.to_owned(), reason };
                return match tokio::time::timeout(kdc_timeout, initiator.start(host(address))).await {
                    Ok(Ok((login, message))) => {
                        let exchange = Exchange::Kerberos(Box::new(login), initiator.clone());
                        Ok(BegunLogin { mechanism: Mechanism::Gssapi, exchange, message })
                    }
                    Ok(Err(error)) if error.is_transient() => Err(retriable(format!("{NO_TICKET}: {error}"))),
                    Ok(Err(error)) => Err(refused(format!("{NO_TICKET}: {error}"))),
                    Err(_) => Err(retriable(format!("{NO_TICKET}: no KDC has answered yet"))),
                };
            }
            Self::Plain { user, password } => ClientExchange::plain(user, password),
            Self::Scram { mechanism, user, password, entropy } => {
                ClientExchange::scram(*mechanism, user, password.clone(), random(entropy))
            }
            Self::DelegationToken { mechanism, id, hmac, entropy } => {
                ClientExchange::delegation_token(*mechanism, id, hmac.clone(), random(entropy))
            }
            Self::OauthBearer { tokens, extensions } => {
                ClientExchange::oauth_bearer(&tokens.token().await.map_err(refused)?, extensions)
            }
        };
        Ok(BegunLogin { mechanism: self.mechanism(), exchange: Exchange::Other(Box::new(exchange)), message })
    }
}

fn random(entropy: &Entropy) -> [u8; 32] {
    let mut random = [0; 32];
    let (first, last) = random.split_at_mut(16);
    first.copy_from_slice(&entropy.bytes16());
    last.copy_from_slice(&entropy.bytes16());
    random
}

/// The host of host:port, without brackets.
fn host(address: &str) -> &str {
    address.rsplit_once(':').map_or(address, |(host, _)| host).trim_matches(['[', ']'])
}

enum Exchange {
    Kerberos(Box<Initiating>, Arc<Initiator>),
    Other(Box<ClientExchange>),
}

impl Exchange {
    fn step(&mut self, answer: &[u8]) -> Result<ClientStep, String> {
        match self {
            Self::Kerberos(login, _) if login.is_complete() => Ok(ClientStep::Done),
            Self::Kerberos(login, _) => {
                login.step(answer).map(ClientStep::Send).map_err(|error| error.to_string())
            }
            Self::Other(exchange) => exchange.step(answer).map_err(|error| error.to_string()),
        }
    }
}

/// An authentication whose first message is ready.
pub(super) struct BegunLogin {
    mechanism: Mechanism,
    exchange: Exchange,
    message: Vec<u8>,
}

impl BegunLogin {
    /// Authenticates on a new connection. Returns how long it may be used; `None`: for ever.
    pub(super) async fn authenticate(
        self,
        connection: &ApiConnection,
    ) -> Result<Option<Duration>, CallError> {
        let refused = |reason: String| CallError::NotAuthenticated {
            address: connection.address().to_owned(),
            reason,
            lacks_ticket: false,
        };
        let Self { mechanism, mut exchange, mut message } = self;
        let handshake = SaslHandshakeRequest { mechanism: mechanism.name().to_owned() };
        let answer = connection.call(&handshake).await?;
        match ErrorCode::from_code(answer.error_code) {
            Some(ErrorCode::None) => {}
            Some(ErrorCode::UnsupportedSaslMechanism) => {
                let address = connection.address().to_owned();
                return Err(CallError::MechanismRefused { address, mechanism, accepted: answer.mechanisms });
            }
            Some(ErrorCode::IllegalSaslState) => {
                return Err(refused("its listener has no SASL".to_owned()));
            }
            _ => return Err(refused(format!("it responds with error {}", answer.error_code))),
        }
        loop {
            let request = SaslAuthenticateRequest { auth_bytes: message.into(), ..Default::default() };
            let answer = connection.call(&request).await?;
            if answer.error_code != ErrorCode::None.code() {
                if let Exchange::Kerberos(_, initiator) = &exchange {
                    initiator.forget(host(connection.address()));
                }
                let reason = answer.error_message.filter(|reason| !reason.is_empty());
                return Err(refused(
                    reason.unwrap_or_else(|| format!("it responds with error {}", answer.error_code)),
                ));
            }
            match exchange.step(&answer.auth_bytes).map_err(refused)? {
                ClientStep::Send(next) => message = next,
                ClientStep::Done => {
                    let lifetime_ms = u64::try_from(answer.session_lifetime_ms).ok().filter(|ms| *ms > 0);
                    return Ok(lifetime_ms.map(Duration::from_millis));
                }
            }
        }
    }
}

impl fmt::Debug for SaslLogin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("SaslLogin").field(&self.mechanism().name()).finish()
    }
}
