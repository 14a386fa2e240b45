//! Answers that a real server seldom gives, from one on loopback. The suite `object-stores` has a real one.

use std::sync::Arc;
use std::time::Duration;

use config::Properties;
use io::{Blocking, Disk};
use remote_storage::StoreSettings;
use remote_storage::settings::Place;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;
use types::Mutex;

use super::failures::{FAILURES_IN_A_ROW_MAX, RETRIES_MAX};
use super::*;
use crate::open_store;

pub(super) const OBJECT: &str = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\nETag: x\r\nLast-Modified: Fri, 25 Dec 2026 00:00:00 GMT\r\n\r\nok";
pub(super) const KEYS: [(&str, &str); 2] = [("AWS_ACCESS_KEY_ID", "ann"), ("AWS_SECRET_ACCESS_KEY", "tiger")];

/// The number of its connection, and its head.
pub(super) type Requests = Arc<Mutex<Vec<(usize, String)>>>;

/// Answers requests in turn, and closes the connection after an answer that ends with `…`. Returns its URL.
pub(super) async fn serve(answers: Vec<String>) -> (String, Requests) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port is free");
    let (url, requests) =
        (format!("http://{}", listener.local_addr().expect("it is bound")), Requests::default());
    let (seen, mut answers) = (requests.clone(), answers.into_iter());
    tokio::spawn(async move {
        for connection in 0..usize::MAX {
            let mut stream = BufReader::new(listener.accept().await.expect("somebody connects").0);
            let mut head = String::new();
            while stream.read_line(&mut head).await.is_ok_and(|length| length > 0) {
                if head.ends_with("\r\n\r\n") {
                    let length =
                        head.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
                    stream
                        .read_exact(&mut vec![0; length.unwrap_or(0)])
                        .await
                        .expect("the content is complete");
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

pub(super) fn answer(status: u16, body: &str) -> String {
    format!("HTTP/1.1 {status} X\r\nLocation: /elsewhere\r\nContent-Length: {}\r\n\r\n{body}", body.len())
}

pub(super) fn refusal(status: u16, code: &str) -> String {
    answer(status, &format!("<Error><Code>{code}</Code><Message>a\x1b[0m</Message><Key>secret</Key></Error>"))
}

/// The method and the target of each request.
pub(super) fn targets(requests: &Requests) -> Vec<String> {
    requests.lock().iter().filter_map(|(_, head)| Some(head.split_once(" HTTP")?.0.to_owned())).collect()
}

pub(super) fn key(text: &str) -> Key {
    Key::new(text).expect("a key")
}

pub(super) fn bucket(url: &str, variables: &[(&str, &str)]) -> Arc<dyn ObjectStore> {
    bucket_with(url, variables, &[])
}

/// `more` are settings without `rsm.config.`. The clock stays at the beginning of 1970.
pub(super) fn bucket_with(url: &str, variables: &[(&str, &str)], more: &[&str]) -> Arc<dyn ObjectStore> {
    open_bucket(url, variables, more, "")
}

/// As [`bucket_with`], but the `source` of that store, unless this URL is empty.
fn open_bucket(url: &str, variables: &[(&str, &str)], more: &[&str], source: &str) -> Arc<dyn ObjectStore> {
    let more: String = more.iter().map(|line| format!("\nrsm.config.{line}")).collect();
    // Whatever source of credentials is selected, no request leaves this machine.
    let variables =
        [variables, &[("AWS_EC2_METADATA_SERVICE_ENDPOINT", url), ("AWS_ENDPOINT_URL_STS", url)]].concat();
    let settings = format!(
        "remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager
         rsm.config.storage.backend.class=io.aiven.kafka.tieredstorage.storage.s3.S3Storage
         rsm.config.storage.s3.bucket.name=logs
         milena.restore.sources={source}
         rsm.config.storage.s3.region=here
         rsm.config.storage.s3.endpoint.url={url}{more}"
    );
    let environment = |name: &str| variables.iter().find(|it| it.0 == name).map(|it| it.1.to_owned());
    let properties = Properties::parse(settings.as_bytes()).expect("lines");
    let own = StoreSettings::read(&properties, &environment).expect("valid");
    let mut settings =
        StoreSettings::read_sources(&properties, &environment).expect("valid").pop().unwrap_or(own);
    let Place::Bucket(bucket) = &mut settings.place else { panic!("a bucket") };
    bucket.retry_backoff = Duration::from_micros(1);
    open_store(&settings, &Disk::Real, Blocking::Inline, &Clock::simulated(0)).expect("opened")
}

pub(super) async fn get(store: &dyn ObjectStore) -> Result<Bytes, StoreError> {
    store.get(&Key::new("t/a b").expect("a key"), None).await
}

#[tokio::test]
async fn each_refusal_has_its_cause_and_only_transient_ones_are_repeated() {
    for (answer, cause) in [
        (refusal(404, "NoSuchKey"), Cause::NotFound),
        (refusal(404, "NoSuchBucket"), Cause::NoBucket),
        (answer(404, "<html>"), Cause::Other),
        (refusal(403, "RequestTimeTooSkewed"), Cause::Clock),
        (
            answer(
                403,
                "<Code>AuthenticationFailed</Code><AuthenticationErrorDetail>Request date header too old",
            ),
            Cause::Clock,
        ),
        (refusal(400, "ExpiredToken"), Cause::Credentials),
        (refusal(403, "Unheard"), Cause::Denied),
        (refusal(503, "SlowDown"), Cause::SlowDown),
        (refusal(400, "ThrottlingException"), Cause::SlowDown),
        (refusal(409, "OperationAborted"), Cause::Away),
        (refusal(409, "InvalidBucketState"), Cause::Other),
        (refusal(404, "NoSuchUpload"), Cause::Away),
        (answer(409, "").replace("Location: /elsewhere", "Retry-After: 9"), Cause::Away),
        (answer(501, ""), Cause::Other),
        (answer(522, ""), Cause::Away),
        (answer(502, ""), Cause::Away),
        (answer(301, ""), Cause::WrongRegion),
        (answer(307, ""), Cause::Other),
        (OBJECT.replace("ok", "o…"), Cause::Away),
        ("SSH-2.0\r\n…".to_owned(), Cause::Away),
    ] {
        let attempts = if matches!(cause, Cause::SlowDown | Cause::Away) { 1 + RETRIES_MAX } else { 1 };
        let (url, requests) = serve(vec![answer.clone(); attempts]).await;
        let error = get(&*bucket(&url, &KEYS)).await.expect_err("refused");
        assert_eq!((error.cause, requests.lock().len()), (cause, attempts), "{answer}: {error}");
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
    assert_eq!(requests[0].1.matches("\nhost: ").count(), 1, "servers refuse a second one");
}

#[tokio::test]
async fn a_range_arrives_in_pieces_and_is_complete_or_fails() {
    let bytes = 3 * PIECE_BYTES;
    let range = |announced: usize, sent: usize| {
        let head = format!("206 X\r\nContent-Range: bytes 1-{bytes}/9999999\r\nContent-Length: {announced}");
        OBJECT.replace("200 OK\r\nContent-Length: 2", &head).replace("ok", &"x".repeat(sent))
    };
    let answers = [
        range(bytes, bytes),
        range(5, 5),
        range(bytes + 1, bytes + 1),
        range(bytes, 5).replace("ETag", "No-Tag") + "…",
    ];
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
async fn the_uploads_of_an_object_are_listed_and_aborted() {
    let listing = "<R><UploadIdMarker/><Upload><UploadId>one</UploadId></Upload><Upload><UploadId>two</UploadId></Upload></R>";
    let (url, requests) =
        serve(vec![answer(503, ""), answer(200, listing), answer(204, ""), answer(204, "")]).await;
    bucket(&url, &KEYS).abort_uploads(&Key::new("t/a b").expect("a key")).await.expect("aborted");
    assert_eq!(
        targets(&requests)[1..],
        [
            "GET /logs/?prefix=t%2Fa%20b&uploads=",
            "DELETE /logs/t/a%20b?uploadId=one",
            "DELETE /logs/t/a%20b?uploadId=two"
        ]
    );
}

#[tokio::test]
async fn a_download_that_breaks_off_is_continued() {
    let range = |first: usize, content: &str| {
        format!(
            "HTTP/1.1 206 X\r\nETag: x\r\nContent-Range: bytes {first}-4/5\r\nContent-Length: {}\r\n\r\n{content}",
            5 - first
        )
    };
    let (url, requests) = serve(vec![range(0, "ab…"), range(2, "cde")]).await;
    assert_eq!(bucket(&url, &KEYS).get(&key("t"), Some(0..5)).await, Ok("abcde".into()));
    assert!(requests.lock()[1].1.contains("range: bytes=2-4"));
}

#[tokio::test]
async fn nothing_is_repeated_while_the_store_is_down() {
    let mut answers = vec![answer(503, ""); FAILURES_IN_A_ROW_MAX + 2];
    answers.extend([OBJECT.to_owned(), answer(503, ""), OBJECT.to_owned()]);
    let store = bucket(&serve(answers).await.0, &KEYS);
    for _ in 0..FAILURES_IN_A_ROW_MAX / (1 + RETRIES_MAX) + 2 {
        assert_eq!(get(&*store).await.map_err(|it| it.cause), Err(Cause::Away));
    }
    assert_eq!([get(&*store).await, get(&*store).await], [Ok("ok".into()), Ok("ok".into())]);
}

#[tokio::test]
async fn an_upload_repeats_only_the_refused_request_whatever_its_topic_is_called() {
    let (url, requests) = serve(vec![
        answer(200, "<R><Key>SlowDown</Key><UploadId>SlowDown</UploadId></R>"),
        refusal(503, "SlowDown"),
        OBJECT.to_owned(),
        refusal(200, "InternalError"),
        answer(200, "<R><Key>InternalError.SlowDown</Key><ETag>x</ETag></R>"),
    ])
    .await;
    let mut upload = bucket(&url, &KEYS).upload(&key("t")).await.expect("begun");
    upload.add("part".into()).await.expect("added");
    upload.finish().await.expect("finished");
    let (part, finish) = ("PUT /logs/t?partNumber=1&uploadId=SlowDown", "POST /logs/t?uploadId=SlowDown");
    assert_eq!(targets(&requests), ["POST /logs/t?uploads=", part, part, finish, finish]);
}

#[tokio::test]
async fn only_the_codes_in_its_answer_decide_about_a_deletion() {
    let name = "NoSuchKey.InternalError";
    let error = |code| format!("<Error><Key>{name}</Key><Code>{code}</Code><Message>m</Message></Error>");
    for (entries, outcome) in [
        (format!("<Deleted><Key>{name}</Key></Deleted>"), Ok(())),
        (String::new(), Ok(())),
        (error("NoSuchKey"), Ok(())),
        (error("NoSuchKey") + &error("AccessDenied"), Err(Cause::Denied)),
    ] {
        let (url, requests) =
            serve(vec![answer(200, &format!("<DeleteResult>{entries}</DeleteResult>"))]).await;
        assert_eq!(
            bucket(&url, &KEYS).delete(&[key(name)]).await.map_err(|it| it.cause),
            outcome,
            "{entries}"
        );
        let head = &requests.lock()[0].1;
        assert!(head.contains("content-md5: ") && !head.contains("checksum"), "{head}");
    }
}

#[tokio::test]
async fn objects_are_deleted_one_by_one_if_the_store_knows_no_other_way() {
    for refusal in [refusal(400, "NotImplemented"), answer(501, ""), refusal(404, "NoSuchKey")] {
        let (url, requests) = serve(vec![refusal, answer(204, ""), answer(204, "")]).await;
        let store = bucket(&url, &KEYS);
        for name in ["a", "b"] {
            store.delete(&[key(name)]).await.expect("deleted");
        }
        assert_eq!(targets(&requests), ["POST /logs?delete", "DELETE /logs/a", "DELETE /logs/b"]);
    }
}

#[tokio::test]
async fn an_old_store_gets_no_header_with_a_checksum() {
    for is_legacy in [false, true] {
        let (url, requests) = serve(vec![OBJECT.to_owned()]).await;
        let legacy = format!("storage.s3.legacy.md5.plugin.enabled={is_legacy}");
        let store = bucket_with(&url, &KEYS, &["storage.aws.checksum.check.enabled=true", &legacy]);
        store.put(&key("t"), "content".into()).await.expect("written");
        assert_eq!(requests.lock()[0].1.contains("x-amz-checksum"), !is_legacy);
    }
}

#[tokio::test]
async fn the_leading_slash_of_the_prefix_is_in_every_request() {
    let listing = "<R><Contents><Key>/p/t</Key><Size>2</Size><LastModified>2026-01-01T00:00:00Z</LastModified></Contents></R>";
    let uploads = answer(200, "<UploadId>u</UploadId>");
    let (url, requests) =
        serve(vec![OBJECT.to_owned(), answer(200, listing), answer(204, ""), uploads, answer(204, "")]).await;
    let store = bucket_with(&url, &KEYS, &["key.prefix=/p/"]);
    store.put(&key("p/t"), "ok".into()).await.expect("written");
    assert_eq!(store.list("p/", None).await.expect("listed").objects[0].key, key("p/t"));
    store.delete(&[key("p/t")]).await.expect("deleted");
    store.abort_uploads(&key("p/t")).await.expect("aborted");
    assert_eq!(
        targets(&requests),
        [
            "PUT /logs//p/t",
            "GET /logs?list-type=2&prefix=%2Fp%2F&max-keys=1000",
            "DELETE /logs//p/t",
            "GET /logs/?prefix=%2Fp%2Ft&uploads=",
            "DELETE /logs//p/t?uploadId=u"
        ]
    );
}

#[tokio::test]
async fn an_object_that_is_frozen_or_cut_short_is_damaged_and_named() {
    for (answer, reason) in [
        (refusal(403, "InvalidObjectState"), "t: it is in an archive"),
        (refusal(409, "BlobArchived"), "t: it is in an archive"),
        (refusal(416, "InvalidRange"), "t: it is cut short"),
        (OBJECT.replace("200 OK", "206 X\r\nContent-Range: bytes 0-1/2"), "t: it is cut short"),
    ] {
        let store = bucket(&serve(vec![answer]).await.0, &KEYS);
        let error = store.get(&key("t"), Some(0..5)).await.expect_err("refused");
        assert!(error.cause == Cause::Damaged && error.detail.starts_with(reason), "{error}");
    }
}

#[tokio::test]
async fn an_archived_object_is_listed_as_frozen_unless_it_is_thawed() {
    let listing = |status: &str| {
        let object = "<Key>t</Key><Size>2</Size><LastModified>2026-01-01T00:00:00Z</LastModified>";
        answer(
            200,
            &format!("<R><Contents>{object}<StorageClass>GLACIER</StorageClass>{status}</Contents></R>"),
        )
    };
    for (second, is_frozen) in [
        (listing("<RestoreStatus><IsRestoreInProgress>true</IsRestoreInProgress></RestoreStatus>"), true),
        (listing("<RestoreStatus><RestoreExpiryDate>2027</RestoreExpiryDate></RestoreStatus>"), false),
        (refusal(501, "NotImplemented"), true),
    ] {
        let (url, requests) = serve(vec![listing(""), second]).await;
        assert_eq!(bucket(&url, &KEYS).list("", None).await.expect("listed").objects[0].is_frozen, is_frozen);
        assert_eq!(have(&requests, "RestoreStatus"), [false, true]);
    }
}

/// Whether the head of each request has this text.
fn have(requests: &Requests, text: &str) -> Vec<bool> {
    requests.lock().iter().map(|(_, head)| head.contains(text)).collect()
}

#[tokio::test]
async fn only_segments_get_the_storage_class() {
    let (url, requests) = serve(vec![OBJECT.to_owned(); 2]).await;
    let store = bucket_with(&url, &KEYS, &["key.prefix=milena/", "storage.s3.storage.class=STANDARD_IA"]);
    for name in ["milena/milena-id/0/a.log", "milena/milena/tails/a"] {
        store.put(&key(name), "ok".into()).await.expect("written");
    }
    assert_eq!(have(&requests, "STANDARD_IA"), [true, false]);
}

#[tokio::test]
async fn only_a_source_follows_the_region_in_a_refusal() {
    for moved in [
        answer(301, "").replace("Location: /elsewhere", "x-amz-bucket-region: there"),
        answer(400, "<Code>AuthorizationHeaderMalformed</Code><Region>there</Region>"),
    ] {
        let (url, requests) =
            serve(vec![moved.clone() + "…", moved + "…", OBJECT.into(), OBJECT.into()]).await;
        assert_eq!(get(&*bucket(&url, &KEYS)).await.map_err(|it| it.cause), Err(Cause::WrongRegion));
        let source = open_bucket(&url, &KEYS, &[], "s3://far");
        assert_eq!([get(&*source).await, get(&*source).await], [Ok("ok".into()), Ok("ok".into())]);
        assert_eq!(have(&requests, "/there/s3/"), [false, false, true, true]);
    }
}
