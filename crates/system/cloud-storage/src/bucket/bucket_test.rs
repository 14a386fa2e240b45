//! Answers that a real server seldom gives, from one on loopback. The suite `object-stores` has a real one.

use std::sync::Arc;

use config::Properties;
use io::{Blocking, Disk};
use remote_storage::StoreSettings;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;
use types::Mutex;

use super::*;
use crate::open_store;

const OBJECT: &str = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\nETag: x\r\nLast-Modified: Fri, 25 Dec 2026 00:00:00 GMT\r\n\r\nok";
const KEYS: [(&str, &str); 2] = [("AWS_ACCESS_KEY_ID", "ann"), ("AWS_SECRET_ACCESS_KEY", "tiger")];

/// The number of its connection, and its head.
type Requests = Arc<Mutex<Vec<(usize, String)>>>;

/// Answers requests without a body in turn, and closes the connection after an answer that ends with `…`. Returns its URL.
async fn serve(answers: Vec<String>) -> (String, Requests) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port is free");
    let (url, requests) =
        (format!("http://{}", listener.local_addr().expect("it is bound")), Requests::default());
    let (seen, mut answers) = (requests.clone(), answers.into_iter());
    tokio::spawn(async move {
        for connection in 0.. {
            let mut stream = BufReader::new(listener.accept().await.expect("somebody connects").0);
            let mut head = String::new();
            while stream.read_line(&mut head).await.is_ok_and(|length| length > 0) {
                if head.ends_with("\r\n\r\n") {
                    seen.lock().push((connection, std::mem::take(&mut head)));
                    let answer = answers.next().expect("no more requests than answers");
                    stream.write_all(answer.trim_end_matches('…').as_bytes()).await.expect("sent");
                    if answer.ends_with('…') {
                        break;
                    }
                }
            }
        }
    });
    (url, requests)
}

fn answer(status: u16, body: &str) -> String {
    format!("HTTP/1.1 {status} X\r\nLocation: /elsewhere\r\nContent-Length: {}\r\n\r\n{body}", body.len())
}

fn bucket(url: &str, variables: &[(&str, &str)]) -> Arc<dyn ObjectStore> {
    let settings = format!(
        "remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager
         rsm.config.storage.backend.class=io.aiven.kafka.tieredstorage.storage.s3.S3Storage
         rsm.config.storage.s3.bucket.name=logs
         rsm.config.storage.s3.region=here
         rsm.config.storage.s3.endpoint.url={url}"
    );
    let environment = |name: &str| variables.iter().find(|it| it.0 == name).map(|it| it.1.to_owned());
    let settings = StoreSettings::read(&Properties::parse(settings.as_bytes()).expect("lines"), &environment);
    open_store(&settings.expect("valid"), &Disk::Real, Blocking::Inline, &Clock::System).expect("opened")
}

async fn get(store: &dyn ObjectStore) -> Result<Bytes, StoreError> {
    store.get(&Key::new("t/a b").expect("a key"), None).await
}

#[tokio::test]
async fn each_refusal_has_its_cause_and_is_not_repeated() {
    let with_code = |status, code| {
        answer(
            status,
            &format!("<Error><Code>{code}</Code><Message>a\x1b[0m</Message><Key>secret</Key></Error>"),
        )
    };
    for (answer, cause) in [
        (with_code(404, "NoSuchKey"), Cause::NotFound),
        (with_code(404, "NoSuchBucket"), Cause::NoBucket),
        (answer(404, "<html>"), Cause::Other),
        (with_code(403, "RequestTimeTooSkewed"), Cause::Clock),
        (with_code(400, "ExpiredToken"), Cause::Credentials),
        (with_code(403, "Unheard"), Cause::Denied),
        (with_code(503, "SlowDown"), Cause::SlowDown),
        (answer(502, ""), Cause::Away),
        (answer(301, ""), Cause::WrongRegion),
        (answer(307, ""), Cause::Other),
        (OBJECT.replace("ok", "o…"), Cause::Away),
        ("SSH-2.0\r\n…".to_owned(), Cause::Away),
    ] {
        let (url, requests) = serve(vec![answer.clone()]).await;
        let error = get(&*bucket(&url, &KEYS)).await.expect_err("refused");
        assert_eq!((error.cause, requests.lock().len()), (cause, 1), "{answer}: {error}");
        assert!(!error.detail.contains(['\x1b']) && !error.detail.contains("secret"), "{error}");
    }
}

#[tokio::test]
async fn a_connection_is_used_again_and_replaced_if_the_server_has_closed_it() {
    let (url, requests) = serve([OBJECT, OBJECT, "…", OBJECT].map(str::to_owned).into()).await;
    let store = bucket(&url, &KEYS);
    for _ in 0..3 {
        assert_eq!(get(&*store).await, Ok("ok".into()));
    }
    let requests = requests.lock();
    assert_eq!(requests.iter().map(|it| it.0).collect::<Vec<_>>(), [0, 0, 0, 1]);
    assert!(requests[0].1.starts_with("GET /logs/t/a%20b HTTP/1.1\r\n"), "{requests:?}");
}

#[tokio::test]
async fn a_range_arrives_in_pieces_and_is_complete_or_fails() {
    let bytes = 3 * PIECE_BYTES;
    let range = |announced: usize, sent: usize| {
        let head = format!("206 X\r\nContent-Range: bytes 1-{bytes}/9999999\r\nContent-Length: {announced}");
        OBJECT.replace("200 OK\r\nContent-Length: 2", &head).replace("ok", &"x".repeat(sent))
    };
    let answers = [range(bytes, bytes), range(5, 5), range(bytes + 1, bytes + 1), range(bytes, 5) + "…"];
    let (url, requests) = serve(answers.into()).await;
    let store = bucket(&url, &KEYS);
    let lengths = async || {
        let pieces = store.get_pieces(Key::new("t").expect("a key"), 1..1 + bytes as u64);
        pieces.map_ok(|piece| piece.len()).map_err(|error| error.cause).try_collect::<Vec<_>>().await
    };
    let whole = lengths().await.expect("read");
    assert!(whole.len() > 1 && whole.iter().sum::<usize>() == bytes, "{whole:?}");
    for cause in [Cause::Other, Cause::Other, Cause::Away] {
        assert_eq!(lengths().await, Err(cause));
    }
    assert_eq!(requests.lock()[1].0, 0, "the connection is used again");
}

#[tokio::test]
async fn the_role_of_a_machine_is_asked_for_once() {
    let issued =
        r#"{"AccessKeyId":"of-role","SecretAccessKey":"s","Token":"t","Expiration":"2999-01-01T00:00:00Z"}"#;
    let (issuer, _) =
        serve(vec![answer(403, ""), answer(200, "session"), answer(200, "role"), answer(200, issued)]).await;
    let (url, requests) = serve(vec![OBJECT.to_owned(); 2]).await;
    let store = bucket(&url, &[("AWS_EC2_METADATA_SERVICE_ENDPOINT", &issuer)]);
    assert_eq!(get(&*store).await.map_err(|it| it.cause), Err(Cause::Credentials));
    for _ in 0..2 {
        assert_eq!(get(&*store).await, Ok("ok".into()));
    }
    assert!(requests.lock().iter().all(|it| it.1.contains("Credential=of-role/")));
}

#[tokio::test]
async fn credentials_that_cannot_be_a_header_fail_their_request_only() {
    let issued =
        r#"{"AccessKeyId":"a\nb","SecretAccessKey":"s","Token":"t\n","Expiration":"2999-01-01T00:00:00Z"}"#;
    let (issuer, _) = serve(vec![answer(200, "session"), answer(200, "role"), answer(200, issued)]).await;
    let store = bucket(&serve(Vec::new()).await.0, &[("AWS_EC2_METADATA_SERVICE_ENDPOINT", &issuer)]);
    assert_eq!(get(&*store).await.map_err(|it| it.cause), Err(Cause::Credentials));
}

#[tokio::test]
async fn the_uploads_of_an_object_are_listed_and_aborted() {
    let listing = "<R><UploadIdMarker/><Upload><UploadId>one</UploadId></Upload><Upload><UploadId>two</UploadId></Upload></R>";
    let (url, requests) = serve(vec![answer(200, listing), answer(204, ""), answer(204, "")]).await;
    bucket(&url, &KEYS).abort_uploads(&Key::new("t/a b").expect("a key")).await.expect("aborted");
    let requests = requests.lock();
    assert_eq!(
        requests.iter().filter_map(|(_, head)| head.split(" HTTP").next()).collect::<Vec<_>>(),
        [
            "GET /logs/?prefix=t%2Fa%20b&uploads=",
            "DELETE /logs/t/a%20b?uploadId=one",
            "DELETE /logs/t/a%20b?uploadId=two"
        ]
    );
}
