//! What a page returns.

use std::convert::Infallible;
use std::pin::Pin;
use std::task::{Context, Poll};

use bytes::Bytes;
use hyper::body::{Body, Frame, SizeHint};
use hyper::header::{ALLOW, CACHE_CONTROL, CONTENT_TYPE, HeaderValue};
use hyper::{Response, StatusCode};

const TEXT: &str = "text/plain; charset=utf-8";

/// The result of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    /// 200.
    Ok,
    /// 404: there is no such page.
    NotFound,
    /// 405: a page is only read.
    MethodNotAllowed,
    /// 503: the answer is no, for now.
    Unavailable,
}

/// A page, or why there is none.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    /// The result.
    pub status: Status,
    /// The type of the body, with its parameters.
    pub content_type: &'static str,
    /// The body, in parts.
    pub body: Vec<Bytes>,
}

impl Answer {
    /// Plain text.
    pub fn text(status: Status, text: impl Into<String>) -> Self {
        Self { status, content_type: TEXT, body: vec![Bytes::from(text.into())] }
    }
}

impl From<Answer> for Response<Parts> {
    fn from(answer: Answer) -> Self {
        let mut response = Self::new(Parts(answer.body.into_iter()));
        *response.status_mut() = match answer.status {
            Status::Ok => StatusCode::OK,
            Status::NotFound => StatusCode::NOT_FOUND,
            Status::MethodNotAllowed => StatusCode::METHOD_NOT_ALLOWED,
            Status::Unavailable => StatusCode::SERVICE_UNAVAILABLE,
        };
        let headers = response.headers_mut();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static(answer.content_type));
        headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
        if matches!(answer.status, Status::MethodNotAllowed) {
            headers.insert(ALLOW, HeaderValue::from_static("GET, HEAD"));
        }
        response
    }
}

/// The parts of a body that are not sent yet. Each is freed as soon as it is sent.
pub(crate) struct Parts(std::vec::IntoIter<Bytes>);

impl Body for Parts {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        _context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        Poll::Ready(self.0.next().map(|part| Ok(Frame::data(part))))
    }

    fn is_end_stream(&self) -> bool {
        self.0.as_slice().is_empty()
    }

    fn size_hint(&self) -> SizeHint {
        SizeHint::with_exact(self.0.as_slice().iter().map(|part| part.len() as u64).sum())
    }
}
