//! A request after its route and its user are found.

use client::admin::Admin;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, PercentEncode, utf8_percent_encode};
use serde::de::DeserializeOwned;
use types::text::without_bom;
use web_api::{Parameters, Request, Response, StatusCode};

use crate::error::{ApiError, Code, Result};
use crate::json::{Json, ToJson};
use crate::user::User;

pub(crate) const JSON: &str = "application/json";
pub(crate) const NDJSON: &str = "application/x-ndjson";
pub(crate) const EVENTS: &str = "text/event-stream";
pub(crate) const V2_JSON: &str = "application/vnd.kafka.v2+json";

/// What a handler returns.
pub(crate) type Answer = Result<Response>;

/// What a handler gets.
pub(crate) struct Call {
    pub(crate) user: User,
    pub(crate) request: Request,
    pub(crate) path: Parameters,
    pub(crate) query: Parameters,
    /// The type of a response with one JSON text.
    pub(crate) media_type: &'static str,
}

impl Call {
    pub(crate) fn admin(&self) -> &Admin {
        self.user.login.admin()
    }

    /// The topic in the path.
    pub(crate) fn topic(&self) -> &str {
        self.path.text("topic")
    }

    /// Reads a JSON body; `None` if it is empty or null.
    pub(crate) async fn optional_body<T: DeserializeOwned>(&mut self) -> Result<Option<T>> {
        match without_bom(&self.request.whole_body().await?).trim_ascii() {
            [] => Ok(None),
            body => serde_json::from_slice(body).map_err(unreadable),
        }
    }

    /// Reads a JSON body.
    pub(crate) async fn body<T: DeserializeOwned>(&mut self) -> Result<T> {
        self.optional_body().await?.ok_or_else(|| Code::InvalidBody.because("the request needs a body"))
    }

    pub(crate) fn ok(&self, body: &dyn ToJson) -> Answer {
        Ok(self.respond(StatusCode::OK, body))
    }

    pub(crate) fn respond(&self, status: StatusCode, body: &dyn ToJson) -> Response {
        let mut body = Json::of(body).0;
        body.push(b'\n');
        Response::new(status, self.media_type, body)
    }

    /// The URL of this server in links, without a final slash.
    pub(crate) fn base_url(&self) -> String {
        self.user.settings().advertised_url.clone().unwrap_or_else(|| {
            let scheme = if self.request.has_tls { "https" } else { "http" };
            // A list repeats the host in each link, so its length is limited to that of a name in DNS with a port.
            let host = self.request.header("host").filter(|host| host.len() < 260);
            format!("{scheme}://{}", host.unwrap_or("localhost"))
        })
    }
}

pub(crate) fn no_content() -> Answer {
    Ok(Response::empty(StatusCode::NO_CONTENT))
}

/// A name as a part of a URL.
pub(crate) fn escaped(name: &str) -> PercentEncode<'_> {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'*');
    utf8_percent_encode(name, RESERVED)
}

fn unreadable(error: serde_json::Error) -> ApiError {
    let code = if error.is_data() { Code::InvalidBody } else { Code::BadRequest };
    code.because(error).about("the body")
}
