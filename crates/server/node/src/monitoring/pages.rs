//! The pages by their paths, and the limits of their server.

use std::io::Write;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;
use io::{Blocking, BoxFuture};
use tokio::runtime::Handle;
use tokio::sync::Semaphore;
use tokio::time::timeout;
use web_api::{Method, Refusal, Request, Response, Service, Settings, StatusCode};

use super::health::{self, Health};
use super::readers::Readers;
use super::sources::Sources;

/// The page `/`. A new page needs a line here.
const LIST: &str = "\
/livez       whether the node has to be restarted
/metrics     numbers for Prometheus
/readyz      whether clients can use the node; /readyz?replicas also waits for its replicas
";

/// The page for rolling restarts. As a query, it gets the answer of `/readyz` from a release that lacks it.
const REPLICAS: &str = "/readyz?replicas";

const NEEDS_PASSWORD: &str =
    "This node enforces ACLs, so other machines can read its metrics only if milena.http.password is set.\n";

const TEXT: &str = "text/plain; charset=utf-8";

/// The type of Prometheus' text format.
const METRICS: &str = "text/plain; version=0.0.4; charset=utf-8";

/// How long a request for `/metrics` waits for its page.
const SCRAPE_TIME_MAX: Duration = Duration::from_secs(30);

/// The settings of the server. Requests for these pages are short, and come from programs.
pub(super) fn settings() -> Settings {
    let mut settings = Settings::for_pages();
    settings.limits.head_bytes_max = 16 << 10;
    // No keep-alive: health checks in a shell send a request by hand, and read until the connection ends.
    settings.limits.idle_time = Duration::from_secs(5);
    // Every page is answered within this time.
    settings.limits.half_closed_time = SCRAPE_TIME_MAX;
    settings
}

/// How the page `/metrics` is sent.
#[derive(Clone, Copy)]
enum Encoding {
    Plain,
    Gzip,
}

/// What the server of a node answers.
pub(super) struct Pages {
    health: Arc<Health>,
    sources: Arc<Sources>,
    readers: Readers,
    /// The threads that serve clients.
    threads: Handle,
    /// Waiting scrapes may take half of the connections, so that a stuck disk or a slow reader keeps no probe out.
    scrapes: Semaphore,
}

impl Pages {
    /// Must be called in the runtime that serves clients.
    pub(super) fn new(health: Arc<Health>, sources: Arc<Sources>, readers: Readers) -> Self {
        let scrapes = Semaphore::new(settings().limits.connections_max / 2);
        Self { health, sources, readers, threads: Handle::current(), scrapes }
    }

    async fn page(&self, path: &str, encoding: Encoding) -> Response {
        let page = match path {
            "/" => Ok(text(StatusCode::OK, LIST)),
            "/livez" => health::liveness(&self.threads).await.map(|()| text(StatusCode::OK, "alive\n")),
            "/metrics" => self.metrics(encoding).await,
            REPLICAS => {
                let behind = || self.sources.replicas_behind();
                let ready = self.health.readiness_with_replicas(self.sources.is_fenced(), &behind);
                ready.map(|()| text(StatusCode::OK, "ready\n"))
            }
            "/readyz" => {
                self.health.readiness(self.sources.is_fenced()).map(|()| text(StatusCode::OK, "ready\n"))
            }
            _ => Ok(text(StatusCode::NOT_FOUND, &format!("There is no such page.\n{LIST}"))),
        };
        page.unwrap_or_else(|reason| text(StatusCode::SERVICE_UNAVAILABLE, &format!("{reason}\n")))
    }

    async fn metrics(&self, encoding: Encoding) -> Result<Response, String> {
        let _turn = self.scrapes.try_acquire().map_err(|_| "too many requests wait for this page")?;
        let parts = timeout(SCRAPE_TIME_MAX, self.sources.clone().page()).await;
        let parts = parts.map_err(|_| "the page was not written in time")?;
        let response = match encoding {
            Encoding::Plain => Response::in_parts(StatusCode::OK, METRICS, parts),
            Encoding::Gzip => {
                let packed = Blocking::Threads.run(move || gzip(parts)).await;
                Response::new(StatusCode::OK, METRICS, packed).with_header("content-encoding", "gzip")
            }
        };
        Ok(response.with_header("vary", "accept-encoding"))
    }
}

impl Service for Pages {
    fn answer(self: Arc<Self>, request: Request) -> BoxFuture<'static, Response> {
        Box::pin(async move {
            let encoding = if request.prefers_gzip() { Encoding::Gzip } else { Encoding::Plain };
            let with_replicas = request.query().is_ok_and(|query| query.get("replicas").is_some());
            let path = if with_replicas && request.path() == "/readyz" { REPLICAS } else { request.path() };
            if path == "/metrics" && self.readers.excludes(request.client) {
                return text(StatusCode::FORBIDDEN, NEEDS_PASSWORD);
            }
            if path == "/metrics"
                && let Err(refusal) = self.readers.admit(&request)
            {
                return self.refuse(refusal);
            }
            let response = match request.method {
                Method::GET | Method::HEAD => self.page(path, encoding).await,
                _ => Refusal::MethodNotAllowed("GET, HEAD".to_owned())
                    .response(TEXT, "Pages can only be read: use GET.\n"),
            };
            response.with_header("cache-control", "no-store")
        })
    }

    fn answers_half_closed(&self, _: &Request) -> bool {
        true
    }

    fn is_probe(&self, path: &str) -> bool {
        matches!(path, "/livez" | "/readyz")
    }

    fn refuse(&self, refusal: Refusal) -> Response {
        refusal.response(TEXT, format!("{refusal}\n"))
    }
}

fn gzip(parts: Vec<Bytes>) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    for part in parts {
        encoder.write_all(&part).expect("a vector grows");
    }
    encoder.finish().expect("a vector grows")
}

fn text(status: StatusCode, text: &str) -> Response {
    Response::new(status, TEXT, text.to_owned())
}

#[cfg(test)]
mod tests {
    use std::task::{Context, Waker};

    use config::NodeConfig;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn scrapes_that_wait_for_slow_readers_are_limited_in_number_and_time() {
        let mut properties = NodeConfig::embedded_defaults();
        properties.set("log.dirs", "/data");
        let (config, _) =
            NodeConfig::from_properties(properties, "localhost").expect("the settings are valid");
        let pages = Pages::new(Arc::default(), Arc::new(Sources::new(&config.monitoring)), Readers::All);
        let mut unread = Vec::new();
        for _ in 0..super::super::sources::PAGES_MAX {
            unread.push(pages.metrics(Encoding::Plain).await.unwrap());
        }
        let mut waiting: Vec<_> =
            (0..64).map(|_| Box::pin(pages.page("/metrics", Encoding::Plain))).collect();
        for scrape in &mut waiting {
            assert!(scrape.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending());
        }
        assert!(pages.metrics(Encoding::Plain).await.is_err_and(|reason| reason.contains("too many")));
        assert_eq!(pages.page("/livez", Encoding::Plain).await.status, StatusCode::OK);
        for scrape in waiting {
            assert_eq!(scrape.await.status, StatusCode::SERVICE_UNAVAILABLE);
        }
        drop(unread);
        assert_eq!(pages.page("/metrics", Encoding::Plain).await.status, StatusCode::OK);
    }
}
