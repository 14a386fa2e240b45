//! Why a request is not served. The status and the headers are chosen here, the body by the application.

use bytes::Bytes;
use hyper::StatusCode;
use web::access::LoginError;

use crate::response::Response;

/// Why a request is not served. Its text is meant for the client.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// 400, with the reason.
    #[error("{0}")]
    Malformed(String),
    /// 401: the request has no credentials that can be read.
    #[error(
        "authenticate with the header Authorization: Basic for a user and a password, or Bearer for a token"
    )]
    LoginNeeded,
    /// 401, 429 or 503: the credentials give no login.
    #[error(transparent)]
    Login(#[from] LoginError),
    /// 403: the network could read credentials on this connection.
    #[error(
        "authentication from other machines needs TLS, unless the server has milena.trusted.proxies or milena.cleartext.logins"
    )]
    CleartextLogin,
    /// 403: the request comes from a web page whose origin is not listed.
    #[error("the origin of this web page is not in the server's setting access.control.allow.origin")]
    ForeignOrigin,
    /// 403, with the header `Host`.
    #[error(
        "{0:?} is not a known name of this server: add it to milena.host.names, or in a node to milena.registry.host.names, \
         milena.rest.host.names or, for metrics, milena.http.host.names"
    )]
    UnknownHost(String),
    /// 404: no route has this path.
    #[error("there is nothing at this path")]
    NotFound,
    /// 405, with the methods of the path.
    #[error("this path takes only {0}")]
    MethodNotAllowed(String),
    /// 406, with the offered media types.
    #[error("the header Accept allows none of {0}")]
    NotAcceptable(String),
    /// 408: the client is too slow.
    #[error("the body of the request did not arrive in time")]
    TimedOut,
    /// 413, with the limit in bytes.
    #[error("the body of the request, or a line of it, has more than {0} bytes")]
    TooLarge(usize),
    /// 429, with what there is too much of, such as `streams`.
    #[error("the server has too many {0}; retry later")]
    Busy(&'static str),
    /// 500: the handler has panicked.
    #[error("the server has failed; its log tells why")]
    Panicked,
}

impl Refusal {
    /// The status of the response.
    pub fn status(&self) -> StatusCode {
        match self {
            Self::Malformed(_) => StatusCode::BAD_REQUEST,
            Self::LoginNeeded | Self::Login(LoginError::Refused) => StatusCode::UNAUTHORIZED,
            Self::CleartextLogin | Self::ForeignOrigin | Self::UnknownHost(_) => StatusCode::FORBIDDEN,
            Self::NotFound => StatusCode::NOT_FOUND,
            Self::MethodNotAllowed(_) => StatusCode::METHOD_NOT_ALLOWED,
            Self::NotAcceptable(_) => StatusCode::NOT_ACCEPTABLE,
            Self::TimedOut => StatusCode::REQUEST_TIMEOUT,
            Self::TooLarge(_) => StatusCode::PAYLOAD_TOO_LARGE,
            Self::Busy(_) | Self::Login(LoginError::Throttled | LoginError::Full) => {
                StatusCode::TOO_MANY_REQUESTS
            }
            Self::Panicked => StatusCode::INTERNAL_SERVER_ERROR,
            Self::Login(LoginError::Unavailable) => StatusCode::SERVICE_UNAVAILABLE,
        }
    }

    /// A response with this body, and with the status and the headers of the refusal.
    pub fn response(&self, content_type: &'static str, body: impl Into<Bytes>) -> Response {
        self.with_headers(Response::new(self.status(), content_type, body))
    }

    fn with_headers(&self, response: Response) -> Response {
        match self {
            Self::LoginNeeded | Self::Login(LoginError::Refused) => response
                .with_header("www-authenticate", r#"Basic realm="milena", charset="UTF-8""#)
                .with_header("www-authenticate", r#"Bearer realm="milena""#),
            Self::MethodNotAllowed(methods) => response.with_header("allow", methods),
            Self::Login(LoginError::Throttled) => response.with_header("retry-after", "60"),
            Self::Login(LoginError::Unavailable) => response.with_header("retry-after", "15"),
            Self::Busy(_) | Self::Login(LoginError::Full) => response.with_header("retry-after", "1"),
            _ => response,
        }
    }
}
