//! The causes behind the error codes of S3 and GCS, which share them, and of Azure.

use std::error::Error;

use object_store::HeaderMap;
use object_store::client::{HttpError, HttpErrorKind};
use remote_storage::{Cause, StoreError};
use serde_json::Value;
use web::client::{RequestError, StatusCode, Verdict};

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
    (Cause::Denied, &["AccessDenied", "AllAccessDisabled", "AuthorizationPermissionMismatch"]),
    (
        Cause::SlowDown,
        &[
            "SlowDown",
            "ServerBusy",
            "Throttling",
            "ThrottlingException",
            "ThrottledException",
            "KMS.ThrottlingException",
            "RequestThrottled",
            "RequestThrottledException",
            "TooManyRequestsException",
            "ProvisionedThroughputExceededException",
            "RequestLimitExceeded",
            "BandwidthLimitExceeded",
            "LimitExceededException",
        ],
    ),
    (Cause::Full, &["QuotaExceeded", "XMinioStorageFull", "XMinioAdminBucketQuotaExceeded"]),
    (
        Cause::Away,
        &[
            "InternalError",
            "RequestTimeout",
            "ServiceUnavailable",
            "OperationTimedOut",
            "IDPCommunicationError",
            "RequestTimeoutException",
            // Another request for the same object is under way, or has ended this upload.
            "OperationAborted",
            "ConditionalRequestConflict",
            "PriorRequestNotComplete",
            "NoSuchUpload",
            // The content was cut or changed on its way.
            "IncompleteBody",
            "BadDigest",
            "Md5Mismatch",
            "Crc64Mismatch",
        ],
    ),
];

/// Where the issuers of credentials have the code and the message of an error in JSON: OAuth 2.0, Google, Azure's managed identities, AWS.
const IN_JSON: [&str; 8] = [
    "/error",
    "/error_description",
    "/error/code",
    "/error/message",
    "/code",
    "/message",
    "/Code",
    "/Message",
];

/// An answer with a status of 300 or more. Only its code and its message are kept: the rest may repeat parts of the request.
pub(super) fn of_answer(status: u16, headers: &HeaderMap, body: &[u8], region: Option<&str>) -> StoreError {
    let body = String::from_utf8_lossy(body);
    let element = |name| elements(&body, name).next();
    // Azure has one code for wrong keys and for a wrong time.
    if element("AuthenticationErrorDetail").is_some_and(|it| it.starts_with("Request date header too")) {
        return Cause::Clock
            .because("Azure allows 15 minutes; set the clock of this machine, for example with NTP");
    }
    if let Some(code @ ("InvalidObjectState" | "BlobArchived" | "BlobBeingRehydrated")) = element("Code") {
        return Cause::Damaged
            .because(format!("it is in an archive storage class ({code}); thaw it in the store first"));
    }
    if status == 416 {
        return Cause::Damaged.because("it is cut short (status 416)");
    }
    let by_code = element("Code").and_then(|code| CODES.iter().find(|(_, codes)| codes.contains(&code)));
    let verdict = StatusCode::from_u16(status).map(|status| Verdict::of(status, headers));
    let by_status = match (status, verdict) {
        (301, _) => Cause::WrongRegion,
        (429, _) => Cause::SlowDown,
        (507, _) => Cause::Full,
        (_, Ok(Verdict::Again)) => Cause::Away,
        (401, _) => Cause::Credentials,
        (_, Ok(Verdict::Denied)) => Cause::Denied,
        // Also 404 without a code: a proxy may have sent it, and a missing object must be certain.
        _ => Cause::Other,
    };
    let cause = by_code.map_or(by_status, |(cause, _)| *cause);
    let region = region.filter(|_| cause == Cause::WrongRegion);
    let json: Value = serde_json::from_str(&body).unwrap_or_default();
    let words = [element("Code"), element("Message"), region]
        .into_iter()
        .chain(IN_JSON.map(|pointer| json.pointer(pointer)?.as_str()))
        .flatten()
        .map(|it| format!(", {}", shown(it)));
    cause.because(format!("status {status}{}", words.collect::<String>()))
}

/// The first error in an answer with a status of success. An object that is missing when it is deleted is no error.
pub(super) fn within_success(status: u16, body: &str) -> Option<StoreError> {
    let mut errors = body
        .split("<Error")
        .skip(1)
        .map(|error| of_answer(status, &HeaderMap::new(), error.as_bytes(), None));
    errors.find(|error| error.cause != Cause::NotFound)
}

pub(super) fn unanswered(error: RequestError) -> StoreError {
    match error {
        RequestError::Forbidden(_) | RequestError::TooLong(_) => Cause::Other.because(error),
        _ => Cause::Away.because(error),
    }
}

/// Whether the same request may succeed a moment later.
pub(super) fn is_transient(error: &StoreError) -> bool {
    matches!(error.cause, Cause::SlowDown | Cause::Away)
}

/// An error after which the library repeats its request, whatever the method. No key is written twice, so that this is harmless.
pub(super) fn to_repeat(error: StoreError) -> HttpError {
    HttpError::new(HttpErrorKind::Request, error)
}

/// An error that the library passes on at once.
pub(super) fn to_report(error: StoreError) -> HttpError {
    HttpError::new(HttpErrorKind::Unknown, error)
}

pub(super) fn for_library(error: impl Error + Send + Sync + 'static) -> object_store::Error {
    object_store::Error::Generic { store: "store", source: Box::new(error) }
}

pub(super) fn header<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name)?.to_str().ok()
}

/// The texts of the elements with this name in XML.
pub(super) fn elements<'a>(xml: &'a str, name: &'a str) -> impl Iterator<Item = &'a str> {
    xml.split('<').filter_map(move |element| element.strip_prefix(name)?.strip_prefix('>'))
}

/// What the transport has found, if the error is one of its own.
pub(super) fn failed(error: &object_store::Error) -> StoreError {
    let mut chain = std::iter::successors(Some(error as &dyn Error), |it| (*it).source());
    // The text may contain the name of a topic, so no word in it is taken for a code.
    let other = || Cause::Other.because(shown(&error.to_string()));
    chain.find_map(|it| it.downcast_ref::<StoreError>().cloned()).unwrap_or_else(other)
}

/// A short line without control characters.
fn shown(text: &str) -> String {
    text.chars().take(300).map(|it| if it.is_control() { ' ' } else { it }).collect()
}
