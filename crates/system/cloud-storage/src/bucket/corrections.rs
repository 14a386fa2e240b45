//! Changes of the library's requests that stores need, and of the stores' answers that the library needs.

use bytes::Bytes;
use object_store::HeaderValue;
use object_store::client::HttpRequest;
use remote_storage::StoreError;

use super::listing::Listing;
use super::refusal;

/// Corrects a request before it is signed. `bucket_path` is the path of the bucket's address; `root` goes in front of a key.
pub(super) fn correct_request(request: &mut HttpRequest, bucket_path: &str, root: &str) {
    // Without credentials, the library still sends the header with writes to GCS.
    if request.headers().get("authorization").is_some_and(|value| value == "Bearer ") {
        request.headers_mut().remove("authorization");
    }
    // DeleteObjects also has Content-MD5, which stores of every age accept.
    if request.uri().query() == Some("delete") {
        request.headers_mut().remove("x-amz-checksum-sha256");
    }
    if request.extensions().get() == Some(&Listing::WithRestoreStatus) {
        request
            .headers_mut()
            .insert("x-amz-optional-object-attributes", HeaderValue::from_static("RestoreStatus"));
    }
    // The library may have escaped the name of the bucket, so the key is found by counting slashes.
    let path = request.uri().path();
    let key = path.splitn(bucket_path.split('/').count() + 1, '/').nth(bucket_path.split('/').count());
    if let Some(key) = key.filter(|key| !key.is_empty() && !root.is_empty()) {
        let query = request.uri().query().map(|query| format!("?{query}")).unwrap_or_default();
        let target = format!("{bucket_path}/{root}{key}{query}");
        *request.uri_mut() = target.parse().expect("its parts come from URLs");
    }
}

/// The content of a successful answer to a POST, for the library. Fails if the content is an error, or has one for any of several keys.
///
/// The library takes every such answer that contains `InternalError` or `SlowDown` for an error, but the answers repeat the keys, and so
/// the names of topics.
pub(super) fn correct_answer(status: u16, content: &[u8]) -> Result<Bytes, StoreError> {
    let text = String::from_utf8_lossy(content);
    if let Some(error) = refusal::within_success(status, &text) {
        return Err(error);
    }
    if text.contains("<DeleteResult") {
        // The library needs at least one entry, and fails at entries for objects that were missing.
        return Ok("<DeleteResult><Deleted><Key>all</Key></Deleted></DeleteResult>".into());
    }
    Ok(text.replace("InternalError", "Internal&#69;rror").replace("SlowDown", "Slow&#68;own").into())
}
