//! Runs the HTTP API, and brings each request to its handler.

use std::net::TcpListener;
use std::sync::Arc;
use std::time::Duration;

use audit_trail::Trail;
use connection::audited::Audited;
use connection::logins::Logins;
use io::BoxFuture;
use tokio::sync::{Semaphore, watch};
use web_api::{Refusal, Request, Response, Routes, Service};

use crate::call::{Answer, Call, JSON, V2_JSON};
use crate::error::{ApiError, Code};
use crate::messages::read::refuse_event_source;
use crate::routes::{self, Api, Route};
use crate::settings::Settings;
use crate::user::{Common, User};
use crate::{openapi, v3};

/// How long consumers may take at a stop to commit and to leave their groups.
const LEAVE_TIME: Duration = Duration::from_secs(5);

/// What the HTTP API runs with.
pub struct Setup {
    /// The settings of the routes.
    pub settings: Settings,
    /// The settings of the server.
    pub http: web_api::Settings,
    /// The sockets on which it listens.
    pub sockets: Vec<TcpListener>,
    /// The way to the cluster.
    pub logins: Logins,
    /// Where logins and requests are recorded.
    pub trail: Trail,
    /// The schema registry of the same node. `schema.registry.url` replaces it.
    pub registry_url: Option<String>,
}

struct Gateway {
    common: Arc<Common>,
    logins: Logins,
    trail: Trail,
    routes: Routes<(Api, &'static Route)>,
}

/// Serves until `stop` returns, and then closes the consumers.
///
/// # Errors
/// If the trust store for the registry of the same node cannot be used, or the system fails.
#[io::boxed]
pub async fn serve(setup: Setup, stop: BoxFuture<'static, ()>) -> Result<(), String> {
    let registry = setup.settings.registry.choose(setup.registry_url.as_deref())?;
    let Setup { settings, mut http, sockets, logins, trail, .. } = setup;
    let advertised =
        settings.advertised_url.as_deref().and_then(|url| url.split('/').nth(2)?.split(':').next());
    http.host_names.extend(advertised.map(str::to_owned));
    let routes = Routes::new(
        routes::enabled(&settings).map(|(api, route)| (route.method(), route.path(), (api, route))),
    );
    let common = Arc::new(Common {
        entropy: io::Entropy::from_system().map_err(|error| error.to_string())?,
        has_logins: logins.everybody().is_none(),
        registry,
        body_bytes_max: http.limits.body_bytes_max,
        consumers: Arc::new(Semaphore::new(settings.consumers_max)),
        fetchers: Arc::new(Semaphore::new(settings.fetchers_max)),
        tails: Arc::new(Semaphore::new(settings.tails_max)),
        tail_bytes: Arc::new(Semaphore::new(settings.tail_bytes_max)),
        streams_max: http.limits.streams_max,
        unfinished_bytes: Arc::new(Semaphore::new(http.limits.in_flight_bytes_max)),
        cluster_id: Default::default(),
        is_closing: watch::Sender::new(false),
        settings,
    });
    let served = web_api::serve(
        sockets,
        http,
        Arc::new(Gateway { common: common.clone(), logins, trail, routes }),
        stop,
    )
    .await;
    common.is_closing.send_replace(true);
    let all_closed = common.consumers.acquire_many(common.settings.consumers_max as u32);
    if tokio::time::timeout(LEAVE_TIME, all_closed).await.is_err() {
        tracing::warn!("consumers of the HTTP API did not leave their groups in time");
    }
    served.map_err(|error| error.to_string())
}

impl Service for Gateway {
    fn answer(self: Arc<Self>, request: Request) -> BoxFuture<'static, Response> {
        Box::pin(async move {
            let (mut media_type, is_of_event_source) = (JSON, request.is_of_event_source());
            let mut audited = Audited::new(&self.trail, "rest", Some(request.client));
            let answer = self.route(request, &mut media_type, &mut audited).await;
            audited.end(answer.as_ref().map_or_else(ApiError::status, |response| response.status).as_u16());
            // Records hold the text of users, which no browser may take for a page.
            answer
                .unwrap_or_else(|error| {
                    if is_of_event_source { refuse_event_source(&error) } else { error.response(media_type) }
                })
                .with_header("x-content-type-options", "nosniff")
        })
    }

    /// A client that may have gone takes no records from a group, and keeps no stream waiting.
    fn answers_half_closed(&self, request: &Request) -> bool {
        let polls = request.path().starts_with("/consumers/")
            && request.path().trim_end_matches('/').ends_with("/records");
        let waits = request.query().is_ok_and(|query| query.get("group").or(query.get("wait")).is_some());
        let follows = request.header("accept").is_some_and(|types| types.contains(crate::call::EVENTS));
        !(polls || waits || follows)
    }

    fn refuse(&self, refusal: Refusal) -> Response {
        ApiError::from(refusal).response(JSON)
    }

    fn refuse_event_source(&self, refusal: Refusal) -> Response {
        refuse_event_source(&refusal.into())
    }
}

impl Gateway {
    async fn route(&self, request: Request, media_type: &mut &'static str, audited: &mut Audited) -> Answer {
        let (&(api, route), path) = self.routes.find(&request.method, request.path())?;
        if api == Api::V2 {
            *media_type = request.accepted(&[V2_JSON, JSON]).unwrap_or(V2_JSON);
        }
        if audited.is_on() {
            audited.route(request.method.as_str(), route.path());
            let types = [("Topic", "topic"), ("Group", "group"), ("Broker", "broker")];
            if let Some((kind, name)) = types.iter().find_map(|(kind, key)| Some((kind, path.get(key)?))) {
                audited.resource(kind, name);
            }
        }
        let login = match self.logins.everybody() {
            Some(login) => login,
            None => self
                .logins
                .log_in_audited(request.credentials()?, request.client, audited)
                .await
                .map_err(Refusal::from)?,
        };
        if audited.is_on() && api == Api::V3 && !request.method.is_safe() {
            match route.path().contains("/records") {
                true => audited.rule(&"the brokers decide on each record"),
                false => audited.change(),
            }
        }
        let user = User { common: self.common.clone(), login };
        let call = Call { user, query: request.query()?, request, path, media_type };
        // Confluent's server ignores unknown parameters. Here a misspelt filter must at least not widen a deletion.
        if (api == Api::Messages || (call.request.method == "DELETE" && route.query().next().is_some()))
            && let Some((name, _)) =
                call.query.iter().find(|(name, _)| route.query().all(|known| known != *name))
        {
            let known = route.query().collect::<Vec<_>>().join(", ");
            return Err(
                Code::BadRequest.because(format!("unknown parameter {name}; this route takes: {known}"))
            );
        }
        if call.request.header("content-encoding").is_some_and(|name| !name.eq_ignore_ascii_case("identity"))
        {
            return Err(Code::UnsupportedType.because("a body cannot have a Content-Encoding"));
        }
        let Some(handler) = route.handler else {
            return call.ok(&openapi::description(&self.common.settings));
        };
        v3::cluster::check_id(&call).await?;
        handler(call).await.map_err(|error| if api == Api::V3 { error.in_v3() } else { error })
    }
}
