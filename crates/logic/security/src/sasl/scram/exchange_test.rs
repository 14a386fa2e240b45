//! Whole authentications, with the messages of RFC 7677 and those that Python's hashlib makes for SHA-512.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::server::ScramAnswer;
use super::*;
use crate::base64;
use crate::sasl::error::{SaslError, ServerRefused};

/// One user, `user` with the password `pencil`.
#[derive(Debug)]
struct Users {
    salt: &'static str,
}

impl ScramCredentials for Users {
    fn credential(&self, mechanism: ScramMechanism, user: &str) -> Option<ScramCredential> {
        (user == "user").then(|| {
            let salt = base64::decode(self.salt).expect("a salt");
            let salted = mechanism.salted_password("pencil", &salt, 4096);
            mechanism.credential(salt, 4096, &salted)
        })
    }

    fn decoy_secret(&self) -> Vec<u8> {
        b"of this cluster".to_vec()
    }

    fn iterations(&self, mechanism: ScramMechanism) -> BTreeSet<u32> {
        // Those of SHA-512 have several.
        if mechanism == ScramMechanism::Sha512 { [4096, 8192, 10_000].into() } else { [4096].into() }
    }
}

const CLIENT_NONCE: &str = "rOprNGfwEbeRWgbNEkqO";
const SALT: &str = "W22ZaJ0SNY7soEsUEjb6gQ==";
const SERVER_NONCE: &str = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
const PROOF: &str = "dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";

fn server(mechanism: ScramMechanism, salt: &'static str, nonce: &str) -> ScramServer {
    ScramServer::new(mechanism, Arc::new(Users { salt }), nonce.to_owned())
}

fn challenge(server: &mut ScramServer, message: &str) -> String {
    match server.step(message.as_bytes()) {
        Ok(ScramAnswer::Continue(answer)) => String::from_utf8(answer).expect("text"),
        Ok(_) => panic!("done after the first message"),
        Err(error) => panic!("{error}"),
    }
}

fn refused(server: &mut ScramServer, message: &str) -> SaslError {
    server.step(message.as_bytes()).err().expect("refused")
}

fn vector(mechanism: ScramMechanism, salt: &'static str, server_nonce: &str, proof: &str, signature: &str) {
    let nonce = format!("{CLIENT_NONCE}{server_nonce}");
    let mut client = ScramClient::new(mechanism, "user", "pencil".into(), CLIENT_NONCE.to_owned());
    let mut server = server(mechanism, salt, server_nonce);
    let first = String::from_utf8(client.first()).expect("text");
    assert_eq!(first, format!("n,,n=user,r={CLIENT_NONCE}"));
    let challenge = challenge(&mut server, &first);
    assert_eq!(challenge, format!("r={nonce},s={salt},i=4096"));
    let last = client.step(challenge.as_bytes()).expect("a good challenge").expect("a proof");
    assert_eq!(String::from_utf8_lossy(&last), format!("c=biws,r={nonce},p={proof}"));
    let Ok(ScramAnswer::Done { answer, user, .. }) = server.step(&last) else { panic!("refused") };
    assert_eq!((user.as_str(), String::from_utf8_lossy(&answer)), ("user", format!("v={signature}").into()));
    assert_eq!(client.step(&answer), Ok(None));
}

#[test]
fn the_vectors_are_met() {
    vector(ScramMechanism::Sha256, SALT, SERVER_NONCE, PROOF, "6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
    vector(
        ScramMechanism::Sha512,
        "Yin2FuHTt/M0kJWb0t9OI32n2VmOGi3m+JfjOvuDF88=",
        "02431b08-0f89-4bad-acd3-f06c94b7ed7d",
        "R60kZqAzmiB5SUnU0A734fAG/RhxOTfCMfmYbZVXnsnAwzSMl9flrhLJ9GxQGZMAUgzTu+r+NIgacEPykP5r7w==",
        "T2GuyRVePMAXQxOsUg62DjCNb6Vnh26uLtsBINVhjsyz6BmLzC9XazoAhytcbhE5D5hxgBHaEzwsIhCG6uZddw==",
    );
}

/// CVE-2024-56128: Kafka accepted a proof for another nonce than its own.
#[test]
fn cve_2024_56128_the_nonce_has_to_be_that_of_this_authentication() {
    for nonce in [
        CLIENT_NONCE.to_owned(),
        SERVER_NONCE.to_owned(),
        format!("x{CLIENT_NONCE}{SERVER_NONCE}"),
        format!("{CLIENT_NONCE}{SERVER_NONCE}x"),
    ] {
        let mut server = server(ScramMechanism::Sha256, SALT, SERVER_NONCE);
        challenge(&mut server, &format!("n,,n=user,r={CLIENT_NONCE}"));
        let error = refused(&mut server, &format!("c=biws,r={nonce},p={PROOF}"));
        assert!(
            matches!(error, SaslError::Malformed(reason) if reason.contains("nonce")),
            "{nonce}: {error}"
        );
    }
}

/// CVE-2021-38153 was a difference in time; a difference in words or steps would tell the same.
#[test]
fn cve_2021_38153_an_unknown_user_is_like_a_wrong_password() {
    let attempt = |user: &str| {
        let mut server = server(ScramMechanism::Sha256, SALT, SERVER_NONCE);
        let challenge = challenge(&mut server, &format!("n,,n={user},r={CLIENT_NONCE}"));
        let mut client =
            ScramClient::new(ScramMechanism::Sha256, user, "wrong".into(), CLIENT_NONCE.to_owned());
        let last = client.step(challenge.as_bytes()).expect("a good challenge").expect("a proof");
        (challenge, refused(&mut server, &String::from_utf8_lossy(&last)))
    };
    let (_, known) = attempt("user");
    let (challenge, unknown) = attempt("nobody");
    assert_eq!((&known, &unknown), (&SaslError::Credentials, &SaslError::Credentials));
    assert_eq!(attempt("nobody").0, challenge, "the salt stays the same");
    assert_ne!(attempt("somebody").0, challenge, "and belongs to the user");
    assert!(challenge.ends_with(",i=4096"), "{challenge}");
}

#[test]
fn an_unknown_user_has_as_many_iterations_as_some_known_one() {
    let iterations = |user: usize| {
        let mut server = server(ScramMechanism::Sha512, SALT, SERVER_NONCE);
        let challenge = challenge(&mut server, &format!("n,,n=nobody{user},r={CLIENT_NONCE}"));
        challenge.rsplit_once(",i=").expect("it has a number").1.to_owned()
    };
    let found: Vec<String> = (0..50).map(iterations).collect();
    assert_eq!(found, (0..50).map(iterations).collect::<Vec<_>>(), "it stays the same");
    let different: BTreeSet<&str> = found.iter().map(String::as_str).collect();
    assert_eq!(different, ["10000", "4096", "8192"].into());
}

#[test]
fn what_is_not_served_is_refused() {
    let first = |message: &str| refused(&mut server(ScramMechanism::Sha256, SALT, SERVER_NONCE), message);
    assert_eq!(first("n,a=root,n=user,r=x"), SaslError::AuthorizationId);
    assert_eq!(first("n,a=root,n=nobody,r=x"), SaslError::AuthorizationId);
    let mut server = server(ScramMechanism::Sha256, SALT, SERVER_NONCE);
    challenge(&mut server, &format!("n,a=user,n=user,r={CLIENT_NONCE}"));
    let binding = refused(&mut server, &format!("c=biws,r={CLIENT_NONCE}{SERVER_NONCE},p={PROOF}"));
    assert!(matches!(binding, SaslError::Malformed(_)), "{binding}");
}

#[test]
fn a_client_does_not_trust_every_server() {
    let step = |challenge: &str| {
        let mut client = ScramClient::new(ScramMechanism::Sha256, "user", "pencil".into(), "abc".to_owned());
        client.step(challenge.as_bytes())
    };
    assert!(matches!(step("r=abc,s=YWJj,i=4096"), Err(ServerRefused::Malformed(_))));
    assert!(matches!(step("r=abdx,s=YWJj,i=4096"), Err(ServerRefused::Malformed(_))));
    assert_eq!(step("r=abcx,s=YWJj,i=4095"), Err(ServerRefused::Iterations(4095)));
    assert_eq!(step("r=abcx,s=YWJj,i=1000001"), Err(ServerRefused::Iterations(1_000_001)));
    let mut client = ScramClient::new(ScramMechanism::Sha256, "user", "pencil".into(), "abc".to_owned());
    client.step(b"r=abcx,s=YWJj,i=4096").expect("a good challenge");
    assert_eq!(client.step(b"v=YWJj"), Err(ServerRefused::Signature));
}
