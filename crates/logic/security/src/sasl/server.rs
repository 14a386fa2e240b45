//! The server's side of every mechanism.

use std::sync::Arc;

use super::error::{DelegationTokenError, SaslError};
use super::mechanism::Mechanism;
use super::oauthbearer::{InitialResponse, TokenError, TokenValidator};
use super::password::UsedPassword;
use super::plain::{self, PlainUsers};
use super::scram::{ScramAnswer, ScramCredentials, ScramMechanism, ScramServer, random_text};
use crate::{Groups, Identity, Principal, Proof};

/// An authentication, from the first message of the client to the end. It needs at most three messages.
#[derive(Debug)]
pub struct Exchange {
    mechanism: Mechanism,
    message_bytes_max: usize,
    state: State,
    claimed_user: Option<String>,
    password: Option<UsedPassword>,
}

/// The server's side of one login with Kerberos.
pub trait GssapiServer: std::fmt::Debug + Send + Sync {
    /// Takes a message of the client.
    ///
    /// # Errors
    /// If the login has failed.
    fn step(&mut self, message: &[u8]) -> Result<Step, SaslError>;

    /// The client's Kerberos name, once it is proved.
    fn client(&self) -> Option<&str>;
}

#[derive(Debug)]
enum State {
    Plain(Arc<PlainUsers>),
    Scram(ScramServer),
    Gssapi(Box<dyn GssapiServer>),
    OauthBearer(Arc<dyn TokenValidator>),
    /// The token was refused; the client acknowledges it before the authentication fails.
    Refused(TokenError),
    Over,
}

/// The answer to a message.
#[derive(Debug, PartialEq, Eq)]
pub enum Step {
    /// Bytes for the client, which has to send another message.
    Challenge(Vec<u8>),
    /// The client is who it says; the bytes are for the client.
    Done(Vec<u8>, Authenticated),
}

/// Who the client is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Authenticated {
    /// The user.
    pub principal: Principal,
    /// When the client's token expires, in milliseconds since 1970; `None` for passwords, which do not expire.
    pub expires_at_ms: Option<i64>,
    /// As [`Identity::groups`].
    pub groups: Option<Groups>,
    /// Whether it has used a delegation token.
    pub proof: Proof,
}

impl Authenticated {
    /// A user with credentials of its own, whose groups are unknown.
    pub fn new(principal: Principal, expires_at_ms: Option<i64>) -> Self {
        Self { principal, expires_at_ms, groups: None, proof: Proof::Own }
    }

    /// What its connection keeps.
    pub fn into_identity(self) -> Identity {
        Identity { principal: self.principal, groups: self.groups, proof: self.proof }
    }
}

impl Exchange {
    /// With PLAIN. Messages may have `message_bytes_max` bytes (`sasl.server.max.receive.size`).
    pub fn plain(users: Arc<PlainUsers>, message_bytes_max: usize) -> Self {
        Self::new(Mechanism::Plain, message_bytes_max, State::Plain(users))
    }

    /// With SCRAM. The random bytes have to be new for each authentication.
    pub fn scram(
        mechanism: ScramMechanism,
        credentials: Arc<dyn ScramCredentials>,
        random: [u8; 32],
        message_bytes_max: usize,
    ) -> Self {
        let server = ScramServer::new(mechanism, credentials, random_text(random));
        Self::new(Mechanism::Scram(mechanism), message_bytes_max, State::Scram(server))
    }

    /// With OAUTHBEARER.
    pub fn oauth_bearer(validator: Arc<dyn TokenValidator>, message_bytes_max: usize) -> Self {
        Self::new(Mechanism::OauthBearer, message_bytes_max, State::OauthBearer(validator))
    }

    /// With GSSAPI.
    pub fn gssapi(server: Box<dyn GssapiServer>, message_bytes_max: usize) -> Self {
        Self::new(Mechanism::Gssapi, message_bytes_max, State::Gssapi(server))
    }

    fn new(mechanism: Mechanism, message_bytes_max: usize, state: State) -> Self {
        Self { mechanism, message_bytes_max, state, claimed_user: None, password: None }
    }

    /// The first 256 characters of the name that the client has given, also after a failure.
    pub fn claimed_user(&self) -> Option<&str> {
        self.claimed_user.as_deref()
    }

    /// After [`Step::Done`]: the client's password, if it can be revoked.
    pub fn take_password(&mut self) -> Option<UsedPassword> {
        self.password.take()
    }

    fn claim(&mut self, user: Option<&str>) {
        self.claimed_user = user.map(|user| user.chars().take(256).collect());
    }

    /// How the client says who it is.
    pub fn mechanism(&self) -> Mechanism {
        self.mechanism
    }

    /// Takes a message of the client. After an error or [`Step::Done`], no further message is taken.
    ///
    /// # Errors
    /// If the authentication has failed. The text for the client is [`SaslError::for_client`].
    pub fn step(&mut self, message: &[u8], now_ms: i64) -> Result<Step, SaslError> {
        let state = std::mem::replace(&mut self.state, State::Over);
        if message.len() > self.message_bytes_max {
            return Err(SaslError::TooLong { bytes: message.len(), limit: self.message_bytes_max });
        }
        match state {
            State::Gssapi(mut server) => {
                let step = server.step(message);
                self.claim(server.client());
                if matches!(step, Ok(Step::Challenge(_))) {
                    self.state = State::Gssapi(server);
                }
                step
            }
            State::Plain(users) => {
                self.claim(plain::claimed_user(message));
                let (principal, password) = users.authenticate(message)?;
                self.password = password;
                Ok(Step::Done(Vec::new(), Authenticated::new(principal, None)))
            }
            State::Scram(mut server) => match server.step(message)? {
                ScramAnswer::Continue(answer) => {
                    self.claim(server.claimed_user());
                    self.state = State::Scram(server);
                    Ok(Step::Challenge(answer))
                }
                ScramAnswer::Token { id, owner, .. } if owner.expires_at_ms <= Some(now_ms) => {
                    Err(DelegationTokenError::Expired(id).into())
                }
                ScramAnswer::Token { answer, owner, .. } => Ok(Step::Done(answer, owner)),
                ScramAnswer::Done { answer, user, password } => {
                    self.password = Some(password);
                    let principal = Principal::user(user);
                    Ok(Step::Done(answer, Authenticated::new(principal, None)))
                }
            },
            State::OauthBearer(validator) => {
                let InitialResponse { authorization_id, token } = InitialResponse::parse(message)?;
                match validator.validate(token, now_ms) {
                    Ok(found) if authorization_id.is_some_and(|id| id != found.principal.name()) => {
                        Err(SaslError::AuthorizationId)
                    }
                    Ok(found) => Ok(Step::Done(Vec::new(), found)),
                    Err(error) => {
                        let answer = error.json();
                        self.state = State::Refused(error);
                        Ok(Step::Challenge(answer))
                    }
                }
            }
            State::Refused(error) => Err(error.into()),
            State::Over => Err(SaslError::Over),
        }
    }
}

/// How long a client may stay until it has to authenticate again, in milliseconds (KIP-368); `None`: for ever, which is 0 in
/// SaslAuthenticate. `reauth_ms_max` is `connections.max.reauth.ms`, where 0 is no limit.
pub fn session_lifetime_ms(authenticated: &Authenticated, reauth_ms_max: i64, now_ms: i64) -> Option<i64> {
    let of_token = authenticated.expires_at_ms.map(|at_ms| at_ms.saturating_sub(now_ms).max(0));
    let of_setting = (reauth_ms_max > 0).then_some(reauth_ms_max);
    of_token.into_iter().chain(of_setting).min()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Secret;
    use crate::sasl::{ClientExchange, ClientStep, Extensions, UnsecuredTokens};

    /// `{"alg":"none"}`, `{"sub":"ann","exp":10}`.
    const TOKEN: &str = "eyJhbGciOiJub25lIn0.eyJzdWIiOiJhbm4iLCJleHAiOjEwfQ.";

    fn bearer() -> Exchange {
        Exchange::oauth_bearer(Arc::new(UnsecuredTokens::default()), 1000)
    }

    #[test]
    fn a_token_lets_in_until_it_expires() {
        let (mut client, first) = ClientExchange::oauth_bearer(&Secret::from(TOKEN), &Extensions::default());
        let mut server = bearer();
        let done = server.step(&first, 4000);
        let ann = Authenticated::new(Principal::user("ann"), Some(10_000));
        assert_eq!(done, Ok(Step::Done(Vec::new(), ann.clone())));
        assert_eq!(client.step(b""), Ok(ClientStep::Done));
        assert_eq!(server.step(&first, 4000), Err(SaslError::Over));
        assert_eq!(session_lifetime_ms(&ann, 0, 4000), Some(6000));
        assert_eq!(session_lifetime_ms(&ann, 5000, 4000), Some(5000));
        assert_eq!(session_lifetime_ms(&ann, 5000, 11_000), Some(0));
        let by_password = Authenticated { expires_at_ms: None, ..ann };
        assert_eq!(session_lifetime_ms(&by_password, 0, 4000), None);
        assert_eq!(session_lifetime_ms(&by_password, 5000, 4000), Some(5000));
    }

    #[test]
    fn a_refused_token_is_acknowledged_before_the_end() {
        let (mut client, first) = ClientExchange::oauth_bearer(&Secret::from(TOKEN), &Extensions::default());
        let mut server = bearer();
        let Ok(Step::Challenge(answer)) = server.step(&first, 10_000) else { panic!("expected an answer") };
        assert_eq!(answer, br#"{"status":"invalid_token"}"#);
        let Ok(ClientStep::Send(acknowledged)) = client.step(&answer) else { panic!("expected a message") };
        assert_eq!(acknowledged, [1]);
        assert_eq!(server.step(&acknowledged, 10_000), Err(SaslError::Token(TokenError::Expired)));
        let other = format!("n,a=eve,\u{1}auth=Bearer {TOKEN}\u{1}\u{1}");
        assert_eq!(bearer().step(other.as_bytes(), 4000), Err(SaslError::AuthorizationId));
    }

    #[test]
    fn only_a_well_formed_message_claims_a_user() {
        for (message, user) in [("\0ann\0tiger", Some("ann")), ("ann\0tiger", None), ("ann\0tiger\0", None)] {
            let mut server = Exchange::plain(Arc::default(), 100);
            assert!(server.step(message.as_bytes(), 0).is_err());
            assert_eq!(server.claimed_user(), user);
        }
    }

    #[test]
    fn a_long_message_ends_the_authentication() {
        let users: PlainUsers = [("ann".to_owned(), Secret::from("tiger"))].into_iter().collect();
        let mut server = Exchange::plain(Arc::new(users), 10);
        assert_eq!(server.step(b"\0ann\0tiger!", 0), Err(SaslError::TooLong { bytes: 11, limit: 10 }));
        assert_eq!(server.step(b"\0ann\0tiger", 0), Err(SaslError::Over));
    }
}
