//! Who can connect to whom, and what both ends say if not.

use rcgen::{ExtendedKeyUsagePurpose, IsCa, PublicKeyData, SignatureAlgorithm, date_time_ymd};
use rustls::client::danger::ServerCertVerifier;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use security::Principal;

use super::fixture::*;
use crate::client::{ApiConnection, ApiConnectionSettings, ConnectionSettings, Connector};
use crate::tls::trust::{ServerVerifier, Trust};
use crate::tls::{EndpointIdentification, TlsHandshakeError, provider};

#[tokio::test]
async fn a_client_with_a_certificate_has_its_principal() {
    let authority = Authority::new("ca");
    let node = authority.issue("kafka1", &["localhost"]);
    let alice = authority.issue("alice", &[]);
    for (version, name) in [("TLSv1.2", "TLSv1.2"), ("TLSv1.3", "TLSv1.3"), ("TLSv1.2,TLSv1.3", "TLSv1.3")] {
        let more = [("ssl.client.auth", "required"), ("ssl.enabled.protocols", version)];
        let tls = server_tls(settings(Some(&node), Some(&authority.pem), &more));
        let tls = tls.with_principals(std::sync::Arc::new(|subject: &[u8]| {
            let name = crate::tls::certificate::common_name(subject);
            name.map(Principal::user).map(security::Identity::from).ok_or_else(|| "no name".to_owned())
        }));
        let running = listen(Some(tls)).await;
        let client = client_tls(settings(Some(&alice), Some(&authority.pem), &[]));
        assert_eq!(ask(&running.address, &client).await.unwrap(), format!("User:alice {name}"));
        assert_eq!(ask(&running.address, &client).await.unwrap(), format!("User:alice {name}"), "resumed");
    }
}

#[tokio::test]
async fn a_server_that_cannot_be_trusted_is_named_with_the_reason() {
    let (ours, theirs) = (Authority::new("our-ca"), Authority::new("their-ca"));
    let mut long = Authority::new("root");
    let root = long.pem.clone();
    for number in 0..12 {
        long = long.below(&format!("below{number}"));
    }
    let host = ["localhost"];
    let cases = [
        (
            ours.issue_changed("old", &host, |it| it.not_after = date_time_ymd(2026, 5, 1)),
            "the certificate of old expired at 2026-05-01T00:00:00Z",
        ),
        (
            ours.issue_changed("new", &host, |it| it.not_before = date_time_ymd(2026, 7, 1)),
            "the certificate of new is not valid before 2026-07-01T00:00:00Z",
        ),
        (
            ours.issue("kafka1", &["kafka1.example.com", "10.0.0.1"]),
            "the certificate is for kafka1.example.com, 10.0.0.1, not for localhost",
        ),
        (
            theirs.issue("stranger", &host),
            "the certificate of stranger was issued by their-ca, which is not in the trust store",
        ),
        (long.issue("deep", &host), "the certificate of deep is rejected"),
        (
            ours.issue_changed("client", &host, |it| {
                it.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
            }),
            "the certificate of client is rejected",
        ),
    ];
    let trusted = format!("{}{root}", ours.pem);
    let client = client_tls(settings(None, Some(&trusted), &[]));
    for (node, expected) in cases {
        let running = listen(Some(server_tls(settings(Some(&node), None, &[])))).await;
        let error = ask(&running.address, &client).await.unwrap_err();
        assert!(error.to_string().contains(expected), "{error}");
        assert!(error.tls().is_some(), "{error:?}");
    }
    // Without the check of names, any trusted certificate will do.
    let careless = [("ssl.endpoint.identification.algorithm", "")];
    let client = client_tls(settings(None, Some(&trusted), &careless));
    let node = ours.issue("kafka1", &["kafka1.example.com"]);
    let running = listen(Some(server_tls(settings(Some(&node), None, &[])))).await;
    assert_eq!(ask(&running.address, &client).await.unwrap(), "User:ANONYMOUS TLSv1.3");
}

/// A public key of RSA with 1,024 bits. Nobody has its private key.
struct WeakKey(Vec<u8>);

impl PublicKeyData for WeakKey {
    fn der_bytes(&self) -> &[u8] {
        &self.0
    }

    fn algorithm(&self) -> &'static SignatureAlgorithm {
        &rcgen::PKCS_RSA_SHA256
    }
}

#[test]
fn a_weak_key_is_named_as_that() {
    let modulus = [&[0x02, 0x81, 0x81, 0, 0x80][..], &[1; 127]].concat();
    let key = WeakKey([&[0x30, 0x81, 0x89][..], &modulus, &[0x02, 3, 1, 0, 1]].concat());
    let authority = Authority::new("ca");
    let trusted = CertificateDer::from_pem_slice(authority.pem.as_bytes()).expect("PEM");
    let trust = Trust::new(vec![trusted], provider());
    let verifier = ServerVerifier { trust, endpoint_identification: EndpointIdentification::Https };
    let now = UnixTime::since_unix_epoch(std::time::Duration::from_millis(NOW_MS as u64));
    let name = ServerName::try_from("localhost").expect("a name");
    let certificate = authority.certify("feeble", &["localhost"], &key);
    let error = verifier.verify_server_cert(&certificate, &[], &name, &[], now).expect_err("it is refused");
    assert!(
        format!("{error:?}").contains("its RSA key has 1024 bits, and at least 2048 are needed"),
        "{error:?}"
    );
}

#[tokio::test]
async fn a_client_without_a_trusted_certificate_is_refused_where_one_is_required() {
    let (ours, theirs) = (Authority::new("our-ca"), Authority::new("their-ca"));
    let node = ours.issue("kafka1", &["localhost"]);
    for (client_auth, is_served) in [("required", false), ("requested", true), ("none", true)] {
        for version in ["TLSv1.2", "TLSv1.3"] {
            let more = [("ssl.client.auth", client_auth), ("ssl.enabled.protocols", version)];
            let running = listen(Some(server_tls(settings(Some(&node), Some(&ours.pem), &more)))).await;
            let client = client_tls(settings(None, Some(&ours.pem), &[]));
            let asked = ask(&running.address, &client).await;
            assert_eq!(asked.is_ok(), is_served, "{client_auth} {version}: {asked:?}");
            if let Err(error) = asked {
                assert!(error.to_string().contains("set ssl.keystore.* at this end"), "{version}: {error}");
            }
        }
    }
    let stranger = theirs.issue("mallory", &[]);
    let running =
        listen(Some(server_tls(settings(Some(&node), Some(&ours.pem), &[("ssl.client.auth", "required")]))))
            .await;
    let client = client_tls(settings(Some(&stranger), Some(&ours.pem), &[]));
    let error = ask(&running.address, &client).await.unwrap_err();
    assert!(error.to_string().contains("it does not accept our certificate"), "{error}");
}

#[tokio::test]
async fn a_certificate_in_the_trust_store_is_trusted_itself_but_issues_nothing() {
    let node = self_signed("kafka1", &["localhost"]);
    let running = listen(Some(server_tls(settings(Some(&node), None, &[])))).await;
    let client = client_tls(settings(None, Some(&node.certificates), &[]));
    assert!(ask(&running.address, &client).await.is_ok());

    let authority = Authority::new("ca");
    let leaf = authority.issue_changed("leaf", &["localhost"], |it| it.is_ca = IsCa::ExplicitNoCa);
    let forged = leaf.forge("forged", &["localhost"]);
    let running = listen(Some(server_tls(settings(Some(&forged), None, &[])))).await;
    let client = client_tls(settings(None, Some(&leaf.certificates), &[]));
    let error = ask(&running.address, &client).await.unwrap_err();
    assert!(matches!(error.tls(), Some(TlsHandshakeError::UnknownIssuer { .. })), "{error}");
}

#[tokio::test]
async fn plain_text_at_a_port_with_tls_is_told_as_that_and_the_other_way_round() {
    let authority = Authority::new("ca");
    let node = authority.issue("kafka1", &["localhost"]);
    let running = listen(Some(server_tls(settings(Some(&node), None, &[])))).await;
    let plain = ApiConnectionSettings {
        login: None,
        client_id: "test".to_owned(),
        connection: ConnectionSettings::default(),
        connector: Connector::Tcp,
    };
    let error = ApiConnection::open(&running.address, &plain).await.map(drop).unwrap_err().to_string();
    assert!(error.contains("does its listener have TLS"), "{error}");

    let running = listen(None).await;
    let client = client_tls(settings(None, Some(&authority.pem), &[]));
    let error = ask(&running.address, &client).await.unwrap_err();
    assert!(error.to_string().contains("perhaps that port has no TLS"), "{error}");
}
