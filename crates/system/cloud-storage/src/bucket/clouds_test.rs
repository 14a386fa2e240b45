//! What GCS and Azure need beyond S3. Stores and issuers are scripted servers on loopback.

use std::sync::Arc;
use std::time::Duration;

use remote_storage::{Cause, ObjectStore};
use tokio::time::Instant;

use super::bucket_test::{KEYS, OBJECT, answer, bucket, bucket_with, get, key, refusal, serve, targets};
use super::identity_test::values;

/// A container whose managed identity is at `issuer`, unless `variables` select a service principal, which is there too.
fn azure(url: &str, issuer: &str, variables: &[(&str, &str)], more: &[&str]) -> Arc<dyn ObjectStore> {
    let own = [
        "storage.backend.class=io.aiven.kafka.tieredstorage.storage.azure.AzureBlobStorage",
        "storage.azure.account.name=shop",
        "storage.azure.container.name=logs",
        &format!("storage.azure.endpoint.url={url}"),
    ];
    let endpoints = [("IDENTITY_ENDPOINT", issuer), ("AZURE_AUTHORITY_HOST", issuer)];
    bucket_with(url, &[variables, &endpoints].concat(), &[&own, more].concat())
}

fn gcs(url: &str, more: &[&str]) -> Arc<dyn ObjectStore> {
    let own = [
        "storage.backend.class=io.aiven.kafka.tieredstorage.storage.gcs.GcsStorage",
        "storage.gcs.bucket.name=logs",
        &format!("storage.gcs.endpoint.url={url}"),
    ];
    bucket_with(url, &[], &[&own, more].concat())
}

const PRINCIPAL: [(&str, &str); 3] =
    [("AZURE_CLIENT_ID", "client"), ("AZURE_TENANT_ID", "tenant"), ("AZURE_CLIENT_SECRET", "secret")];
const ACCOUNT_KEY: &str = "storage.azure.account.key=a2V5";
const ANONYMOUS: &str = "storage.gcs.credentials.default=false";

fn token(token: &str) -> String {
    answer(200, &format!(r#"{{"access_token": "{token}", "expires_in": 3599, "expires_on": "4102444800"}}"#))
}

#[tokio::test]
async fn objects_whose_names_are_not_keys_are_left_out_of_a_listing() {
    let names = ["a//b", "first", "a/../b", "./a", "/a", "a/", "a&#x1;", "a&#10;b", "a\tb", "r&amp;d", "z//"];
    let of_s3 = names.map(|it| {
        format!("<Contents><Key>{it}</Key><Size>2</Size><LastModified>2026-01-01T00:00:00Z</LastModified></Contents>")
    });
    let of_s3 = format!("<R>{}<NextContinuationToken>next</NextContinuationToken></R>", of_s3.concat());
    let properties = "<Last-Modified>Fri, 25 Dec 2026 00:00:00 GMT</Last-Modified>
        <Content-Length>2</Content-Length><Content-Type>a/b</Content-Type>";
    let of_azure =
        names.map(|it| format!("<Blob><Name>{it}</Name><Properties>{properties}</Properties></Blob>"));
    let of_azure = format!("<R><Blobs>{}</Blobs><NextMarker>next</NextMarker></R>", of_azure.concat());
    let at = async |listing: &str| serve(vec![answer(200, listing)]).await.0;
    let url = at(&of_azure).await;
    for store in [
        bucket(&at(&of_s3).await, &KEYS),
        gcs(&at(&of_s3).await, &[ANONYMOUS]),
        azure(&url, &url, &[], &[ACCOUNT_KEY]),
    ] {
        let page = store.list("", None).await.expect("listed");
        assert_eq!(Vec::from_iter(page.objects.iter().map(|it| it.key.as_str())), ["first", "r&d"]);
        assert_eq!(page.next.as_deref(), Some("next"));
    }
}

#[tokio::test]
async fn azure_gets_a_request_for_each_deletion() {
    let denied = refusal(403, "AuthorizationPermissionMismatch");
    let answers = vec![answer(202, ""), refusal(503, "ServerBusy"), refusal(404, "BlobNotFound"), denied];
    let (url, requests) = serve(answers).await;
    let store = azure(&url, &url, &[], &[ACCOUNT_KEY]);
    for outcome in [Ok(()), Ok(()), Err(Cause::Denied)] {
        assert_eq!(store.delete(&[key("t/a b+%")]).await.map_err(|it| it.cause), outcome);
    }
    assert_eq!(targets(&requests), ["DELETE /logs/t/a%20b%2B%25"; 4]);
    assert!(values(&requests, "authorization").iter().all(|it| it.starts_with("SharedKey shop:")));
}

#[tokio::test]
async fn a_deletion_in_gcs_has_the_leading_slash_of_the_prefix() {
    let (url, requests) = serve(vec![answer(204, "")]).await;
    gcs(&url, &[ANONYMOUS, "key.prefix=/p/"]).delete(&[key("p/t")]).await.expect("deleted");
    assert_eq!(targets(&requests), ["DELETE /logs//p%2Ft"]);
}

#[tokio::test]
async fn a_token_that_azure_rejects_is_replaced_but_not_for_every_request() {
    let (issuer, _) = serve(vec![token("old"), token("new")]).await;
    let rejection = refusal(401, "InvalidAuthenticationInfo");
    let (url, requests) = serve(vec![rejection.clone(), OBJECT.to_owned(), rejection]).await;
    let store = azure(&url, &issuer, &PRINCIPAL, &[]);
    assert_eq!(get(&*store).await, Ok("ok".into()));
    assert_eq!(get(&*store).await.map_err(|it| it.cause), Err(Cause::Credentials));
    assert_eq!(values(&requests, "authorization"), ["Bearer old", "Bearer new", "Bearer new"]);
}

#[tokio::test]
async fn a_token_that_gcs_rejects_is_read_again() {
    let file = tempfile::NamedTempFile::new().expect("a temporary file");
    let write = |token| std::fs::write(&file, format!(r#"{{"access_token": "{token}"}}"#)).expect("written");
    let answers = vec![OBJECT.to_owned(), refusal(401, "AuthenticationRequired"), OBJECT.to_owned()];
    let (url, requests) = serve(answers).await;
    write("old");
    let store = gcs(&url, &[&format!("storage.gcs.credentials.path={}", file.path().display())]);
    get(&*store).await.expect("read");
    write("new");
    get(&*store).await.expect("read");
    assert_eq!(values(&requests, "authorization"), ["Bearer old", "Bearer old", "Bearer new"]);
}

#[tokio::test]
async fn an_issuer_that_answers_in_json_has_its_reason_in_the_error() {
    for (body, reason) in [
        (
            r#"{"error": "invalid_client", "error_description": "AADSTS7000222: expired\r\n", "echo": "tiger"}"#,
            "status 400, invalid_client, AADSTS7000222: expired",
        ),
        (r#"{"statusCode": 400, "message": "no such identity"}"#, "status 400, no such identity"),
        (r#"{"error": {"code": "Denied", "message": "no role"}}"#, "status 400, Denied, no role"),
    ] {
        let (url, _) = serve(vec![answer(400, body)]).await;
        let error = get(&*azure(&url, &url, &PRINCIPAL, &[])).await.expect_err("rejected");
        assert!(error.cause == Cause::Credentials && error.detail.trim_end().ends_with(reason), "{error}");
    }
}

#[tokio::test]
async fn a_managed_identity_is_requested_at_the_identity_endpoint() {
    let (issuer, asked) = serve(vec![token("managed")]).await;
    let (url, requests) = serve(vec![OBJECT.to_owned()]).await;
    let store = azure(&url, &format!("{issuer}/msi/token"), &PRINCIPAL[..1], &[]);
    assert_eq!(get(&*store).await, Ok("ok".into()));
    let target = &targets(&asked)[0];
    assert!(target.starts_with("GET /msi/token?") && target.ends_with("&client_id=client"), "{target}");
    assert_eq!(values(&requests, "authorization"), ["Bearer managed"]);
}

#[tokio::test]
async fn gcs_gets_one_write_a_second_for_each_name() {
    let (url, _) = serve(vec![refusal(429, "SlowDown"), OBJECT.to_owned(), OBJECT.to_owned()]).await;
    let (store, began) = (gcs(&url, &[ANONYMOUS]), Instant::now());
    for seconds in [1, 2] {
        store.put(&key("owner"), "stamp".into()).await.expect("written");
        assert!(began.elapsed() >= Duration::from_secs(seconds));
    }
}
