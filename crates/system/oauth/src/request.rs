//! One request to the service, and the content of its answer.

use bytes::Bytes;
use http_body_util::Full;
use hyper::{Request, StatusCode, header};
use serde_json::Value;
use web::client::{Client, HttpAddress, RequestError};

/// Statuses after which the same request has no better chance. Kafka has the same list.
const FINAL: &[u16] = &[400, 401, 402, 403, 404, 405, 406, 407, 409, 410, 411, 412, 413, 414, 415, 501, 505];

/// Why there is no answer that can be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum ServiceError {
    #[error(transparent)]
    Request(#[from] RequestError),
    #[error("it redirects to another address (status {0}), which is not followed: set the final one")]
    Redirect(u16),
    #[error("it responds with status {status}{reason}")]
    Status { status: u16, reason: String },
}

impl ServiceError {
    /// Whether another try has no better chance.
    pub(crate) fn is_final(&self) -> bool {
        match self {
            Self::Status { status, .. } => FINAL.contains(status),
            Self::Redirect(_) | Self::Request(RequestError::Forbidden(_) | RequestError::TooLong(_)) => true,
            Self::Request(_) => false,
        }
    }
}

/// Sends a request, and returns the content of its successful answer.
pub(crate) async fn ask(
    client: &Client,
    address: &HttpAddress,
    mut request: Request<Full<Bytes>>,
) -> Result<Bytes, ServiceError> {
    let headers = request.headers_mut();
    headers.insert(header::ACCEPT, header::HeaderValue::from_static("application/json"));
    headers.insert(header::CACHE_CONTROL, header::HeaderValue::from_static("no-cache"));
    let answer = client.send(address, request).await?;
    match answer.status() {
        StatusCode::OK | StatusCode::CREATED => Ok(answer.into_body()),
        status if status.is_redirection() => Err(ServiceError::Redirect(status.as_u16())),
        status => Err(ServiceError::Status { status: status.as_u16(), reason: reason(answer.body()) }),
    }
}

/// What an error of OAuth (RFC 6749) says, and those of other services. The rest of an answer may contain secrets.
fn reason(body: &[u8]) -> String {
    const CHARS_MAX: usize = 200;
    let Ok(answer) = serde_json::from_slice::<Value>(body) else { return String::new() };
    let texts = ["error", "error_description", "errorCode", "errorSummary"];
    let texts = texts.iter().filter_map(|name| answer.get(name)?.as_str());
    let text: String = texts.collect::<Vec<_>>().join(": ").chars().take(CHARS_MAX).collect();
    if text.is_empty() { text } else { format!(" ({})", text.escape_debug()) }
}
