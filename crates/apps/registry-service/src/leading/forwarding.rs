//! A request on its way to the leader, which may be a node of Confluent's registry.

use std::time::Duration;

use bytes::Bytes;
use net::tls::ClientTls;
use registry::{RegistryError, parse_json};
use tokio::time::{Instant, timeout_at};
use web::client::{Client, Full, HttpAddress, Pool, Reach, RequestError};
use web_api::{Request, Response, header};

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

/// Whether another node has sent this request. It is not forwarded again, so that it cannot go round in circles.
pub(super) fn is_forwarded(request: &Request) -> bool {
    request.header(FORWARDED).is_some_and(|value| value.eq_ignore_ascii_case("true"))
}

/// Sends the request once, with the credentials of its user.
pub(super) async fn send(
    settings: &Settings,
    leader: &str,
    request: &Request,
    body: &Bytes,
    deadline: Instant,
) -> Outcome {
    let failed = |reason: &str| Error::from(RegistryError::Forwarding(format!("{leader}: {reason}")));
    let pool = match pool(settings, leader, request).await {
        Ok(pool) => pool,
        Err(reason) => return Outcome::Impossible(failed(&reason)),
    };
    match timeout_at(deadline, exchange(&pool, request, body)).await {
        Ok(Ok(outcome)) => outcome,
        Ok(Err(error)) if error.is_unsent() => Outcome::Undone(failed(&error.to_string())),
        Ok(Err(error)) => Outcome::Unknown(failed(&format!("{error}; the write may have taken effect"))),
        Err(_) => Outcome::Unknown(failed("no answer in time; the write may still take effect")),
    }
}

/// Writes are rare, so each reads the certificates again, and renewed ones apply at once.
async fn pool(settings: &Settings, leader: &str, request: &Request) -> Result<Pool<Full<Bytes>>, String> {
    let address = HttpAddress::parse(leader).map_err(|error| error.to_string())?;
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
) -> Result<Outcome, RequestError> {
    let mut copy = web::client::Request::builder()
        .method(&request.method)
        .uri(&request.uri)
        .header(FORWARDED, "true")
        .header(header::CONTENT_TYPE, MEDIA_TYPES[0]);
    for name in ["authorization", "accept", "x-request-id", ALL_FIELDS] {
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
