//! Logins with delegation tokens.

use std::sync::Arc;

use crate::sasl::*;
use crate::{Principal, TokenSecret};

/// No users, and the token `id` of ann, which expires at 10.
#[derive(Debug)]
struct Tokens(Option<TokenSecret>);

impl ScramCredentials for Tokens {
    fn credential(&self, _: ScramMechanism, _: &str) -> Option<ScramCredential> {
        None
    }

    fn decoy_secret(&self) -> Vec<u8> {
        Vec::new()
    }

    fn token_secret(&self) -> Option<&TokenSecret> {
        self.0.as_ref()
    }

    fn token_owner(&self, id: &str) -> Option<Authenticated> {
        (id == "id").then(|| Authenticated::new(Principal::user("ann"), Some(10)))
    }
}

/// With a token that was issued with the secret `a`.
fn log_in(id: &str, secret: Option<&str>, now_ms: i64) -> Result<Principal, SaslError> {
    let (mechanism, hmac) = (ScramMechanism::Sha256, TokenSecret::new("a").password(id));
    let mut server = Exchange::scram(mechanism, Arc::new(Tokens(secret.map(TokenSecret::new))), [1; 32], 999);
    let (mut client, first) = ClientExchange::delegation_token(mechanism, id, hmac, [2; 32]);
    let Ok(Step::Challenge(challenge)) = server.step(&first, now_ms) else { panic!("no challenge") };
    let Ok(ClientStep::Send(proof)) = client.step(&challenge) else { panic!("no proof") };
    let Step::Done(answer, owner) = server.step(&proof, now_ms)? else { panic!("not done") };
    assert_eq!(client.step(&answer), Ok(ClientStep::Done));
    Ok(owner.principal)
}

#[test]
fn a_token_logs_in_as_its_owner() {
    assert_eq!(log_in("id", Some("a"), 9), Ok(Principal::user("ann")));
}

#[test]
fn only_the_log_tells_why_a_token_is_refused() {
    let told = |error: SaslError| error.for_client(Mechanism::Scram(ScramMechanism::Sha256));
    for (found, expected) in [
        (log_in("id", Some("a"), 10), DelegationTokenError::Expired("id".to_owned())),
        (log_in("id", Some("b"), 9), DelegationTokenError::Hmac("id".to_owned())),
        (log_in("id", None, 9), DelegationTokenError::Disabled),
        (log_in("other", Some("a"), 9), DelegationTokenError::Unknown),
    ] {
        assert_eq!(found, Err(expected.into()));
        assert_eq!(found.map_err(told), Err(told(SaslError::Credentials)));
    }
}
