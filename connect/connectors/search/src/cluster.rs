//! The nodes of the target. A task uses one of them at a time.

use std::io::Read;
use std::sync::Arc;

use bytes::Bytes;
use connect_model::settings::{Problems, Settings};
use connector::Fault;
use flate2::Compression;
use flate2::bufread::GzEncoder;
use http_service::{KeyNames, ProxyKeys, Service, basic_login};
use web::client::header::{AUTHORIZATION, HeaderMap};
use web::client::{HttpAddress, Method, Response};

const NODES_MAX: usize = 100;
const USER: &str = "connection.username";
const PASSWORD: &str = "connection.password";

#[derive(Clone)]
pub(crate) struct Cluster {
    /// Each has the path below which a proxy serves it.
    nodes: Arc<[(Service, String)]>,
    current: usize,
    compresses: bool,
}

impl Cluster {
    pub(crate) fn read(settings: &Settings, tls_prefix: &'static str) -> Result<Self, Problems> {
        let keys = KeyNames {
            url: "connection.url",
            tls_prefix,
            connect_timeout_ms: "connection.timeout.ms",
            answer_timeout_ms: "read.timeout.ms",
            login: "connection.username, connection.password or the permissions of this user",
            proxy: Some(ProxyKeys {
                address: "proxy.host",
                port: Some("proxy.port"),
                user: "proxy.username",
                password: "proxy.password",
            }),
        };
        let mut headers = HeaderMap::new();
        if settings.optional::<String>(USER)?.or(settings.optional(PASSWORD)?).is_some() {
            headers.insert(AUTHORIZATION, basic_login(settings, USER, PASSWORD)?);
        }
        let urls: Vec<String> = settings.get(keys.url)?;
        let node = |url: &String| {
            let address =
                HttpAddress::parse(url).ok().filter(|_| !url.contains('?') && urls.len() <= NODES_MAX);
            let expected = format!("must be up to {NODES_MAX} HTTP URLs, without credentials or a query");
            let address = address.ok_or_else(|| Problems::of(keys.url, expected))?;
            let base = address.path.trim_end_matches('/').to_owned();
            Ok((Service::new(address, headers.clone(), settings, keys)?, base))
        };
        let nodes = urls.iter().map(node).collect::<Result<_, Problems>>()?;
        Ok(Self { nodes, current: 0, compresses: settings.get("connection.compression")? })
    }

    pub(crate) fn node(&self) -> &Service {
        &self.nodes[self.current].0
    }

    /// Changes to a later node of the list.
    pub(crate) fn advance(&mut self, nodes: usize) {
        self.current = (self.current + nodes) % self.nodes.len();
    }

    /// The answer, whatever its status. The body is empty, JSON, or lines of JSON.
    pub(crate) async fn send(
        &self,
        method: Method,
        path: &str,
        mut body: Vec<u8>,
    ) -> Result<Response<Bytes>, Fault> {
        let (node, base) = &self.nodes[self.current];
        let mut headers = vec![("content-type", "application/json")];
        if self.compresses && !body.is_empty() {
            let plain = std::mem::take(&mut body);
            GzEncoder::new(&plain[..], Compression::fast()).read_to_end(&mut body).expect("a vector grows");
            headers.push(("content-encoding", "gzip"));
        }
        node.send(&method, &format!("{base}{path}"), &headers, body.into()).await
    }
}
