//! The server's side of TLS: files, and what the log says of clients that fail.

use ::io::Disk;

use rcgen::{ExtendedKeyUsagePurpose, KeyUsagePurpose, date_time_ymd};

use super::files::{chunks, file, mixture};
use super::log::Lines;
use super::*;
use crate::client::{ConnectionSettings, Connector};
use crate::tls::tests::fixture::{
    Authority, ask, client_tls, listen_with, self_signed, server_tls, settings,
};

#[tokio::test]
async fn ranges_of_files_are_encrypted_in_order() {
    let authority = Authority::new("ca");
    let node = authority.issue("kafka1", &["localhost"]);
    let directory = tempfile::tempdir().unwrap();
    let file = file(&Disk::Real, &directory.path().join("log"), 400_000);
    let (parts, expected) = mixture(&file);
    let tls = server_tls(settings(Some(&node), None, &[]));
    // Small buffers: TLS holds bytes back that the socket does not take.
    let running =
        listen_with(Some(tls), chunks(parts), |settings| settings.send_buffer_bytes = Some(8 * 1024)).await;
    let connector = Connector::Tcp.with_tls(client_tls(settings(None, Some(&authority.pem), &[])));
    let connection = connector.connect(&running.address, ConnectionSettings::default()).await.unwrap();
    for round in 0..20 {
        let frame = Bytes::from(request(round, &vec![round as u8; 100_000]).split_off(4));
        let answer = soon("an answer", connection.request(round, &[frame])).await.unwrap();
        assert!(answer[4..] == expected[..], "the content differs");
    }
}

#[tokio::test]
async fn the_log_says_why_a_handshake_failed() {
    let (lines, _guard) = Lines::capture();
    let (ours, theirs) = (Authority::new("our-ca"), Authority::new("their-ca"));
    let node = ours.issue("kafka1", &["localhost"]);
    let tls = server_tls(settings(Some(&node), Some(&ours.pem), &[("ssl.client.auth", "required")]));
    let limits = FirstRequestLimits { timeout: Duration::from_millis(50), ..FirstRequestLimits::default() };
    let running = listen_with(Some(tls.clone()), echo(), |_| {}).await;
    let hasty = listen_with(Some(tls), echo(), |settings| settings.first_request = Some(limits)).await;
    let tell = async |expected: &str| loop {
        let told = lines.take();
        if let Some(line) = told.iter().find(|line| line.contains("connection closed")) {
            assert!(line.contains(expected), "{line}");
            return;
        }
        tokio::task::yield_now().await;
    };
    let send = async |address: &str, bytes: &[u8]| {
        let mut peer = TcpStream::connect(address).await.unwrap();
        peer.write_all(bytes).await.unwrap();
        assert_eq!(soon("the end", rest(&mut peer)).await, b"");
    };
    send(&running.address, &request(1, b"")).await;
    soon(
        "a line",
        tell("the peer speaks Kafka's protocol without TLS; this port speaks TLS: set security.protocol=SSL"),
    )
    .await;
    send(&running.address, b"GET / HTTP/1.1\r\n\r\n").await;
    soon("a line", tell("the peer speaks HTTP; this port speaks TLS")).await;
    // The beginning of a handshake, and nothing more.
    send(&hasty.address, &[22, 3, 1, 1, 0, 1]).await;
    soon("a line", tell("a TLS handshake was not finished within 50 ms")).await;
    let stranger = theirs.issue("mallory", &[]);
    for (own, expected) in [
        (
            Some(&stranger),
            "the certificate of mallory was issued by their-ca, which is not in the trust store",
        ),
        (None, "the client sent no certificate, and ssl.client.auth is required"),
    ] {
        let client = client_tls(settings(own, Some(&ours.pem), &[]));
        assert!(ask(&running.address, &client).await.is_err());
        soon("a line", tell(expected)).await;
    }
}

#[tokio::test]
async fn both_sides_say_what_is_wrong_with_a_certificate() {
    let (lines, _guard) = Lines::capture();
    let (ours, theirs) = (Authority::new("our-ca"), Authority::new("their-ca"));
    let host = ["localhost"];
    let mut orphan = ours.below("middle").issue("orphan", &host);
    let issuer = orphan.certificates.match_indices("-----BEGIN").nth(1).expect("it follows").0;
    orphan.certificates.truncate(issuer);
    let refuses =
        "the peer ended the handshake with the alert certificate_unknown: it does not accept our certificate";
    // What is said of a listener with the certificate, and of a client with it.
    for (bad, of_listener, of_client) in [
        (
            ours.issue_changed("old", &host, |it| it.not_after = date_time_ymd(2026, 5, 1)),
            Some("the certificate of old expired at 2026-05-01T00:00:00Z"),
            Some("the certificate of old expired at 2026-05-01T00:00:00Z"),
        ),
        (
            ours.issue_changed("new", &host, |it| it.not_before = date_time_ymd(2026, 7, 1)),
            Some("the certificate of new is not valid before 2026-07-01T00:00:00Z"),
            Some("the certificate of new is not valid before 2026-07-01T00:00:00Z"),
        ),
        (
            ours.issue("elsewhere", &["kafka1.example.com"]),
            Some("the certificate is for kafka1.example.com, not for localhost"),
            None,
        ),
        (
            theirs.issue("stranger", &host),
            Some("the certificate of stranger was issued by their-ca, which is not in the trust store"),
            Some("the certificate of stranger was issued by their-ca, which is not in the trust store"),
        ),
        (
            self_signed("loner", &host),
            Some("the certificate of loner was issued by loner, which is not in the trust store"),
            Some("the certificate of loner was issued by loner, which is not in the trust store"),
        ),
        (
            orphan,
            Some("the certificate of orphan was issued by middle, which is not in the trust store"),
            Some("the certificate of orphan was issued by middle, which is not in the trust store"),
        ),
        (
            ours.issue_changed("client", &host, |it| {
                it.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
            }),
            Some("the certificate of client is rejected: it is not for server authentication"),
            None,
        ),
        (
            ours.issue_changed("server", &host, |it| {
                it.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
            }),
            None,
            Some("the certificate of server is rejected: it is not for client authentication"),
        ),
        (
            ours.issue_changed("encrypter", &host, |it| {
                it.key_usages = vec![KeyUsagePurpose::KeyEncipherment]
            }),
            Some("the certificate of encrypter is rejected: its key may not sign"),
            Some("the certificate of encrypter is rejected: its key may not sign"),
        ),
    ] {
        let good = ours.issue("good", &host);
        let required = [("ssl.client.auth", "required")];
        for (listener, client, told, logged) in [
            (&bad, &good, of_listener, of_listener.map(|_| refuses)),
            (&good, &bad, of_client.map(|_| refuses), of_client),
        ] {
            let tls = server_tls(settings(Some(listener), Some(&ours.pem), &required));
            let running = listen_with(Some(tls), echo(), |_| {}).await;
            let asked =
                ask(&running.address, &client_tls(settings(Some(client), Some(&ours.pem), &[]))).await;
            assert_eq!(asked.is_err(), told.is_some(), "{asked:?}");
            let (Some(told), Some(logged)) = (told, logged) else { continue };
            let asked = asked.expect_err("it was refused").to_string();
            assert!(asked.contains(told), "{asked}");
            let line = async {
                while !lines.take().iter().any(|line| line.contains(logged)) {
                    tokio::task::yield_now().await;
                }
            };
            soon(logged, line).await;
        }
    }
}
