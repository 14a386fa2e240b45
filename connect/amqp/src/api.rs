//! HTTP for commands, probes and Prometheus. With logins, looking needs the right Describe on the cluster, and a change needs Alter.

use std::sync::Arc;
use std::time::Duration;

use amqp_model::{Condition, Error, Server};
use client::admin::acls::AclOperation;
use connection::audited::Audited;
use io::BoxFuture;
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::time::timeout;
use web_api::{Method, Refusal, Request, Response, Routes, Service, StatusCode};

use crate::hub::Hub;
use crate::metrics_page;
use crate::settings::Settings;

const JSON: &str = "application/json";
const COMMIT_TIME: Duration = Duration::from_secs(20);

/// What a server does now.
#[derive(Clone)]
pub(crate) enum Phase {
    /// With what it waits for.
    Starting(String),
    /// No client has ever come, so the cluster has no topic and no group for it.
    Unused,
    /// With the address of the active server.
    Standby(String),
    Active(Arc<Hub>),
}

type Change = fn(&mut Server, &str) -> Result<Value, Error>;

#[derive(Clone, Copy)]
enum Route {
    Health,
    Metrics,
    Destinations,
    Change(Change),
}

pub(crate) struct Api {
    settings: Arc<Settings>,
    /// For clients.
    url: String,
    phase: watch::Receiver<Phase>,
    routes: Routes<(&'static str, Route)>,
}

impl Api {
    pub(crate) fn new(settings: Arc<Settings>, url: String, phase: watch::Receiver<Phase>) -> Self {
        let routes = [
            (Method::GET, "/health", Route::Health),
            (Method::GET, "/metrics", Route::Metrics),
            (Method::GET, "/destinations", Route::Destinations),
            (
                Method::DELETE,
                "/destinations/{name}",
                Route::Change(|it, name| it.forget(name).map(|()| json!({}))),
            ),
            (
                Method::DELETE,
                "/subscriptions/{name}",
                Route::Change(|it, id| it.unsubscribe(id).map(|()| json!({}))),
            ),
            (
                Method::POST,
                "/subscriptions/{name}/purge",
                Route::Change(|it, id| it.purge(id).map(|count| json!({ "purged": count }))),
            ),
        ];
        Self {
            settings,
            url,
            phase,
            routes: Routes::new(routes.map(|(method, path, route)| (method, path, (path, route)))),
        }
    }

    async fn serve(&self, request: &Request, audited: &mut Audited) -> Result<Response, Refusal> {
        let (&(pattern, route), path) = self.routes.find(&request.method, request.path())?;
        if let Some(logins) = self.settings.logins.as_ref().filter(|_| !matches!(route, Route::Health)) {
            let login = logins.log_in_audited(request.credentials()?, request.client, audited).await?;
            let needed =
                if let Route::Change(_) = route { AclOperation::Alter } else { AclOperation::Describe };
            let allowed = login
                .admin()
                .authorized_cluster_operations()
                .await
                .map_err(|_| web_api::LoginError::Unavailable)?;
            if !matches!(route, Route::Metrics) && !needed.is_in(allowed.unwrap_or(0)) {
                audited.route(request.method.as_str(), pattern);
                return Ok(failure(
                    StatusCode::FORBIDDEN,
                    &format!("this request needs the {needed:?} permission on the cluster"),
                ));
            }
        }
        let phase = self.phase.borrow().clone();
        let (state, message) = match &phase {
            Phase::Starting(cause) => ("starting", cause.clone()),
            Phase::Unused => ("unused", "it waits for the first client".to_owned()),
            Phase::Standby(active) => ("standby", format!("the active server is {active}")),
            Phase::Active(_) => ("active", "it takes clients".to_owned()),
        };
        let hub = if let Phase::Active(hub) = &phase { Some(hub) } else { None };
        Ok(match (route, hub) {
            (Route::Health, _) => {
                let is_ready = hub.is_some()
                    || state == "unused"
                    || state == "standby" && !request.query()?.flag("active")?;
                reply(
                    if is_ready { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE },
                    &json!({ "state": state }),
                )
            }
            (Route::Metrics, _) => {
                let page =
                    metrics_page::page(hub.map(|hub| hub.look(|server| (server.totals(), server.report()))));
                Response::new(StatusCode::OK, "text/plain; version=0.0.4; charset=utf-8", page)
            }
            (Route::Destinations, _) => {
                let (totals, destinations) =
                    hub.map(|hub| hub.look(|server| (server.totals(), server.report()))).unwrap_or_default();
                let group = &self.settings.member.group_id;
                let all = json!({
                    "state": state, "message": message, "group": group, "listener": self.url, "totals": totals,
                    "cluster_id": hub.map(|it| &it.cluster_id), "destinations": destinations,
                });
                reply(StatusCode::OK, &all)
            }
            (Route::Change(_), None) => {
                failure(StatusCode::SERVICE_UNAVAILABLE, &format!("this server is not active: {message}"))
            }
            (Route::Change(change), Some(hub)) => {
                audited.route(request.method.as_str(), pattern);
                audited.resource("destination", path.text("name"));
                audited.change();
                match hub.with(|server| (change(server, path.text("name")), server.store())) {
                    (Ok(done), commit) if timeout(COMMIT_TIME, hub.stored(commit)).await.is_ok() => {
                        reply(StatusCode::OK, &done)
                    }
                    (Ok(_), _) => failure(
                        StatusCode::SERVICE_UNAVAILABLE,
                        "the change is not stored yet, and a restart may undo it",
                    ),
                    (Err(error), _) if error.condition == Condition::NotFound => {
                        failure(StatusCode::NOT_FOUND, &error.text)
                    }
                    // Commands would repeat a request after 409, as they must for Connect.
                    (Err(error), _) => failure(StatusCode::UNPROCESSABLE_ENTITY, &error.text),
                }
            }
        })
    }
}

fn reply(status: StatusCode, body: &Value) -> Response {
    Response::new(status, JSON, body.to_string())
}

fn failure(status: StatusCode, message: &str) -> Response {
    reply(status, &json!({ "error_code": status.as_u16(), "message": message }))
}

impl Service for Api {
    fn answer(self: Arc<Self>, request: Request) -> BoxFuture<'static, Response> {
        Box::pin(async move {
            let mut audited = Audited::new(&self.settings.trail, "amqp", Some(request.client));
            let response =
                self.serve(&request, &mut audited).await.unwrap_or_else(|refusal| self.refuse(refusal));
            audited.end(response.status.as_u16());
            response
        })
    }

    fn refuse(&self, refusal: Refusal) -> Response {
        refusal.response(
            JSON,
            json!({ "error_code": refusal.status().as_u16(), "message": refusal.to_string() }).to_string(),
        )
    }
}
