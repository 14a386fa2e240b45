//! A scripted registry, for what a real one does not do on demand. Its answers are model-labelled. The tests of the commands use the real one.

mod reading_test;
mod requests_test;
mod writing_test;

use std::net::TcpListener;
use std::sync::Arc;

use io::BoxFuture;
use schemas::json::Quoted;
use types::Mutex;
use web_api::{Refusal, Request, Response, Service, StatusCode};

use crate::{RegistryClient, Settings};

/// From `METHOD /path?query` to the status, and the body or a line with `Retry-After`.
type Script = fn(&str) -> (u16, String);

struct Scripted {
    url: String,
    script: Script,
    /// Each with its `Authorization`.
    requests: Mutex<Vec<(String, Option<String>)>>,
}

impl Scripted {
    /// It ends with the runtime of the test.
    fn start(script: Script) -> Arc<Self> {
        let socket = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", socket.local_addr().unwrap());
        let this = Arc::new(Self { url, script, requests: Mutex::default() });
        io::spawn(web_api::serve(
            vec![socket],
            web_api::Settings::default(),
            this.clone(),
            Box::pin(std::future::pending()),
        ));
        this
    }

    fn count(&self) -> usize {
        self.requests.lock().len()
    }
}

impl Service for Scripted {
    fn answer(self: Arc<Self>, mut request: Request) -> BoxFuture<'static, Response> {
        Box::pin(async move {
            request.whole_body().await.unwrap();
            let line = format!("{} {}", request.method, request.uri);
            let (status, body) = (self.script)(&line);
            self.requests.lock().push((line, request.header("authorization").map(str::to_owned)));
            let status = StatusCode::from_u16(status).unwrap();
            match body.strip_prefix("Retry-After: ") {
                Some(pause) => Response::empty(status).with_header("retry-after", pause),
                None => Response::new(status, "application/json", body),
            }
        })
    }

    fn refuse(&self, refusal: Refusal) -> Response {
        refusal.response("text/plain", refusal.to_string())
    }
}

fn client_of(urls: &str, more: &[(&str, &str)]) -> RegistryClient {
    let common = [(Settings::URL, urls), ("max.retries", "0"), ("latest.cache.ttl.sec", "-1")];
    RegistryClient::with_settings(Settings::read(&[&common, more].concat()).unwrap()).unwrap()
}

/// The answer with a schema; `more` are further members, each with a comma before it.
fn found(schema: &str, more: &str) -> (u16, String) {
    (200, format!(r#"{{"id":1,"version":1,"schema":{}{more}}}"#, Quoted(schema)))
}

fn unknown() -> (u16, String) {
    (404, r#"{"error_code":40403,"message":"Schema not found"}"#.to_owned())
}
