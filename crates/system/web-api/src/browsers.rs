//! The checks of `Origin` and `Host`, and CORS. Without the checks, any web page could write to a server on its visitor's machine.

use std::net::SocketAddr;

use hyper::header::{self, HeaderName, HeaderValue};
use hyper::{HeaderMap, Method, StatusCode};
use web::access::OwnHosts;

use crate::refusal::Refusal;
use crate::response::Response;
use crate::settings::{Purpose, Settings};

const ANY: &str = "*";
const FETCH_MODE: HeaderName = HeaderName::from_static("sec-fetch-mode");

/// What a server accepts from browsers.
pub(crate) struct Browsers {
    purpose: Purpose,
    /// `None`: any host is accepted.
    hosts: Option<OwnHosts>,
    origins: Vec<String>,
}

impl Browsers {
    pub(crate) fn new(settings: &Settings, sockets: &[SocketAddr]) -> Self {
        let checks_hosts = !settings.has_logins && !settings.host_names.iter().any(|name| name == ANY);
        Self {
            purpose: settings.purpose,
            hosts: checks_hosts.then(|| OwnHosts::new(sockets, &settings.host_names)),
            origins: settings.origins.clone(),
        }
    }

    /// Checks a request. For that of a web page, returns the value of `Access-Control-Allow-Origin`.
    pub(crate) fn admit(&self, headers: &HeaderMap) -> Result<Option<HeaderValue>, Refusal> {
        if self.purpose == Purpose::Pages {
            return Ok(None);
        }
        // Browsers always send a host; the probes of some load balancers do not.
        if let (Some(hosts), Some(host)) = (&self.hosts, headers.get(header::HOST))
            && !host.to_str().is_ok_and(|host| hosts.contains(host))
        {
            return Err(Refusal::UnknownHost(String::from_utf8_lossy(host.as_bytes()).into_owned()));
        }
        let is_listed =
            |origin: &[u8]| self.origins.iter().any(|it| it.as_bytes().eq_ignore_ascii_case(origin));
        match headers.get(header::ORIGIN) {
            Some(origin) if is_listed(origin.as_bytes()) => Ok(Some(origin.clone())),
            Some(_) if is_listed(ANY.as_bytes()) => Ok(Some(HeaderValue::from_static(ANY))),
            Some(_) => Err(Refusal::ForeignOrigin),
            // A page that loads a URL as an image or a script sends no origin.
            None if headers.get(FETCH_MODE).is_some_and(|mode| mode == "no-cors") => {
                Err(Refusal::ForeignOrigin)
            }
            None => Ok(None),
        }
    }

    /// Adds the headers for browsers to a response. `origin` is the result of [`Self::admit`].
    pub(crate) fn complete(&self, headers: &mut HeaderMap, origin: Option<HeaderValue>) {
        let fixed = HeaderValue::from_static;
        headers.insert(header::X_CONTENT_TYPE_OPTIONS, fixed("nosniff"));
        if !self.origins.is_empty() {
            headers.append(header::VARY, fixed("origin"));
        }
        let Some(origin) = origin else { return };
        // The wildcard for exposed headers does not hold for requests with credentials.
        let names: Vec<_> = headers.keys().map(HeaderName::as_str).collect();
        let names = HeaderValue::try_from(names.join(", ")).expect("names of headers are printable");
        headers.insert(header::ACCESS_CONTROL_EXPOSE_HEADERS, names);
        // Only a page that is listed by name may use a password that the browser remembers.
        if origin != ANY {
            headers.insert(header::ACCESS_CONTROL_ALLOW_CREDENTIALS, fixed("true"));
        }
        headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin);
    }
}

/// The answer if an admitted request only asks what a page may send. Such a request has no credentials.
pub(crate) fn preflight(method: &Method, headers: &HeaderMap) -> Option<Response> {
    if method != Method::OPTIONS {
        return None;
    }
    let asked = headers.get(header::ACCESS_CONTROL_REQUEST_METHOD)?;
    let mut response = Response::empty(StatusCode::NO_CONTENT).with_header("access-control-max-age", "600");
    response.headers.insert(header::ACCESS_CONTROL_ALLOW_METHODS, asked.clone());
    if let Some(names) = headers.get(header::ACCESS_CONTROL_REQUEST_HEADERS) {
        response.headers.insert(header::ACCESS_CONTROL_ALLOW_HEADERS, names.clone());
    }
    Some(response)
}
