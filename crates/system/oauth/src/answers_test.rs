//! Services that answer as they should, and others.

use io::{Blocking, Clock, Entropy};
use net::client::TokenSource;
use security::sasl::{TokenError, TokenRules, TokenValidator};

use crate::test_service::{Act, Service, answer, token};
use crate::{ProxySettings, Settings, SigningKeys, Tokens};

const MODULE: &str = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required";
/// The key of RFC 8037.
const KEYS: &str = r#"{"keys":[{"kty":"OKP","crv":"Ed25519","kid":"old","x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"}]}"#;

/// Settings of a login or a listener with this URL; nobody waits long.
fn with_settings<T>(url: &str, act: impl FnOnce(&Settings<'_>) -> T) -> T {
    let get = |key: &'static str| match key {
        "sasl.oauthbearer.token.endpoint.url" | "sasl.oauthbearer.jwks.endpoint.url" => Some(url.to_owned()),
        "sasl.login.retry.backoff.max.ms" | "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms" => {
            Some("0".to_owned())
        }
        _ => None,
    };
    let jaas = format!("{MODULE} clientId=me clientSecret=tiger;").parse().expect("well formed");
    act(&Settings { get: &get, jaas: &jaas, proxy: &ProxySettings::default() })
}

fn tokens(url: &str, clock: &Clock) -> Tokens {
    let tokens = with_settings(url, |settings| {
        Tokens::new(settings, clock.clone(), Entropy::from_seed(1), Blocking::Threads)
    });
    tokens.expect("the settings are right")
}

#[tokio::test]
async fn a_token_is_kept_until_it_is_due() {
    let clock = Clock::simulated(0);
    let body = |exp| format!(r#"{{"access_token":"{}"}}"#, token(&format!(r#"{{"exp":{exp}}}"#)));
    let service = Service::start(vec![answer("200 OK", &body(1000)), answer("200 OK", &body(9000))]).await;
    let tokens = tokens(&format!("{}/token", service.url), &clock);
    let first = tokens.token().await.expect("a token");
    assert_eq!(first.reveal(), token(r#"{"exp":1000}"#));
    clock.set_ms(600_000);
    assert!(tokens.token().await.expect("a token") == first);
    assert_eq!(service.requests().len(), 1);
    let request = &service.requests()[0];
    assert!(request.starts_with("POST /token HTTP/1.1\r\n"), "{request}");
    assert!(request.ends_with("\r\n\r\ngrant_type=client_credentials"), "{request}");
    // Nobody waits for the next one as long as the first is good.
    clock.set_ms(900_000);
    while tokens.token().await.expect("a token") == first {
        tokio::task::yield_now().await;
    }
    assert_eq!(service.requests().len(), 2);
}

/// CVE-2025-27817: an address in the settings of a client must not reach anything else.
#[tokio::test]
async fn cve_2025_27817_a_redirect_is_not_followed() {
    let other = Service::start(vec![answer("200 OK", "{}")]).await;
    let sent_away =
        format!("HTTP/1.1 307 Temporary Redirect\r\nlocation: {}/\r\ncontent-length: 0\r\n\r\n", other.url);
    let service = Service::start(vec![Act::Send(sent_away.into_bytes())]).await;
    let told = tokens(&service.url, &Clock::System).token().await.expect_err("no token");
    assert!(told.contains("it redirects to another address (status 307)"), "{told}");
    assert!(other.requests().is_empty());
}

#[tokio::test]
async fn hostile_answers_end_with_a_reason() {
    const HEAD: &str = "HTTP/1.1 200 OK\r\n\r\n";
    const CHUNKED: &str = "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n";
    for (act, expected) in [
        (Act::Flood(HEAD, &[b'x'; 4096]), "its response has more than 1048576 bytes"),
        (Act::Flood(CHUNKED, b"5\r\nabcde\r\n"), "its response has more than 1048576 bytes"),
        (Act::Flood("HTTP/1.1 200 OK\r\n", b"x: y\r\n"), "its response is not HTTP: "),
        (Act::Send(b"SSH-2.0-OpenSSH_9.2\r\n".to_vec()), "its response is not HTTP: "),
        (Act::Send(b"HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\n{}".to_vec()), "its response is not HTTP: "),
        (Act::Send(Vec::new()), "its response is not HTTP: "),
        (answer("200 OK", "<html>tiger</html>"), "its response is not JSON"),
        (answer("200 OK", r#"{"token":"tiger"}"#), "its response has no access_token"),
        (
            answer("200 OK", r#"{"access_token":"tiger"}"#),
            "its token cannot be used: not a token: expected three parts",
        ),
        (answer("204 No Content", ""), "it responds with status 204"),
        (
            answer(
                "401 Unauthorized",
                r#"{"error":"invalid_client","error_description":"who?","x":"tiger"}"#,
            ),
            "it responds with status 401 (invalid_client: who?)",
        ),
        (answer("503 Service Unavailable", "tiger"), "it responds with status 503"),
    ] {
        let service = Service::start(vec![act.clone()]).await;
        let told = tokens(&service.url, &Clock::System).token().await.expect_err("no token");
        assert!(told.contains(expected), "{act:?}: {told}");
        assert!(!told.contains("tiger"), "{told}");
        assert_eq!(service.requests().len(), 1);
    }
}

#[tokio::test]
async fn single_bytes_do_not_prolong_an_answer() {
    let service = Service::start(vec![Act::Drip("HTTP/1.1 200 OK\r\n\r\n")]).await;
    let get = |key: &'static str| match key {
        "sasl.oauthbearer.token.endpoint.url" => Some(service.url.clone()),
        "sasl.login.read.timeout.ms" => Some("100".to_owned()),
        "sasl.login.retry.backoff.max.ms" => Some("0".to_owned()),
        _ => None,
    };
    let jaas = format!("{MODULE} clientId=me clientSecret=tiger;").parse().expect("well formed");
    let settings = Settings { get: &get, jaas: &jaas, proxy: &ProxySettings::default() };
    let tokens = Tokens::new(&settings, Clock::System, Entropy::from_seed(1), Blocking::Threads);
    let told = tokens.expect("the settings are right").token().await.expect_err("no token");
    assert!(told.contains("there is no complete response within 100 ms"), "{told}");
}

#[tokio::test]
async fn a_proxy_is_asked_for_the_way_and_sees_no_secret() {
    let proxy = Service::start(vec![answer("407 Proxy Authentication Required", "")]).await;
    let get = |key: &'static str| match key {
        "sasl.oauthbearer.token.endpoint.url" => Some("https://localhost/token".to_owned()),
        "sasl.login.retry.backoff.max.ms" => Some("0".to_owned()),
        _ => None,
    };
    let key = rcgen::KeyPair::generate().expect("a key can be made");
    let certificate = rcgen::CertificateParams::default().self_signed(&key).expect("it can be signed");
    let pem = certificate.pem().replace('\r', "").replace('\n', "\\n");
    let trust = format!("ssl.truststore.type=PEM ssl.truststore.certificates=\"{pem}\"");
    let jaas = format!("{MODULE} clientId=me clientSecret=tiger {trust};").parse().expect("well formed");
    let variables = |name: &str| (name == "https_proxy").then(|| proxy.url.clone());
    let settings = Settings { get: &get, jaas: &jaas, proxy: &ProxySettings::read(variables) };
    let tokens = Tokens::new(&settings, Clock::System, Entropy::from_seed(1), Blocking::Threads);
    let told = tokens.expect("the settings are right").token().await.expect_err("no token");
    assert!(told.contains("answers \"HTTP/1.1 407 Proxy Authentication Required\""), "{told}");
    let expected = "CONNECT localhost:443 HTTP/1.1\r\nHost: localhost:443\r\n\r\n";
    assert!(proxy.requests().iter().all(|request| request == expected), "{:?}", proxy.requests());
}

#[tokio::test]
async fn an_unknown_key_has_the_keys_fetched_again() {
    let clock = Clock::simulated(0);
    let acts =
        vec![answer("500 Oops", ""), answer("200 OK", KEYS), answer("200 OK", &KEYS.replace("old", "new"))];
    let service = Service::start(acts).await;
    let keys = with_settings(&format!("{}/keys?v=1", service.url), |settings| {
        SigningKeys::new(settings, TokenRules::default(), clock.clone(), Blocking::Threads)
    });
    let keys = keys.expect("the settings are right");
    let verdict = || keys.validate(&token("{}"), 0).expect_err("nobody has signed it");
    let unknown = TokenError::UnknownKey(Some("new".to_owned()));
    keys.renew().await;
    assert_eq!(verdict(), unknown, "there are no keys");
    clock.set_ms(1000);
    keys.renew().await;
    assert_eq!(verdict(), unknown);
    keys.renew().await;
    assert_eq!(service.requests().len(), 2, "it was asked a moment ago");
    clock.set_ms(11_000);
    assert_eq!(verdict(), unknown);
    keys.renew().await;
    assert_eq!(verdict(), TokenError::Signature);
    assert_eq!(service.requests().len(), 3);
    assert!(service.requests()[2].starts_with("GET /keys?v=1 HTTP/1.1\r\n"));
    clock.set_ms(11_000 + 3_600_000);
    while service.requests().len() < 4 {
        keys.renew().await;
        tokio::task::yield_now().await;
    }
}

#[tokio::test]
async fn renewed_keys_in_a_file_are_used_at_once_and_damaged_ones_never() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = directory.path().join("jwks.json");
    let url = format!("file://{}", path.display());
    let open = || {
        with_settings(&url, |settings| {
            SigningKeys::new(settings, TokenRules::default(), Clock::System, Blocking::Threads)
        })
    };
    assert!(open().is_err(), "there is no file");
    std::fs::write(&path, KEYS).expect("written");
    let keys = open().expect("it has a key");
    let verdict = async || {
        keys.renew().await;
        keys.validate(&token("{}"), 0).expect_err("nobody has signed it")
    };
    let unknown = TokenError::UnknownKey(Some("new".to_owned()));
    assert_eq!(verdict().await, unknown);
    std::fs::write(&path, KEYS.replace("old", "new") + "\n").expect("written");
    assert_eq!(verdict().await, TokenError::Signature);
    std::fs::write(&path, "{}").expect("written");
    assert_eq!(verdict().await, TokenError::Signature);
}
