//! What settings are refused, and what the refusal says.

use security::Secret;

use super::fixture::*;
use crate::tls::{ClientAuth, EndpointIdentification, TlsVersion};

#[test]
fn settings_are_read_as_kafka_has_them() {
    let read = settings(None, None, &[]);
    assert_eq!(read.client_auth, ClientAuth::None);
    assert_eq!(read.protocols, [TlsVersion::V1_2, TlsVersion::V1_3]);
    assert_eq!(read.endpoint_identification, EndpointIdentification::Https);
    let more = [
        ("ssl.client.auth", "requested"),
        ("ssl.enabled.protocols", "TLSv1.2"),
        ("ssl.cipher.suites", "TLS_AES_256_GCM_SHA384, TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"),
        ("ssl.endpoint.identification.algorithm", ""),
        ("ssl.secure.random.implementation", "SHA1PRNG"),
    ];
    let read = settings(None, None, &more);
    assert_eq!(read.client_auth, ClientAuth::Requested);
    assert_eq!(read.protocols, [TlsVersion::V1_2]);
    assert_eq!(read.cipher_suites.len(), 2);
    assert_eq!(read.endpoint_identification, EndpointIdentification::Disabled);
}

#[test]
fn what_is_not_supported_is_left_out_beside_what_is() {
    let more = [
        ("ssl.enabled.protocols", "TLSv1.3,TLSv1.2,TLSv1.1"),
        ("ssl.cipher.suites", "TLS_DHE_RSA_WITH_AES_256_GCM_SHA384, TLS_AES_256_GCM_SHA384"),
        ("ssl.protocol", "SSL"),
        ("ssl.provider", "SunJSSE"),
        ("ssl.engine.factory.class", "org.apache.kafka.common.security.ssl.DefaultSslEngineFactory"),
    ];
    let read = settings(None, None, &more);
    assert_eq!(read.protocols, [TlsVersion::V1_3, TlsVersion::V1_2]);
    assert_eq!(read.client_version_max, TlsVersion::V1_3);
    assert_eq!(read.cipher_suites, ["TLS_AES_256_GCM_SHA384"]);
    let left_out: Vec<&str> = read.left_out.iter().map(|(_, value)| value.as_str()).collect();
    assert_eq!(left_out, ["TLSv1.1", "TLS_DHE_RSA_WITH_AES_256_GCM_SHA384"]);
    let read = settings(None, None, &[("ssl.protocol", "TLSv1.1")]);
    assert_eq!(read.client_version_max, TlsVersion::V1_3);
    assert_eq!(read.left_out, [("ssl.protocol", "TLSv1.1".to_owned())]);
}

#[test]
fn what_is_not_supported_is_refused_with_the_key_and_a_way_out() {
    let cases = [
        (
            &[("ssl.enabled.protocols", "TLSv1.1")][..],
            "ssl.enabled.protocols=TLSv1.1: nothing of this is supported: choose from TLSv1.2, TLSv1.3",
        ),
        (
            &[("ssl.cipher.suites", "TLS_RSA_WITH_AES_128_CBC_SHA")],
            "ssl.cipher.suites=TLS_RSA_WITH_AES_128_CBC_SHA: nothing of this is supported: choose from TLS_",
        ),
        (
            &[("ssl.client.auth", "want")],
            "ssl.client.auth=want: the value is unknown: choose none, requested or required",
        ),
        (
            &[("ssl.endpoint.identification.algorithm", "ldaps")],
            "ssl.endpoint.identification.algorithm=ldaps: the algorithm is unknown",
        ),
        (
            &[("ssl.engine.factory.class", "com.example.Factory")],
            "ssl.engine.factory.class=com.example.Factory: Java classes are not loaded: remove the key",
        ),
        (
            &[("ssl.keystore.type", "BCFKS"), ("ssl.keystore.location", "x")],
            "ssl.keystore.type=BCFKS: this type of store is not read: convert it",
        ),
        (&[("ssl.keystore.location", "x")], "ssl.keystore.password: it is not set"),
        (&[("ssl.keystore.password", "x")], "ssl.keystore.location: there is a password, but no store"),
        (&[("ssl.keystore.key", "x")], "ssl.keystore.certificate.chain: it is not set"),
        (
            &[("ssl.truststore.certificates", "x")],
            "ssl.truststore.type=JKS: ssl.truststore.certificates is PEM: set ssl.truststore.type=PEM",
        ),
        (
            &[
                ("ssl.truststore.type", "PEM"),
                ("ssl.truststore.location", "x"),
                ("ssl.truststore.password", "secret"),
            ],
            "ssl.truststore.password=[hidden]: a PEM store has no password: remove it",
        ),
    ];
    for (more, expected) in cases {
        let error = read_settings(None, None, more).expect_err(expected).to_string();
        assert!(error.starts_with(expected), "{error}");
    }
}

#[test]
fn a_listener_needs_a_certificate_and_secrets_are_not_shown() {
    let clock = ::io::Clock::simulated(NOW_MS);
    let error = crate::tls::ServerTls::new(settings(None, None, &[]), clock).unwrap_err();
    assert!(
        error.to_string().starts_with("ssl.keystore.location: a listener with TLS needs a certificate"),
        "{error}"
    );
    let node = Authority::new("ca").issue("kafka1", &["localhost"]);
    let shown = format!("{:?}", server_tls(settings(Some(&node), None, &[])));
    assert!(shown.contains("[hidden]") && !shown.contains("BEGIN"), "{shown}");
    assert_eq!(format!("{:?}", Secret::from("x")), "[hidden]");
}
