//! Responses, and the headers that every response has.

use std::io;

use terminal::failure::{Failure, FailureClass};
use terminal::output::{Format, Report, Value, View};
use web_api::header::{self, HeaderName, HeaderValue};
use web_api::{Response, Sink, StatusCode};

const HEADERS: [(HeaderName, &str); 4] = [
    (
        header::CONTENT_SECURITY_POLICY,
        "default-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'self'",
    ),
    (header::CACHE_CONTROL, "no-store"),
    // The policy is not the stricter `no-referrer`, because browsers would then not send the console's origin when they submit a form. The
    // console refuses a POST without that origin.
    (header::REFERRER_POLICY, "same-origin"),
    // Without this header, nginx would buffer streams.
    (HeaderName::from_static("x-accel-buffering"), "no"),
];

pub(crate) const TEXT: &str = "text/plain; charset=utf-8";
pub(crate) const HTML: &str = "text/html; charset=utf-8";

fn complete(mut response: Response) -> Response {
    for (name, value) in HEADERS {
        response.headers.insert(name, HeaderValue::from_static(value));
    }
    match response.status {
        StatusCode::UNAUTHORIZED => {
            with(response, header::WWW_AUTHENTICATE, "Bearer realm=\"Milena console\"")
        }
        StatusCode::TOO_MANY_REQUESTS => with(response, header::RETRY_AFTER, "60"),
        _ => response,
    }
}

pub(crate) fn whole(status: StatusCode, content_type: &'static str, body: impl Into<Vec<u8>>) -> Response {
    complete(Response::new(status, content_type, body.into()))
}

pub(crate) fn stream(
    content_type: &'static str,
    write: impl FnOnce(&Sink) -> io::Result<()> + Send + 'static,
) -> Response {
    complete(Response::blocking_stream(content_type, Box::new(write)))
}

pub(crate) fn json(status: StatusCode, value: Value) -> Response {
    whole(status, "application/json", json_text(value))
}

pub(crate) fn json_text(value: Value) -> String {
    Report::one(value, View::Texts(Vec::new())).render(&Format::Json).expect("only a template can fail")
}

pub(crate) fn redirect(href: &str) -> Response {
    with(whole(StatusCode::SEE_OTHER, TEXT, ""), header::LOCATION, href)
}

/// Adds a header, unless the value is not allowed in a header.
pub(crate) fn with(mut response: Response, name: HeaderName, value: &str) -> Response {
    if let Ok(value) = HeaderValue::from_str(value) {
        response.headers.insert(name, value);
    }
    response
}

/// Marks the response as an attachment, so that browsers save the content as `file_name`.
pub(crate) fn download(response: Response, file_name: &str) -> Response {
    let name =
        file_name.replace(|letter: char| !letter.is_ascii_alphanumeric() && !"._-".contains(letter), "_");
    with(response, header::CONTENT_DISPOSITION, &format!("attachment; filename=\"{name}\""))
}

pub(crate) fn status_of(failure: &Failure) -> StatusCode {
    match failure.class() {
        FailureClass::Usage => StatusCode::BAD_REQUEST,
        FailureClass::Denied if failure.is_denied() => StatusCode::FORBIDDEN,
        FailureClass::NotFound => StatusCode::NOT_FOUND,
        FailureClass::Refused => StatusCode::CONFLICT,
        FailureClass::Unsupported => StatusCode::NOT_IMPLEMENTED,
        FailureClass::Denied | FailureClass::Unreachable => StatusCode::BAD_GATEWAY,
        FailureClass::Unanswered => StatusCode::GATEWAY_TIMEOUT,
        FailureClass::Failed | FailureClass::ReaderGone => StatusCode::INTERNAL_SERVER_ERROR,
    }
}

/// Sends a server-sent event. `data` is encoded as a JSON string, so that a line feed in `data` cannot begin another event.
pub(crate) fn event(sink: &Sink, name: &str, data: &str) -> io::Result<()> {
    sink.blocking_send(format!("event: {name}\ndata: {}\n\n", serde_json::Value::from(data)))
}
