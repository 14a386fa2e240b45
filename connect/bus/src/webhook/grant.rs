//! The request for a token, and its answer: the grant `client_credentials` of RFC 6749.

use std::time::Duration;

use bytes::Bytes;
use event_rules::{media_type, names_json};
use http_service::escaped;
use serde_json::{Value, json};
use web::access::Credentials;
use web::client::Request;
use web::client::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE, HeaderValue};

use super::form::{basic, encoded, header_name, header_value};
use crate::event::JSON;
use crate::model::Login;

const TOKEN_SECONDS_MAX: u64 = 3600;

pub(super) fn request(path: &str, login: &Login) -> Result<Request<Bytes>, String> {
    let Login::OAuth { client_id, client_secret, parameters, headers, .. } = login else {
        unreachable!("only this login has an issuer")
    };
    let mut request = Request::post(encoded(path))
        .header(AUTHORIZATION, basic(&escaped(client_id), &escaped(client_secret))?)
        .header(ACCEPT, JSON)
        .header(CONTENT_TYPE, "application/x-www-form-urlencoded")
        .body(())
        .map_err(|error| error.to_string())?;
    for (name, value) in headers {
        request.headers_mut().insert(header_name(name)?, header_value(name, value)?);
    }
    let mut form = parameters.clone();
    form.entry("grant_type".into()).or_insert_with(|| "client_credentials".into());
    let pairs = form.iter().map(|(name, value)| format!("{}={}", escaped(name), escaped(value)));
    let body = match request.headers()[CONTENT_TYPE].to_str().is_ok_and(|it| names_json(&media_type(it))) {
        true => json!(form).to_string(),
        false => Vec::from_iter(pairs).join("&"),
    };
    Ok(request.map(|()| body.into()))
}

/// The header `Authorization` for the token in an answer, and its lifetime.
pub(super) fn token(body: &[u8]) -> Option<(HeaderValue, Duration)> {
    let granted: Value = serde_json::from_slice(body).ok()?;
    let token = Credentials::Token(granted["access_token"].as_str()?.into()).header()?;
    let seconds = granted["expires_in"].to_string().trim_matches('"').parse().unwrap_or(u64::MAX);
    Some((token, Duration::from_secs(seconds.min(TOKEN_SECONDS_MAX))))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::names::new_id;

    #[test]
    fn the_body_has_the_declared_type() {
        for (kind, body) in [
            ("application/x-www-form-urlencoded; charset=utf-8", "grant_type=client_credentials"),
            (JSON, r#"{"grant_type":"client_credentials"}"#),
        ] {
            let headers = json!({ "Content-Type": kind });
            let login = json!({ "oauth": { "url": "", "client_id": "a", "client_secret": new_id(), "headers": headers } });
            let request = request("/", &serde_json::from_value(login).unwrap()).unwrap();
            assert_eq!(Vec::from_iter(request.headers().get_all(CONTENT_TYPE)), [kind]);
            assert_eq!(request.body(), body);
        }
    }
}
