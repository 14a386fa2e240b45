//! The REST API of Kubernetes, with the token of this pod.

use std::time::Duration;

use bytes::Bytes;
use connection::block_on;
use net::tls::{ClientTls, TlsSettings};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value;
use terminal::failure::Failure;
use tokio::runtime::Runtime;
use tokio::time::Instant;
use web::client::{Client, Full, HttpAddress, Method, Reach, Request, StatusCode, header};

use super::{pause, stopped};

const ACCOUNT: &str = "/var/run/secrets/kubernetes.io/serviceaccount";
const TIMEOUT: Duration = Duration::from_secs(5);
/// How long a request is repeated while the API server is away, as during its own upgrade.
const OUTAGE_MAX: Duration = Duration::from_secs(60);
/// An answer may have 1 MiB, and an object with its settings some tens of KiB.
const PAGE_OBJECTS: u32 = 8;

/// A kind of objects: its API group, and its name in paths.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Kind(&'static str, &'static str);

pub(super) const CLAIMS: Kind = Kind("api", "persistentvolumeclaims");
pub(super) const CONFIG_MAPS: Kind = Kind("api", "configmaps");
pub(super) const LEASES: Kind = Kind("apis/coordination.k8s.io", "leases");
pub(super) const MACHINES: Kind = Kind("api", "nodes");
pub(super) const PODS: Kind = Kind("api", "pods");
pub(super) const SECRETS: Kind = Kind("api", "secrets");
pub(super) const STATEFUL_SETS: Kind = Kind("apis/apps", "statefulsets");

/// A client for the namespace of this pod.
pub(super) struct Api {
    runtime: Runtime,
    client: Client,
    address: HttpAddress,
    namespace: String,
}

/// The answer to a request.
pub(super) struct Answer {
    pub(super) status: StatusCode,
    pub(super) body: Value,
    request: String,
}

impl Answer {
    /// The body of a success.
    pub(super) fn accepted(self) -> Result<Value, Failure> {
        match self.status.is_success() {
            true => Ok(self.body),
            false => Err(stopped(format!("Kubernetes rejects {}: {}", self.request, self.message()))),
        }
    }

    /// The body of a success, or `None` for one of these statuses.
    pub(super) fn unless(self, expected: &[StatusCode]) -> Result<Option<Value>, Failure> {
        if expected.contains(&self.status) { Ok(None) } else { self.accepted().map(Some) }
    }

    pub(super) fn message(&self) -> &str {
        self.body["message"].as_str().unwrap_or(self.status.as_str())
    }
}

impl Api {
    pub(super) fn of_pod() -> Result<Self, Failure> {
        let variable = |name| {
            std::env::var(name).map_err(|_| stopped(format!("{name} is not set: this command runs in a pod")))
        };
        let (host, port) = (variable("KUBERNETES_SERVICE_HOST")?, variable("KUBERNETES_SERVICE_PORT")?);
        let host = if host.contains(':') { format!("[{host}]") } else { host };
        let trust = |key: &str| match key {
            "ssl.truststore.type" => Some("PEM".to_owned()),
            "ssl.truststore.location" => Some(format!("{ACCOUNT}/ca.crt")),
            _ => None,
        };
        let tls = TlsSettings::read(trust).and_then(|it| ClientTls::new(it, io::Clock::System));
        let client = Client {
            tls: Some(tls.map_err(stopped)?),
            proxy: None,
            reach: Reach::Services,
            connect_timeout: TIMEOUT,
            answer_timeout: TIMEOUT,
        };
        let address = HttpAddress::parse(&format!("https://{host}:{port}")).map_err(stopped)?;
        Ok(Self { runtime: connection::runtime()?, client, address, namespace: of_account("namespace")? })
    }

    /// `None` if there is no such object.
    pub(super) fn get(&self, kind: Kind, name: &str) -> Result<Option<Value>, Failure> {
        self.send(Method::GET, kind, &format!("/{name}"), None)?.unless(&[StatusCode::NOT_FOUND])
    }

    /// The objects with these labels, such as `app=kafka`.
    pub(super) fn list(&self, kind: Kind, selector: &str) -> Result<Vec<Value>, Failure> {
        let encoded = |text| utf8_percent_encode(text, NON_ALPHANUMERIC).to_string();
        let first = format!("?limit={PAGE_OBJECTS}&labelSelector={}", encoded(selector));
        let (mut all, mut query) = (Vec::new(), first.clone());
        loop {
            let mut page = self.send(Method::GET, kind, &query, None)?.accepted()?;
            all.append(page["items"].as_array_mut().unwrap_or(&mut Vec::new()));
            match text(&page, "/metadata/continue") {
                "" => return Ok(all),
                next => query = format!("{first}&continue={}", utf8_percent_encode(next, NON_ALPHANUMERIC)),
            }
        }
    }

    /// Creates an object, or replaces the one that was read with this `resourceVersion`.
    pub(super) fn write(&self, kind: Kind, object: &Value) -> Result<Answer, Failure> {
        match text(object, "/metadata/resourceVersion") {
            "" => self.send(Method::POST, kind, "", Some(object)),
            _ => self.send(Method::PUT, kind, &format!("/{}", name(object)), Some(object)),
        }
    }

    /// `rest` follows the path of the kind. A PATCH is a merge patch.
    pub(super) fn send(
        &self,
        method: Method,
        kind: Kind,
        rest: &str,
        body: Option<&Value>,
    ) -> Result<Answer, Failure> {
        let Kind(group, plural) = kind;
        let scope = if kind == MACHINES { String::new() } else { format!("/namespaces/{}", self.namespace) };
        let path = format!("/{group}/v1{scope}/{plural}{rest}");
        let content_type =
            if method == Method::PATCH { "application/merge-patch+json" } else { "application/json" };
        let (content, began) = (Bytes::from(body.map(Value::to_string).unwrap_or_default()), Instant::now());
        loop {
            // The kubelet replaces the token before it expires.
            let request = Request::builder()
                .method(method.clone())
                .uri(&path)
                .header(header::AUTHORIZATION, format!("Bearer {}", of_account("token")?))
                .header(header::CONTENT_TYPE, content_type)
                .body(Full::new(content.clone()));
            let answer = block_on(&self.runtime, self.client.send(&self.address, request.map_err(stopped)?));
            let is_away = answer.as_ref().map_or(true, |it| it.status().as_u16() > 500);
            if !is_away || began.elapsed() > OUTAGE_MAX {
                let answer = answer.map_err(|error| stopped(format!("the API server: {error}")))?;
                let body = serde_json::from_slice(answer.body()).unwrap_or_default();
                return Ok(Answer {
                    status: answer.status(),
                    body,
                    request: format!("{method} {plural}{rest}"),
                });
            }
            pause();
        }
    }

    /// The first line of a page without TLS, such as that of a probe.
    pub(super) fn page(&self, host: &str, port: u16, path: &str) -> Option<String> {
        let address = HttpAddress { has_tls: false, host: host.to_owned(), port, path: path.to_owned() };
        let client = Client { tls: None, connect_timeout: TIMEOUT / 5, ..self.client.clone() };
        let request = Request::get(path).body(Full::default()).ok()?;
        let answer = block_on(&self.runtime, client.send(&address, request)).ok()?;
        Some(String::from_utf8_lossy(answer.body()).lines().next()?.to_owned())
    }
}

fn of_account(file: &str) -> Result<String, Failure> {
    let read = std::fs::read_to_string(format!("{ACCOUNT}/{file}"));
    Ok(read.map_err(|error| stopped(format!("{ACCOUNT}/{file}: {error}")))?.trim().to_owned())
}

/// The text at a JSON pointer; empty if there is none.
pub(super) fn text<'a>(object: &'a Value, pointer: &str) -> &'a str {
    object.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
}

/// The list at a JSON pointer; empty if there is none.
pub(super) fn items<'a>(object: &'a Value, pointer: &str) -> &'a [Value] {
    object.pointer(pointer).and_then(Value::as_array).map_or(&[], Vec::as_slice)
}

pub(super) fn name(object: &Value) -> &str {
    text(object, "/metadata/name")
}
