//! Requests of `web::client`: through TLS, and exactly once.

use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use bytes::Bytes;
use net::tls::{ClientTls, TlsSettings};
use web::client::{Client, Full, HttpAddress, Pool, Reach, Request, RequestError};

use super::fixture::{Server, Wire};
use crate::{Settings, read_tls};

fn pool(address: SocketAddr, tls: Option<ClientTls>) -> Pool<Full<Bytes>> {
    let time = Duration::from_secs(600);
    let client =
        Client { tls, proxy: None, reach: Reach::Services, connect_timeout: time, answer_timeout: time };
    Pool::new(client, HttpAddress::parse(&format!("http://{address}")).unwrap(), 1024)
}

async fn get(pool: &Pool<Full<Bytes>>, path: &str) -> Result<Bytes, RequestError> {
    pool.send(Request::get(path).body(Full::default()).unwrap()).await?.into_body().whole().await
}

fn values(pairs: &[(&str, &str)]) -> impl Fn(&str) -> Option<String> {
    |key| pairs.iter().find(|(name, _)| *name == key).map(|(_, value)| (*value).to_owned())
}

/// Writes a new key with its certificate, and returns the certificate.
fn certify(path: &Path, names: &[&str]) -> String {
    let names: Vec<_> = names.iter().map(ToString::to_string).collect();
    let made = rcgen::generate_simple_self_signed(names).unwrap();
    std::fs::write(path, made.signing_key.serialize_pem() + &made.cert.pem()).unwrap();
    made.cert.pem()
}

fn trusting(server: &Server, certificate: &str) -> Pool<Full<Bytes>> {
    let trust = [("ssl.truststore.type", "PEM"), ("ssl.truststore.certificates", certificate)];
    let settings = TlsSettings::read(values(&trust)).unwrap();
    pool(server.address, Some(ClientTls::new(settings, io::Clock::System).unwrap()))
}

#[tokio::test]
async fn a_changed_certificate_is_used_without_a_restart() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("key.pem");
    let first = certify(&path, &["127.0.0.1"]);
    let start = |client_auth| {
        let keys = [
            ("ssl.keystore.type", "PEM"),
            ("ssl.keystore.location", path.to_str().unwrap()),
            ("ssl.truststore.type", "PEM"),
            ("ssl.truststore.certificates", &first),
            client_auth,
        ];
        Server::start(Settings { tls: Some(read_tls(&values(&keys)).unwrap()), ..Settings::default() })
    };
    for required in [("ssl.client.auth", "true"), ("ssl.client.authentication", "REQUIRED")] {
        assert!(get(&trusting(&start(required), &first), "/greet/a").await.is_err());
    }
    let server = start(("ssl.client.auth", "false"));
    let old = trusting(&server, &first);
    assert_eq!(get(&old, "/stream/complete").await.unwrap(), "part");
    assert!(get(&old, "/stream/broken").await.is_err());

    let new = trusting(&server, &certify(&path, &["127.0.0.1", "localhost"]));
    while let Err(error) = get(&new, "/greet/a").await {
        assert!(error.is_unsent(), "{error}");
        tokio::time::pause();
        tokio::time::advance(Duration::from_secs(10)).await;
        tokio::time::resume();
    }
}

#[tokio::test]
async fn a_request_that_is_sent_once_avoids_idle_connections_and_is_not_repeated() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let pool = pool(listener.local_addr().unwrap(), None);
    let serve = async |start: &str, response: &str| {
        let mut wire = Wire(listener.accept().await.unwrap().0);
        assert!(wire.until("\r\n\r\n").await.starts_with(start));
        wire.send(response).await;
        wire
    };
    let (first, _idle) = tokio::join!(get(&pool, "/"), serve("GET", "HTTP/1.1 204 No Content\r\n\r\n"));
    assert!(first.is_ok());
    let request = Request::delete("/a").header("x-forward", "true").body(Full::default()).unwrap();
    let unanswered = async { drop(serve("DELETE /a HTTP/1.1\r\nx-forward: true", "").await) };
    let (second, ()) = tokio::join!(pool.send_once(request), unanswered);
    assert!(matches!(second, Err(RequestError::Malformed(_))));
}
