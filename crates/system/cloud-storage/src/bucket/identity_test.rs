//! With which credentials and time requests are signed. Stores and issuers are scripted servers on loopback.

use remote_storage::Cause;

use super::bucket_test::{KEYS, OBJECT, Requests, answer, bucket, bucket_with, get, refusal, serve, targets};

/// The value of a header in each request; empty where it is missing.
pub(super) fn values(requests: &Requests, name: &str) -> Vec<String> {
    let value = |head: &str| {
        head.lines().find_map(|line| Some(line.strip_prefix(name)?.strip_prefix(": ")?.to_owned()))
    };
    requests.lock().iter().map(|(_, head)| value(head).unwrap_or_default()).collect()
}

/// The three answers of EC2 that lead to credentials. Each value ends with a line feed.
fn issued(token: &str) -> Vec<String> {
    let keys = format!(
        r#"{{"AccessKeyId":"a\n","SecretAccessKey":"s\n","Token":"{token}\n","Expiration":"2999-01-01T00:00:00Z"}}"#
    );
    vec![answer(200, "session\n"), answer(200, "role\n"), answer(200, &keys)]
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
    let (issuer, _) = serve([vec![answer(200, "ses\nsion")], issued(r"a\nb"), issued("t")].concat()).await;
    let store =
        bucket(&serve(vec![OBJECT.to_owned()]).await.0, &[("AWS_EC2_METADATA_SERVICE_ENDPOINT", &issuer)]);
    for _ in 0..2 {
        assert_eq!(get(&*store).await.map_err(|it| it.cause), Err(Cause::Credentials));
    }
    assert_eq!(get(&*store).await, Ok("ok".into()));
}

#[tokio::test]
async fn keys_that_the_store_refuses_are_renewed_at_once() {
    let (issuer, _) = serve([issued("old"), issued("new")].concat()).await;
    let (url, requests) = serve(vec![refusal(400, "ExpiredToken"), OBJECT.to_owned()]).await;
    assert_eq!(get(&*bucket(&url, &[("AWS_EC2_METADATA_SERVICE_ENDPOINT", &issuer)])).await, Ok("ok".into()));
    assert_eq!(values(&requests, "x-amz-security-token"), ["old", "new"]);
}

#[tokio::test]
async fn the_time_of_signatures_is_corrected_from_a_refusal() {
    for code in ["RequestTimeTooSkewed", "AccessDenied"] {
        let skewed =
            refusal(403, code).replace("Location", "Date: Fri, 25 Dec 2026 01:02:03 GMT\r\nLocation");
        let (url, requests) = serve(vec![skewed, OBJECT.to_owned(), OBJECT.to_owned()]).await;
        let store = bucket(&url, &KEYS);
        assert_eq!([get(&*store).await, get(&*store).await], [Ok("ok".into()), Ok("ok".into())]);
        assert_eq!(
            values(&requests, "x-amz-date"),
            ["19700101T000000Z", "20261225T010203Z", "20261225T010203Z"]
        );
    }
}

#[tokio::test]
async fn the_session_token_of_the_settings_is_sent() {
    let (url, requests) = serve(vec![OBJECT.to_owned()]).await;
    let keys =
        ["storage.aws.access.key.id=a", "storage.aws.secret.access.key=b", "storage.aws.session.token=c"];
    get(&*bucket_with(&url, &KEYS, &keys)).await.expect("read");
    assert_eq!(values(&requests, "x-amz-security-token"), ["c"]);
}

#[tokio::test]
async fn a_file_with_keys_is_read_again() {
    let file = tempfile::NamedTempFile::new().expect("a temporary file");
    let write = |token| {
        std::fs::write(
            &file,
            format!("aws.access.key.id=a\naws.secret.access.key=b\naws.session.token={token}"),
        )
    };
    let (url, requests) = serve(vec![OBJECT.to_owned(); 2]).await;
    write("old").expect("written");
    let store =
        bucket_with(&url, &KEYS, &[&format!("storage.aws.credentials.file={}", file.path().display())]);
    get(&*store).await.expect("read");
    write("new").expect("written");
    tokio::time::pause();
    tokio::time::advance(super::credentials::RENEWAL_PAUSE).await;
    tokio::time::resume();
    get(&*store).await.expect("read");
    assert_eq!(values(&requests, "x-amz-security-token"), ["old", "new"]);
}

#[tokio::test]
async fn sts_may_have_the_address_of_the_store() {
    let file = tempfile::NamedTempFile::new().expect("a temporary file");
    let keys = "<R><AssumeRoleWithWebIdentityResult><Credentials><SessionToken>t</SessionToken><SecretAccessKey>s</SecretAccessKey>
        <AccessKeyId>a</AccessKeyId><Expiration>2999-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleWithWebIdentityResult></R>";
    let (url, requests) = serve(vec![answer(200, keys), OBJECT.to_owned()]).await;
    std::fs::write(&file, "a.b\r\n").expect("written");
    let role =
        [("AWS_ROLE_ARN", "kafka"), ("AWS_WEB_IDENTITY_TOKEN_FILE", file.path().to_str().expect("UTF-8"))];
    get(&*bucket(&url, &role)).await.expect("read");
    assert!(targets(&requests)[0].starts_with("POST /?Action=AssumeRoleWithWebIdentity"));
    assert!(targets(&requests)[0].ends_with("&WebIdentityToken=a.b"), "the line end is not sent");
    assert_eq!(values(&requests, "x-amz-security-token"), ["", "t"]);
}

#[tokio::test]
async fn the_token_of_a_pod_may_end_with_a_line_feed_and_is_read_for_each_renewal() {
    let file = tempfile::NamedTempFile::new().expect("a temporary file");
    let (issuer, requests) = serve(issued("t").split_off(2)).await;
    let pod = [
        ("AWS_CONTAINER_CREDENTIALS_FULL_URI", issuer.as_str()),
        ("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", file.path().to_str().expect("UTF-8")),
    ];
    let store = bucket(&serve(vec![OBJECT.to_owned()]).await.0, &pod);
    for (token, expected) in [("a\nb", Err(Cause::Credentials)), ("a.b\n", Ok("ok".into()))] {
        std::fs::write(&file, token).expect("written");
        assert_eq!(get(&*store).await.map_err(|it| it.cause), expected);
    }
    assert_eq!(values(&requests, "authorization"), ["a.b"]);
}

#[tokio::test]
async fn gcs_takes_an_access_token_and_a_prefix_with_a_slash() {
    let (file, json) =
        (tempfile::NamedTempFile::new().expect("a temporary file"), r#"{"access_token": "t"}"#);
    std::fs::write(&file, json).expect("written");
    for credentials in [format!("json={json}"), format!("path={}", file.path().display())] {
        let (url, requests) = serve(vec![OBJECT.to_owned()]).await;
        let settings = [
            "storage.backend.class=io.aiven.kafka.tieredstorage.storage.gcs.GcsStorage",
            "storage.gcs.bucket.name=our-logs",
            &format!("storage.gcs.endpoint.url={url}"),
            &format!("storage.gcs.credentials.{credentials}"),
            "key.prefix=/",
        ];
        get(&*bucket_with(&url, &[], &settings)).await.expect("read");
        assert_eq!(values(&requests, "authorization"), ["Bearer t"]);
        assert_eq!(targets(&requests), ["GET /our-logs//t%2Fa%20b"]);
    }
}
