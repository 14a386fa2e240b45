//! The request for an event, without its signature and its token.
//!
//! *Invariant:* the text of an event cannot change the host, add a segment, a parameter or a header, or leave a directory.

use std::collections::BTreeMap;

use bytes::Bytes;
use event_rules::{Transform, Trigger};
use http_service::escaped;
use percent_encoding::{AsciiSet, utf8_percent_encode};
use web::access::Credentials;
use web::client::header::{AUTHORIZATION, CONTENT_LENGTH, HeaderName, HeaderValue};
use web::client::{HttpAddress, Method, Request};

use crate::event::{CONTENT_TYPE, HOPS, Message, TRACE, header_text};
use crate::model::{Login, Webhook};

const TEXT_BYTES_MAX: usize = 8192;
const HEADERS_MAX: usize = 64;
const METHODS: [&str; 7] = ["POST", "PUT", "PATCH", "DELETE", "GET", "HEAD", "OPTIONS"];
/// The client sets these, or they would change how a request is framed.
const OWN_HEADERS: &str = "host connection content-length transfer-encoding te trailer upgrade expect user-agent \
                           webhook-id webhook-timestamp webhook-signature milena-hops";
/// With all outside ASCII, what the client would send in a URL although RFC 3986 forbids it.
const UNSAFE: &AsciiSet =
    &AsciiSet::EMPTY.add(b'"').add(b'{').add(b'}').add(b'|').add(b'\\').add(b'^').add(b'`');

pub(crate) struct Form {
    /// Without a path.
    pub address: HttpAddress,
    /// Of the service that issues tokens.
    pub issuer: Option<HttpAddress>,
    method: Method,
    path: String,
    headers: Vec<(HeaderName, String)>,
    encode_headers: Option<bool>,
    login: Option<(HeaderName, HeaderValue)>,
    variables: BTreeMap<String, Transform>,
}

impl Form {
    pub fn new(webhook: &Webhook, variables: &BTreeMap<String, String>) -> Result<Self, String> {
        check_limits(webhook)?;
        let (origin, path) = split(&webhook.url);
        let method =
            METHODS.iter().find(|it| it.eq_ignore_ascii_case(&webhook.method)).and_then(|it| it.parse().ok());
        let mut form = Self {
            address: address(origin).map_err(|reason| format!("url: {reason}"))?,
            issuer: None,
            method: method.ok_or_else(|| format!("method: expected one of {}", METHODS.join(", ")))?,
            path: format!("/{}", path.strip_prefix('/').unwrap_or(path)),
            headers: Vec::new(),
            encode_headers: webhook.encode_headers,
            login: None,
            variables: BTreeMap::new(),
        };
        for (name, value) in &webhook.headers {
            form.headers.push((header_name(name)?, value.clone()));
        }
        for (name, path) in variables {
            let selector =
                Transform::part(path).map_err(|error| format!("the variable {name:.64}: {error}"))?;
            form.variables.insert(name.clone(), selector);
        }
        match &webhook.login {
            Some(Login::Basic { user, password }) => {
                form.login = Some((AUTHORIZATION, basic(user, password)?))
            }
            Some(Login::Header { name, value }) => {
                form.login = Some((header_name(name)?, header_value(name, value)?))
            }
            Some(Login::OAuth { url, headers, .. }) => {
                if headers.len() > HEADERS_MAX {
                    return Err(format!("the headers of oauth: at most {HEADERS_MAX}"));
                }
                for (name, value) in headers {
                    header_name(name).and(header_value(name, value))?;
                }
                form.issuer = Some(address(url).map_err(|it| format!("the url of oauth: {it}"))?)
            }
            None => {}
        }
        form.filled(&Message::default(), &|_| Ok("a".into()))?;
        Ok(form)
    }

    /// The scheme, the host and the port of a URL. The rest can contain a token.
    pub fn origin(url: &str) -> &str {
        split(url).0
    }

    /// Whether the URL depends on the event.
    pub fn has_variable_url(&self) -> bool {
        self.path.contains('<')
    }

    /// `event` gives the JSON in which variables are looked up. Most requests need none.
    pub fn request<'a>(
        &self,
        message: &Message,
        event: &dyn Fn() -> Result<&'a str, String>,
    ) -> Result<Request<Bytes>, String> {
        self.filled(message, &|selector| {
            let json = selector.apply(event()?, Trigger { rule_name: "", rule_arn: "", ingested_ms: 0 });
            let json = json.map_err(|error| error.to_string())?;
            Ok(serde_json::from_str::<Option<String>>(&json)
                .map_or_else(|_| json.to_string(), Option::unwrap_or_default))
        })
    }

    fn filled(&self, message: &Message, select: &Select<'_>) -> Result<Request<Bytes>, String> {
        let path = self.fill(&self.path, select, &|text| Ok(escaped(text)))?;
        let special = |path: &str| {
            path.split('?')
                .take(1)
                .flat_map(|it| it.split('/'))
                .filter(|it| matches!(*it, "" | "." | ".."))
                .count()
        };
        if special(&path) != special(&self.path) {
            return Err("a variable in the path of the URL is missing, empty, . or ..".into());
        }
        let has_body = ![Method::GET, Method::HEAD].contains(&self.method);
        let body = message.value.clone().filter(|_| has_body).unwrap_or_default();
        let mut request = Request::builder().method(&self.method).uri(encoded(&path));
        // The client leaves the length of an empty body out, and servers then answer 411.
        if body.is_empty() && [Method::POST, Method::PUT, Method::PATCH].contains(&self.method) {
            request = request.header(CONTENT_LENGTH, "0");
        }
        let request = request.body(body);
        let mut request =
            request.map_err(|_| "url: it has a character that needs escaping, or an unknown variable")?;
        let headers = request.headers_mut();
        for (name, value) in &message.headers {
            let (name, value) = (String::from_utf8_lossy(name), value.as_deref().unwrap_or_default());
            let (name, text) = match name.strip_prefix("ce_") {
                // Some libraries write it into records, but HTTP's binding forbids it.
                Some("datacontenttype") if message.header(CONTENT_TYPE).is_some() => continue,
                Some("datacontenttype") => (CONTENT_TYPE.into(), String::from_utf8_lossy(value).into()),
                Some(attribute) => (format!("ce-{attribute}"), header_text(value)),
                None if [CONTENT_TYPE, HOPS, "replay-name"].contains(&&*name) => {
                    (name.into(), String::from_utf8_lossy(value).into())
                }
                None if name == TRACE => ("x-amzn-trace-id".into(), header_text(value)),
                None => continue,
            };
            let parsed = HeaderName::try_from(&name).ok().filter(|_| headers.len() < 2 * HEADERS_MAX);
            headers.insert(
                parsed.ok_or("the event has too many attributes, or one with a forbidden name")?,
                header_value(&name, &text)?,
            );
        }
        for (name, text) in &self.headers {
            let text = self.fill(text, select, &|value| self.in_header(name, value))?;
            headers.insert(name, header_value(name.as_str(), &text)?);
        }
        self.login.iter().for_each(|(name, value)| drop(headers.insert(name, value.clone())));
        Ok(request)
    }

    /// Receivers decode the headers of CloudEvents, and strip blanks from the ends of all.
    fn in_header(&self, name: &HeaderName, text: &str) -> Result<String, String> {
        let fits = HeaderValue::from_bytes(text.as_bytes()).is_ok() && text.trim_ascii() == text;
        if name.as_str().starts_with("ce-") || self.encode_headers.unwrap_or(!fits) {
            return Ok(header_text(text.as_bytes()));
        }
        fits.then(|| text.into()).ok_or_else(|| {
            format!("the text for the header {name} has a control character, or a blank at one end")
        })
    }

    /// Replaces each `<NAME>` of a known variable.
    fn fill(
        &self,
        text: &str,
        select: &Select<'_>,
        escape: &dyn Fn(&str) -> Result<String, String>,
    ) -> Result<String, String> {
        let mut parts = text.split('<');
        let mut filled = parts.next().unwrap_or_default().to_owned();
        let mut values = BTreeMap::new();
        for part in parts {
            match part.split_once('>').and_then(|(name, rest)| Some((name, self.variables.get(name)?, rest)))
            {
                Some((name, selector, rest)) => {
                    let value =
                        values.entry(name).or_insert_with(|| select(selector).and_then(|it| escape(&it)));
                    filled.extend([value.as_deref().map_err(String::clone)?, rest]);
                }
                None => filled.extend(["<", part]),
            }
            if filled.len() > TEXT_BYTES_MAX {
                return Err(format!("the URL or a header would have more than {TEXT_BYTES_MAX} bytes"));
            }
        }
        Ok(filled)
    }
}

type Select<'a> = dyn Fn(&Transform) -> Result<String, String> + 'a;

fn check_limits(webhook: &Webhook) -> Result<(), &'static str> {
    let checks = [
        (webhook.url.len() <= TEXT_BYTES_MAX, "url: has more than 8192 bytes"),
        (webhook.headers.len() <= HEADERS_MAX, "headers: at most 64"),
        (webhook.rate.is_none_or(|rate| (0.001..=1e6).contains(&rate)), "rate: from 0.001 to 1000000"),
        ((1..=256).contains(&webhook.concurrency), "concurrency: from 1 to 256"),
        ((1..=300_000).contains(&webhook.timeout_ms), "timeout_ms: from 1 to 300000"),
        ((1..=604_800_000).contains(&webhook.max_age_ms), "max_age_ms: from 1 to 604800000, which is a week"),
        (webhook.max_attempts != Some(0), "max_attempts: at least 1"),
    ];
    checks.into_iter().try_for_each(|(holds, rule)| holds.then_some(()).ok_or(rule))
}

pub(super) fn encoded(path: &str) -> String {
    utf8_percent_encode(path, UNSAFE).to_string()
}

fn split(url: &str) -> (&str, &str) {
    let host = url.find("://").map_or(0, |at| at + 3);
    url.split_at(url[host..].find(['/', '?', '#']).map_or(url.len(), |at| host + at))
}

fn address(url: &str) -> Result<HttpAddress, String> {
    let address = HttpAddress::parse(url).map_err(|error| error.to_string())?;
    let port = split(url).0.rsplit(['/', ']']).next().and_then(|host| host.split_once(':'));
    match port.is_none_or(|(_, port)| port.parse() == Ok(address.port)) {
        true => Ok(address),
        false => Err("its port is no number up to 65535".into()),
    }
}

pub(super) fn header_name(name: &str) -> Result<HeaderName, String> {
    let parsed = HeaderName::try_from(name).ok();
    let free = parsed.filter(|name| OWN_HEADERS.split(' ').all(|own| own != name));
    free.ok_or_else(|| format!("a rule cannot set the header {name:.64}"))
}

pub(super) fn header_value(name: &str, text: &str) -> Result<HeaderValue, String> {
    let value = HeaderValue::from_bytes(text.as_bytes()).ok().filter(|value| value.len() <= TEXT_BYTES_MAX);
    value.ok_or_else(|| {
        format!("the header {name:.64} has a control character, or more than {TEXT_BYTES_MAX} bytes")
    })
}

pub(super) fn basic(user: &str, password: &str) -> Result<HeaderValue, &'static str> {
    let login = Credentials::Password { user: user.into(), password: password.into() };
    login.header().ok_or("the user of a login cannot have a colon")
}

#[cfg(test)]
#[path = "form_test.rs"]
mod tests;
