//! The causes behind the error codes of S3.

use crate::{Cause, StoreError};

const CODES: &[(Cause, &[&str])] = &[
    (Cause::NoBucket, &["NoSuchBucket"]),
    (Cause::NotFound, &["NoSuchKey"]),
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
        ],
    ),
    (Cause::Clock, &["RequestTimeTooSkewed"]),
    (Cause::Denied, &["AccessDenied", "AllAccessDisabled"]),
    (Cause::SlowDown, &["SlowDown"]),
    (Cause::Full, &["QuotaExceeded", "XMinioStorageFull", "XMinioAdminBucketQuotaExceeded"]),
    (Cause::Away, &["InternalError", "RequestTimeout"]),
];

/// An answer with a status of 300 or more. Only its code and its message are kept: the rest may repeat parts of the request.
pub(super) fn of_answer(status: u16, body: &[u8], region: Option<&str>) -> StoreError {
    let body = String::from_utf8_lossy(body);
    let element = |name: &str| Some(body.split_once(&format!("<{name}>"))?.1.split_once('<')?.0);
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

/// An error of the library. Those in answers with status 200, as for one of several keys, have their code only in this text.
pub(super) fn of_text(text: &str) -> StoreError {
    let words = || text.split(|it: char| !it.is_ascii_alphanumeric());
    let by_code = CODES.iter().find(|(_, codes)| words().any(|word| codes.contains(&word)));
    by_code.map_or(Cause::Other, |(cause, _)| *cause).because(shown(text))
}

/// A short line without control characters.
fn shown(text: &str) -> String {
    text.chars().take(300).map(|it| if it.is_control() { ' ' } else { it }).collect()
}
