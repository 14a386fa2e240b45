//! A request on its way to the leader, which may be a node of Confluent's registry.

use std::net::IpAddr;
use std::time::Duration;

use bytes::Bytes;
use net::tls::ClientTls;
use registry::{RegistryError, parse_json};
use tokio::net::lookup_host;
use tokio::time::timeout_at;
use web::client::{Client, Full, HttpAddress, Pool, Reach, RequestError};
use web_api::{Request, Response, header};

use super::Write;
use crate::call::{ALL_FIELDS, MEDIA_TYPES};
use crate::error::Error;
use crate::settings::Settings;

const FORWARDED: &str = "x-forward";
const CONNECT_TIME: Duration = Duration::from_secs(5);
/// A response can have a schema with all its references inside.
const RESPONSE_BYTES_MAX: usize = 64 << 20;

/// What has become of a forwarded request.
pub(super) enum Outcome {
    Answered(Response),
    /// The leader has not carried it out.
    Undone(Error),
    /// The leader may have carried it out.
    Unknown(Error),
    /// The settings do not allow a request to this leader.
    Impossible(Error),
}

/// What happens to the header `Authorization`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Login {
    Passed,
    /// This node has no logins, so the leader probably needs none.
    LeftOut,
}

impl Login {
    /// Without TLS, a login goes only to addresses from which this node would accept one.
    fn without_tls(http: &web_api::Settings, leader: &[IpAddr]) -> Result<Self, &'static str> {
        if leader.iter().all(|address| http.takes_credentials_from(*address)) {
            Ok(Self::Passed)
        } else if http.has_logins {
            Err(
                "credentials go to another machine only with TLS, milena.trusted.proxies or milena.cleartext.logins",
            )
        } else {
            Ok(Self::LeftOut)
        }
    }
}

/// Whether another node has sent this request. It is not forwarded again, so that it cannot go round in circles.
pub(super) fn is_forwarded(request: &Request) -> bool {
    request.header(FORWARDED).is_some_and(|value| value.eq_ignore_ascii_case("true"))
}

/// Sends the request once, with the credentials of its user. `http` has the settings of this node's server.
pub(super) async fn send(
    settings: &Settings,
    http: &web_api::Settings,
    leader: &str,
    write: &Write<'_>,
) -> Outcome {
    let &Write { request, body, deadline, .. } = write;
    let failed = |reason: &str| Error::from(RegistryError::Forwarding(format!("{leader}: {reason}")));
    let address = match HttpAddress::parse(leader) {
        Ok(address) => address,
        Err(error) => return Outcome::Impossible(failed(&error.to_string())),
    };
    let pool = match pool(settings, address.clone(), request).await {
        Ok(pool) => pool,
        Err(reason) => return Outcome::Impossible(failed(&reason)),
    };
    let login = if address.has_tls || !request.headers.contains_key(header::AUTHORIZATION) {
        Login::Passed
    } else {
        let Ok(Ok(found)) = timeout_at(deadline, lookup_host((address.host, address.port))).await else {
            return Outcome::Undone(failed("its name cannot be resolved"));
        };
        match Login::without_tls(http, &Vec::from_iter(found.map(|socket| socket.ip()))) {
            Ok(login) => login,
            Err(reason) => return Outcome::Impossible(failed(reason)),
        }
    };
    match timeout_at(deadline, exchange(&pool, request, body, login)).await {
        Ok(Ok(outcome)) => outcome,
        Ok(Err(error)) if error.is_unsent() => Outcome::Undone(failed(&error.to_string())),
        Ok(Err(error)) => Outcome::Unknown(failed(&format!("{error}; the write may have taken effect"))),
        Err(_) => Outcome::Unknown(failed("no response in time; the write may still take effect")),
    }
}

/// Writes are rare, so each reads the certificates again, and renewed ones apply at once.
async fn pool(
    settings: &Settings,
    address: HttpAddress,
    request: &Request,
) -> Result<Pool<Full<Bytes>>, String> {
    if request.has_tls && !address.has_tls {
        return Err("a request that came with TLS is not passed on without it".to_owned());
    }
    let mut tls = None;
    if address.has_tls {
        let settings = settings.leader_tls.clone();
        let loaded = io::Blocking::Threads.run(|| ClientTls::new(settings, io::Clock::System)).await;
        tls = Some(loaded.map_err(|error| error.to_string())?);
    }
    let client = Client {
        tls,
        proxy: None,
        reach: Reach::Services,
        connect_timeout: CONNECT_TIME,
        answer_timeout: settings.request_time,
    };
    Ok(Pool::new(client, address, RESPONSE_BYTES_MAX))
}

async fn exchange(
    pool: &Pool<Full<Bytes>>,
    request: &Request,
    body: &Bytes,
    login: Login,
) -> Result<Outcome, RequestError> {
    let mut copy = web::client::Request::builder()
        .method(&request.method)
        .uri(&request.uri)
        .header(FORWARDED, "true")
        .header(header::CONTENT_TYPE, MEDIA_TYPES[0]);
    let authorization = (login == Login::Passed).then_some("authorization");
    for name in ["accept", "x-request-id", ALL_FIELDS].into_iter().chain(authorization) {
        for value in request.headers.get_all(name) {
            copy = copy.header(name, value);
        }
    }
    let copy = copy.body(Full::new(body.clone())).expect("the parts come from a valid request");
    let (head, content) = pool.send_once(copy).await?.into_parts();
    let content = content.whole().await?;
    let code = || parse_json(&content).ok()?.get("error_code")?.as_i64();
    if head.status.is_server_error() && code() == Some(RegistryError::NoLeader.error_code().into()) {
        return Ok(Outcome::Undone(RegistryError::NoLeader.into()));
    }
    let mut response = Response::new(head.status, MEDIA_TYPES[0], content);
    for name in [header::CONTENT_TYPE, header::RETRY_AFTER, header::WWW_AUTHENTICATE] {
        if let Some(value) = head.headers.get(&name) {
            response.headers.insert(name, value.clone());
        }
    }
    Ok(Outcome::Answered(response))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_login_crosses_the_network_without_tls_only_if_a_setting_allows_it() {
        let [here, trusted, other] = [[127, 0, 0, 1], [192, 0, 2, 1], [192, 0, 2, 2]].map(IpAddr::from);
        let trusted_proxies = vec![web_api::TrustedProxy::parse("192.0.2.1").unwrap()];
        let mut http = web_api::Settings { trusted_proxies, ..Default::default() };
        assert_eq!(Login::without_tls(&http, &[other]), Ok(Login::LeftOut));
        http.has_logins = true;
        assert_eq!(Login::without_tls(&http, &[here, trusted]), Ok(Login::Passed));
        assert!(Login::without_tls(&http, &[here, other]).is_err());
        http.allows_cleartext_logins = true;
        assert_eq!(Login::without_tls(&http, &[other]), Ok(Login::Passed));
    }
}
