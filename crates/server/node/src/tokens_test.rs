//! Nodes and clients that log in with tokens, and the service that issues them.

use std::sync::Arc;
use std::time::Duration;

use io::{Blocking, Clock, Entropy};
use net::client::{ApiConnection, ApiConnectionSettings, CallError, ConnectionSettings, SaslLogin};
use net::tls::TokenSigner;
use oauth::{ProxySettings, Settings, Tokens};
use rcgen::KeyPair;
use security::base64;
use security::sasl::{Algorithm, Extensions};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;

use crate::security_test::{Certificate, start_two, write_to_both};

const MODULE: &str = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;";

/// Issues tokens for users whose secret is `lion`, and publishes its key.
struct TokenService {
    url: String,
    task: JoinHandle<()>,
}

impl TokenService {
    async fn start() -> Self {
        let pair = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key can be made");
        let (x, y) = pair.public_key_raw()[1..].split_at(32);
        let (x, y) = (base64::encode_url(x), base64::encode_url(y));
        let keys = format!(r#"{{"keys":[{{"kty":"EC","crv":"P-256","kid":"k","x":"{x}","y":"{y}"}}]}}"#);
        let signer = TokenSigner::new(pair.serialize_pem().as_bytes(), None, Algorithm::Es256);
        let signer = signer.expect("the key is right");
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port is free");
        let url = format!("http://{}", listener.local_addr().expect("it is bound"));
        let task = tokio::spawn(async move {
            loop {
                let (mut stream, _) = listener.accept().await.expect("somebody connects");
                let head = read_head(&mut stream).await;
                let answer =
                    if head.starts_with("GET /keys ") { Some(keys.clone()) } else { token(&head, &signer) };
                let status = if answer.is_some() { "200 OK" } else { "401 Unauthorized" };
                let body = answer.unwrap_or_default();
                let answer = format!("HTTP/1.1 {status}\r\ncontent-length: {}\r\n\r\n{body}", body.len());
                stream.write_all(answer.as_bytes()).await.expect("somebody waits");
                stream.shutdown().await.expect("somebody waits");
                // What is not read would reset the connection before its answer is read.
                let _ = stream.read_to_end(&mut Vec::new()).await;
            }
        });
        Self { url, task }
    }
}

impl Drop for TokenService {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn read_head(stream: &mut TcpStream) -> String {
    let mut request = Vec::new();
    while !request.windows(4).any(|end| end == b"\r\n\r\n") {
        stream.read_buf(&mut request).await.expect("the request comes");
    }
    String::from_utf8_lossy(&request).into_owned()
}

fn token(head: &str, signer: &TokenSigner) -> Option<String> {
    let user = ["node", "ann"].into_iter().find(|user| {
        head.contains(&format!("Basic {}", base64::encode(format!("{user}:lion").as_bytes())))
    })?;
    let now_s = Clock::System.now_ms() / 1000;
    let claims = format!(r#"{{"sub":"{user}","iat":{now_s},"exp":{}}}"#, now_s + 3600);
    let part = |text: &str| base64::encode_url(text.as_bytes());
    let content = format!("{}.{}", part(r#"{"alg":"ES256","kid":"k"}"#), part(&claims));
    let signature = base64::encode_url(&signer.sign(content.as_bytes()).expect("it can be signed"));
    Some(format!(r#"{{"access_token":"{content}.{signature}"}}"#))
}

#[tokio::test(flavor = "multi_thread")]
async fn brokers_replicate_with_tokens() {
    let (certificate, service) = (Certificate::new(), TokenService::start().await);
    let (keys, token) = (format!("{}/keys", service.url), format!("{}/token", service.url));
    let settings = [
        ("sasl.enabled.mechanisms", "OAUTHBEARER"),
        ("sasl.mechanism.inter.broker.protocol", "OAUTHBEARER"),
        ("sasl.mechanism.controller.protocol", "OAUTHBEARER"),
        ("listener.name.inside.oauthbearer.sasl.jaas.config", MODULE),
        ("listener.name.controller.oauthbearer.sasl.jaas.config", MODULE),
        ("sasl.oauthbearer.jwks.endpoint.url", &keys),
        ("sasl.oauthbearer.allow.unverified.audience", "true"),
        ("sasl.oauthbearer.allow.unverified.issuer", "true"),
        ("sasl.oauthbearer.token.endpoint.url", &token),
        ("sasl.oauthbearer.client.credentials.client.id", "node"),
        ("sasl.oauthbearer.client.credentials.client.secret", "lion"),
    ];
    let [first, second] = start_two(&certificate, &settings).await;

    let open = async |address: String, user: &'static str, secret: &'static str| {
        let get = |key: &'static str| match key {
            "sasl.oauthbearer.token.endpoint.url" => Some(token.clone()),
            "sasl.oauthbearer.client.credentials.client.id" => Some(user.to_owned()),
            "sasl.oauthbearer.client.credentials.client.secret" => Some(secret.to_owned()),
            _ => None,
        };
        let jaas = MODULE.parse().expect("well formed");
        let settings = Settings { get: &get, jaas: &jaas, proxy: &ProxySettings::default() };
        let tokens = Tokens::new(&settings, Clock::System, Entropy::from_seed(1), Blocking::Threads);
        let tokens = Arc::new(tokens.expect("the settings are right"));
        let settings = ApiConnectionSettings {
            client_id: "test".to_owned(),
            connection: ConnectionSettings::default(),
            connector: certificate.client(),
            login: Some(SaslLogin::OauthBearer { tokens, extensions: Extensions::default() }),
        };
        ApiConnection::open(&address, &settings).await
    };
    let client = open(first.bootstrap(), "node", "lion").await.expect("it has a token");
    write_to_both(&first, &client).await;
    open(second.bootstrap(), "ann", "lion").await.expect("it has a token");
    let stranger = open(second.bootstrap(), "ann", "tiger").await.map(drop);
    let Err(CallError::NotAuthenticated { reason, .. }) = stranger else { panic!("{stranger:?}") };
    assert!(reason.ends_with("/token: it responds with status 401"), "{reason}");

    second.stop(Duration::ZERO).await.expect("it stops cleanly");
    first.stop(Duration::ZERO).await.expect("it stops cleanly");
}

#[test]
fn a_listener_needs_keys_audience_and_issuer_unless_its_settings_waive_them() {
    let certificate = Certificate::new();
    let missing_key = |more: &[(&str, &str)]| {
        let enabled = [
            ("listeners", "INSIDE://127.0.0.1:0,CONTROLLER://127.0.0.1:0"),
            ("listener.name.inside.sasl.enabled.mechanisms", "PLAIN,OAUTHBEARER"),
            ("listener.name.inside.oauthbearer.sasl.jaas.config", MODULE),
        ];
        let properties = crate::security_test::properties("1", &certificate, &[&enabled, more].concat());
        let (config, _) = config::NodeConfig::from_properties(properties, "localhost").unwrap();
        let error = crate::security::Security::new(&config, &crate::Environment::real().unwrap()).err()?;
        Some(error.to_string().split_once(':').unwrap().0.to_owned())
    };
    let complete = [
        ("sasl.oauthbearer.jwks.endpoint.url", "https://id.invalid/keys"),
        ("sasl.oauthbearer.expected.audience", "kafka"),
        ("sasl.oauthbearer.expected.issuer", "ours"),
    ];
    assert_eq!(missing_key(&complete), None);
    for (left_out, _) in complete {
        let rest = Vec::from_iter(complete.into_iter().filter(|(key, _)| *key != left_out));
        assert_eq!(missing_key(&rest).as_deref(), Some(left_out));
    }
    assert_eq!(missing_key(&[crate::security_test::UNSIGNED_TOKENS]), None);
}
