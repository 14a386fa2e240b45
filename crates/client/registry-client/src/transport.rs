//! Sends a request to the nodes of a registry in turn, until one of them gives a final answer.

use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use net::tls::ClientTls;
use schemas::json::{Comments, Json};
use tokio::time::{Instant, sleep};
use types::Backoff;
use web::client::header::{self, HeaderMap, HeaderValue};
use web::client::{
    Client, Full, HttpAddress, Method, Pool, ProxySettings, Reach, Request, RequestError, StatusCode,
};

use crate::entities::{number, text};
use crate::error::{Outcome, RegistryError};
use crate::settings::Settings;

const MEDIA_TYPE: &str = "application/vnd.schemaregistry.v1+json";
/// Enough for the names of several hundred thousand subjects.
const ANSWER_BYTES_MAX: usize = 32 << 20;
const NO_LEADER: i32 = 50004;

pub(crate) struct Transport {
    pub settings: Settings,
    /// One for each address.
    pools: Vec<Pool<Full<Bytes>>>,
    /// The index of the node that answered last.
    preferred: AtomicUsize,
}

pub(crate) struct Call {
    pub method: Method,
    /// With the query, and encoded.
    pub path: String,
    pub body: Bytes,
    pub authorization: Option<HeaderValue>,
}

impl Settings {
    /// The connections for each of [`Self::urls`], for the client of another service that takes the same settings.
    ///
    /// # Errors
    /// If the certificates or the proxy cannot be used.
    #[doc(hidden)]
    pub fn pools(&self) -> Result<Vec<Pool<Full<Bytes>>>, RegistryError> {
        let pool = |address: &HttpAddress| {
            let tls =
                address.has_tls.then(|| ClientTls::new(self.tls.clone(), io::Clock::System)).transpose();
            let proxy = self.proxy.clone().unwrap_or_else(ProxySettings::of_process).on_the_way_to(address);
            let client = Client {
                tls: tls.map_err(|error| RegistryError::setting("schema.registry.ssl.*", &error))?,
                proxy: proxy.map_err(|reason| RegistryError::setting("https_proxy", &reason))?,
                reach: Reach::Services,
                connect_timeout: self.connect_timeout,
                answer_timeout: self.answer_timeout,
            };
            Ok(Pool::new(client, address.clone(), ANSWER_BYTES_MAX))
        };
        self.addresses.iter().map(pool).collect()
    }
}

impl Transport {
    pub fn new(settings: Settings) -> Outcome<Self> {
        let pools = settings.pools()?;
        Ok(Self { settings, pools, preferred: AtomicUsize::new(0) })
    }

    pub async fn send(&self, call: &Call) -> Outcome<Json> {
        let (began, first) = (Instant::now(), self.preferred.load(Ordering::Relaxed));
        let backoff = Backoff { first: self.settings.retry_wait, max: std::time::Duration::MAX };
        let (mut retries, mut wait, mut of_reached_node) = (self.settings.retries, backoff.first, None);
        loop {
            let mut unreachable = Vec::new();
            let mut pause = wait;
            for node in (first..self.pools.len()).chain(0..first) {
                match self.send_to(node, call).await {
                    Err(RegistryError::Unreachable(reason)) => unreachable.push(reason),
                    Err(error) if call.is_repeated_after(&error) => {
                        pause = pause.max(error.retry_after().unwrap_or_default());
                        of_reached_node = Some(error);
                    }
                    answer => {
                        self.preferred.store(node, Ordering::Relaxed);
                        return answer;
                    }
                }
            }
            if retries == 0 || began.elapsed().saturating_add(pause) >= self.settings.answer_timeout {
                // `Unreachable` promises that nothing was done, so any other error comes first.
                return Err(
                    of_reached_node.unwrap_or_else(|| RegistryError::Unreachable(unreachable.join("; ")))
                );
            }
            tracing::debug!(path = call.path, "a request to the schema registry is repeated");
            sleep(pause).await;
            (retries, wait) = (retries - 1, backoff.after(wait));
        }
    }

    async fn send_to(&self, node: usize, call: &Call) -> Outcome<Json> {
        let (address, pool) = (&self.settings.addresses[node], &self.pools[node]);
        let mut request = Request::builder()
            .method(&call.method)
            .uri(format!("{}{}", address.path, call.path))
            .header(header::ACCEPT, MEDIA_TYPE)
            .header(header::CONTENT_TYPE, MEDIA_TYPE)
            .header("confluent-accept-unknown-properties", "true");
        let authorization = call.authorization.clone().map(|value| ("authorization", value));
        for (name, value) in self.settings.headers.iter().chain(&authorization) {
            request = request.header(*name, value);
        }
        let request = request
            .body(Full::new(call.body.clone()))
            .map_err(|_| RegistryError::Schema("the name of its subject is too long".to_owned()))?;
        let failed = |error: RequestError| match &error {
            RequestError::Unreachable(reason) => RegistryError::Unreachable(format!("{address}: {reason}")),
            RequestError::TooLong(_) => RegistryError::Malformed(error.to_string()),
            _ if error.is_unsent() => RegistryError::Unreachable(format!("{address}: {error}")),
            _ => RegistryError::Unanswered(format!("{address}: {error}")),
        };
        let response =
            if call.may_arrive_twice() { pool.send(request).await } else { pool.send_once(request).await };
        let (head, body) = response.map_err(failed)?.into_parts();
        answer(address, head.status, &head.headers, &body.whole().await.map_err(failed)?)
    }
}

impl Call {
    /// A second deletion would report an error, or delete the next latest version. A second registration finds the first.
    fn may_arrive_twice(&self) -> bool {
        self.method != Method::DELETE
    }

    fn is_repeated_after(&self, error: &RegistryError) -> bool {
        match error {
            RegistryError::Refused { status: 429, .. } | RegistryError::Refused { code: NO_LEADER, .. } => {
                true
            }
            _ => error.is_passing() && self.may_arrive_twice(),
        }
    }
}

fn answer(address: &HttpAddress, status: StatusCode, headers: &HeaderMap, body: &[u8]) -> Outcome<Json> {
    let json = str::from_utf8(body).ok().and_then(|body| Json::parse(body, Comments::Refused).ok());
    if status.is_success() {
        return json.ok_or_else(|| RegistryError::Malformed(format!("{address} does not respond with JSON")));
    }
    let json = json.unwrap_or(Json::Null);
    let message = text(&json, "message").unwrap_or_else(|_| format!("{address} responds with {status}"));
    let code = number(&json, "error_code").unwrap_or(status.as_u16().into());
    Err(RegistryError::refused(status, headers, code, &message))
}
