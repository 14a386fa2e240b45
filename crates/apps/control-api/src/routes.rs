//! Every route, and the check of the token.

use std::collections::BTreeMap;
use std::sync::Arc;

use client::Secret;
use embedded::Cluster;
use io::{Blocking, BoxFuture};
use types::Mutex;
use web_api::{Credentials, Method, Refusal, Request, Response, Routes, Service, StatusCode};

use crate::call::{Answer, Call, Services, State};
use crate::problem::{JSON, Problem};
use crate::{cluster, nodes, records, rules, topics};

type Handler = fn(&Call) -> Answer;

const ROUTES: [(Method, &str, Handler); 16] = [
    (Method::GET, "/v1/cluster", cluster::describe),
    (Method::POST, "/v1/reset", cluster::reset),
    (Method::POST, "/v1/clock/advance", cluster::advance),
    (Method::POST, "/v1/groups/{group}/rebalance", cluster::rebalance),
    (Method::POST, "/v1/nodes/{id}/stop", nodes::stop),
    (Method::POST, "/v1/nodes/{id}/kill", nodes::kill),
    (Method::POST, "/v1/nodes/{id}/start", nodes::start),
    (Method::PUT, "/v1/nodes/{id}/disk", nodes::limit_disk),
    (Method::POST, "/v1/rules", rules::create),
    (Method::GET, "/v1/rules/{id}", rules::describe),
    (Method::POST, "/v1/rules/{id}/wait", rules::wait),
    (Method::DELETE, "/v1/rules/{id}", rules::remove),
    (Method::POST, "/v1/topics", topics::create),
    (Method::GET, "/v1/topics/{topic}", topics::describe),
    (Method::POST, "/v1/topics/{topic}/fence-producers", topics::fence_producers),
    (Method::GET, "/v1/topics/{topic}/records", records::read),
];

/// The application for an HTTP server. Dropping it stops the services, and then the cluster.
pub struct Control {
    token: Credentials,
    routes: Routes<Handler>,
    state: Arc<Mutex<State>>,
}

impl Control {
    /// Controls a cluster whose data is in memory. Each request must have `token`.
    pub fn new(cluster: Cluster, services: Box<dyn Services>, token: Secret) -> Self {
        let state = State { services, cluster, rules: BTreeMap::new(), last_rule_id: 0 };
        Self {
            token: Credentials::Token(token),
            routes: Routes::new(ROUTES),
            state: Arc::new(Mutex::new(state)),
        }
    }

    async fn call(&self, mut request: Request) -> Answer {
        let (&handler, path) = self.routes.find(&request.method, request.path())?;
        let (query, body) = (request.query()?, request.whole_body().await?.into());
        if let Some((name, _)) = query.iter().find(|(name, _)| !["count", "timeout_ms"].contains(name)) {
            return Err(Problem::malformed(format!(
                "unknown query parameter {name:?}; there are count and timeout_ms"
            )));
        }
        let call = Call { state: self.state.clone(), path, query, body };
        Blocking::Threads.run(move || handler(&call)).await
    }
}

impl Service for Control {
    fn answer(self: Arc<Self>, request: Request) -> BoxFuture<'static, Response> {
        Box::pin(async move {
            if !request.credentials().is_ok_and(|given| given == self.token) {
                let body = r#"{"error":"send the token that the node printed, in the header Authorization: Bearer TOKEN"}"#;
                return Response::new(StatusCode::UNAUTHORIZED, JSON, body)
                    .with_header("www-authenticate", "Bearer");
            }
            match self.call(request).await {
                Ok(json) => Response::new(StatusCode::OK, JSON, json.to_string()),
                Err(problem) => problem.response(),
            }
        })
    }

    fn refuse(&self, refusal: Refusal) -> Response {
        Problem::from(refusal).response()
    }
}
