//! The causes behind the error codes of S3 and GCS, which share them, and of Azure.

use std::error::Error;

use remote_storage::{Cause, StoreError};

const CODES: &[(Cause, &[&str])] = &[
    (Cause::NoBucket, &["NoSuchBucket", "ContainerNotFound"]),
    (Cause::NotFound, &["NoSuchKey", "BlobNotFound"]),
    (
        Cause::WrongRegion,
        &["PermanentRedirect", "AuthorizationHeaderMalformed", "IllegalLocationConstraintException"],
    ),
    (
        Cause::Credentials,
        &[
            "InvalidAccessKeyId",
            "SignatureDoesNotMatch",
            "ExpiredToken",
            "InvalidToken",
            "TokenRefreshRequired",
            "AuthenticationFailed",
        ],
    ),
    (Cause::Clock, &["RequestTimeTooSkewed"]),
    (Cause::Denied, &["AccessDenied", "AllAccessDisabled"]),
    (Cause::SlowDown, &["SlowDown", "ServerBusy"]),
    (Cause::Full, &["QuotaExceeded", "XMinioStorageFull", "XMinioAdminBucketQuotaExceeded"]),
    (Cause::Away, &["InternalError", "RequestTimeout"]),
];

/// An answer with a status of 300 or more. Only its code and its message are kept: the rest may repeat parts of the request.
pub(super) fn of_answer(status: u16, body: &[u8], region: Option<&str>) -> StoreError {
    let body = String::from_utf8_lossy(body);
    let element = |name| elements(&body, name).next();
    let by_code = element("Code").and_then(|code| CODES.iter().find(|(_, codes)| codes.contains(&code)));
    let by_status = match status {
        301 => Cause::WrongRegion,
        401 => Cause::Credentials,
        403 => Cause::Denied,
        429 => Cause::SlowDown,
        507 => Cause::Full,
        500 | 502..=504 => Cause::Away,
        // Also 404 without a code: a proxy may have sent it, and a missing object must be certain.
        _ => Cause::Other,
    };
    let cause = by_code.map_or(by_status, |(cause, _)| *cause);
    let region = region.filter(|_| cause == Cause::WrongRegion);
    let words = [element("Code"), element("Message"), region]
        .into_iter()
        .flatten()
        .map(|it| format!(", {}", shown(it)));
    cause.because(format!("status {status}{}", words.collect::<String>()))
}

/// The texts of the elements with this name in XML.
pub(super) fn elements<'a>(xml: &'a str, name: &'a str) -> impl Iterator<Item = &'a str> {
    xml.split('<').filter_map(move |element| element.strip_prefix(name)?.strip_prefix('>'))
}

/// What the transport has found, if the error is one of its own.
pub(super) fn failed(error: &object_store::Error) -> StoreError {
    let mut chain = std::iter::successors(Some(error as &dyn Error), |it| (*it).source());
    chain.find_map(|it| it.downcast_ref::<StoreError>().cloned()).unwrap_or_else(|| match error {
        // One of several keys that Azure was to delete.
        object_store::Error::NotFound { path, .. } => Cause::NotFound.because(path),
        _ => of_text(&error.to_string()),
    })
}

/// An error of the library. Those in answers with status 200, as for one of several keys, have their code only in this text.
fn of_text(text: &str) -> StoreError {
    let words = || text.split(|it: char| !it.is_ascii_alphanumeric());
    let by_code = CODES.iter().find(|(_, codes)| words().any(|word| codes.contains(&word)));
    by_code.map_or(Cause::Other, |(cause, _)| *cause).because(shown(text))
}

/// A short line without control characters.
fn shown(text: &str) -> String {
    text.chars().take(300).map(|it| if it.is_control() { ' ' } else { it }).collect()
}
