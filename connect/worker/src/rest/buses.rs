//! The routes of the event bus. They need a login like all others, but rights on topics instead of the cluster.

use bus::Session;
use bus::rest::Call;
use web_api::{Credentials, Method, Refusal, Request};

use super::Api;
use super::call::{Answer, no_content, reply};
use super::record::Record;
use crate::error::Error;

impl Api {
    pub(super) async fn serve_bus(&self, request: &mut Request, record: &mut Record) -> Answer {
        let (&route, path) = self.bus_routes.find(&request.method, request.path())?;
        let session = self.session((!route.is_signed).then(|| request.credentials()), record).await?;
        let is_trial = ["/preview", "/test"].iter().any(|end| route.pattern.ends_with(end));
        let is_change =
            ![Method::GET, Method::HEAD].contains(&request.method) && !route.publishes && !is_trial;
        let name = [path.text("bus"), path.text("name")].join("/");
        record.describe(
            (request.method.as_str(), route.pattern),
            ("bus", name.trim_end_matches('/')),
            is_change,
        );
        let (query, body) = (request.query()?, request.whole_body().await?);
        if route.pattern == "/buses" && is_change {
            let new = serde_json::from_slice::<serde_json::Value>(&body).unwrap_or_default();
            record.describe(("POST", route.pattern), ("bus", new["name"].as_str().unwrap_or_default()), true);
        }
        let call = Call { session, path, query, headers: std::mem::take(&mut request.headers), body };
        // Events must not wait for the turns of slow changes. The listener limits their number and their bytes.
        let takes_turn = !route.publishes;
        match self.carry_out(takes_turn, async move { (route.handler)(&call).await }).await? {
            Ok((204, _)) => no_content(),
            Ok((status, body)) => Ok(reply(status, body)),
            Err(error) => Ok(reply(error.status(), error.body())),
        }
    }

    /// Without `credentials`, the session has the rights of the worker.
    pub(super) async fn session(
        &self,
        credentials: Option<Result<Credentials, Refusal>>,
        record: &mut Record,
    ) -> Result<Session, Error> {
        let login = match self.settings.listeners.logins.as_ref().zip(credentials) {
            Some((logins, credentials)) => Some(record.log_in(logins, credentials?).await?),
            None => None,
        };
        let worker = self.worker().await?;
        Ok(Session::open(worker.buses.clone(), worker, login).await?)
    }
}
