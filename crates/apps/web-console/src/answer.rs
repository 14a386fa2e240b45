//! Turns a request into its response: checks the host and the origin, finds the session, and calls the page.

use std::sync::Arc;

use client::Secret;
use connection::audited::Audited;
use io::{Blocking, BoxFuture};
use percent_encoding::percent_decode_str;
use terminal::failure::{Failure, FailureClass};
use tokio::time::Instant;
use types::ErrorCode;
use web_api::header::{self, HeaderName};
use web_api::{Method, Refusal, Request, Response, Service, StatusCode};

use crate::access::Session;
use crate::html::{Frame, Page, assets};
use crate::pages::{audit, change, clusters, login};
use crate::query::Query;
use crate::response::{self, TEXT};
use crate::routes::{self, Route, Show};
use crate::visit::Visit;
use crate::{Console, catch_up, openapi};

/// Pages that are made at one time, each on a thread; further requests wait.
pub(crate) const ANSWERS_MAX: usize = 16;

impl Service for Console {
    fn answer(self: Arc<Self>, mut request: Request) -> BoxFuture<'static, Response> {
        Box::pin(async move {
            if let Some(response) = self.answer_at_once(&request) {
                return response;
            }
            let body = match request.whole_body().await {
                Ok(body) => body,
                Err(refusal) => return self.refuse(refusal),
            };
            let turn = self.answers.clone().acquire_owned().await;
            let work = move || {
                // The turn lasts until the work is done, also if the client has gone.
                let _turn = turn;
                self.answer_and_audit(&request, &body)
            };
            Blocking::Threads.run(work).await
        })
    }

    fn is_probe(&self, path: &str) -> bool {
        matches!(self.address.inner(path), "/livez" | "/readyz")
    }

    fn answers_half_closed(&self, request: &Request) -> bool {
        !request.is_of_event_source()
    }

    fn refuse(&self, refusal: Refusal) -> Response {
        // In the console, 429 means too many failed logins.
        let status = if matches!(refusal, Refusal::Busy(_)) {
            StatusCode::SERVICE_UNAVAILABLE
        } else {
            refusal.status()
        };
        response::whole(status, TEXT, format!("{status}\n"))
    }
}

impl Console {
    /// The response to a request that needs neither its body nor a thread.
    fn answer_at_once(&self, request: &Request) -> Option<Response> {
        // A health probe may send any host name, so these paths skip the host check. The response reveals nothing about a cluster.
        if self.is_probe(request.path()) {
            return Some(response::whole(StatusCode::OK, TEXT, "ok\n"));
        }
        if ![Method::GET, Method::HEAD, Method::POST].contains(&request.method) {
            return Some(wrong_method(self.address.inner(request.path())));
        }
        let (status, reason) = admit(self, request).err()?;
        let mut audited = self.audited(request);
        audited.route(request.method.as_str(), "*");
        audited.rule(&"a foreign Host or Origin");
        audited.end(status.as_u16());
        Some(response::whole(status, TEXT, reason))
    }

    fn answer_and_audit(self: &Arc<Self>, request: &Request, body: &[u8]) -> Response {
        let mut audited = self.audited(request);
        let response = answer(self, request, body, &mut audited);
        audited.end(response.status.as_u16());
        response
    }

    fn audited(&self, request: &Request) -> Audited {
        Audited::new(&self.trail, "console", Some(request.client))
    }
}

fn answer(console: &Arc<Console>, request: &Request, body: &[u8], audited: &mut Audited) -> Response {
    let path = console.address.inner(request.path());
    let cookies = request.headers.get_all(header::COOKIE).into_iter();
    let ids: Vec<&str> = cookies.flat_map(|it| console.address.sessions_in(it.as_bytes())).collect();
    let session = ids.iter().find_map(|id| console.sessions.find(id, Instant::now()));
    let session = session.or_else(|| bearer(console, request, audited)).unwrap_or_default();
    let query = Query::parse(request.uri.query().unwrap_or_default().as_bytes());
    let (path, is_json) = match path.strip_prefix("/api") {
        Some(inner) if inner.is_empty() || inner.starts_with('/') => (inner, true),
        _ => (path, false),
    };
    let frame = Frame { console, session: &session, visit: None, is_json };
    let form = (request.method == Method::POST).then(|| Query::parse(body));
    match (path, form) {
        ("" | "/", None) if query.has("token") => {
            login::log_in(&frame, &ids, &query, request.client, audited)
        }
        ("" | "/", None) => clusters::show(&frame),
        ("/login", Some(form)) => login::log_in(&frame, &ids, &form, request.client, audited),
        ("/login/provider", None) => login::to_provider(&frame, &query, request),
        ("/login/callback", None) => login::from_provider(&frame, &ids, &query, request, audited),
        ("/logout", Some(_)) => login::log_out(console, &ids),
        ("/openapi.json", None) => openapi::describe(console),
        (path, form) => assets::find(path)
            .or_else(|| of_cluster(&frame, &session, path, query, form, audited))
            .unwrap_or_else(|| frame.failure(&Failure::not_found("usage", "there is no such page"))),
    }
}

/// Refuses a request that another web site could make a browser send: a request with a foreign `Host`, or a POST with a foreign `Origin`.
fn admit(console: &Console, request: &Request) -> Result<(), (StatusCode, &'static str)> {
    let host = headers(request, header::HOST).next().unwrap_or_default();
    let origin = headers(request, header::ORIGIN).next().unwrap_or_default();
    match request.method {
        _ if !console.address.is_own_host(host) => Err((
            StatusCode::MISDIRECTED_REQUEST,
            "The console does not accept this host name. Set milena.console.url, or --url, to its address.\n",
        )),
        Method::GET | Method::HEAD => Ok(()),
        _ if console.address.is_own_origin(origin, host) => Ok(()),
        _ => Err((
            StatusCode::FORBIDDEN,
            "A change needs the console's own address in the header Origin. Behind a proxy, set \
             milena.console.url, or --url.\n",
        )),
    }
}

/// The status 405, with the methods that `path` allows (RFC 9110, 15.5.6).
fn wrong_method(path: &str) -> Response {
    let allowed = match path.strip_prefix("/api").unwrap_or(path) {
        "/login" | "/logout" => "POST",
        path if path.split('/').nth(3) == Some("change") => "GET, HEAD, POST",
        _ => "GET, HEAD",
    };
    let response =
        response::whole(StatusCode::METHOD_NOT_ALLOWED, TEXT, format!("This address allows {allowed}.\n"));
    response::with(response, header::ALLOW, allowed)
}

fn headers(request: &Request, name: HeaderName) -> impl Iterator<Item = &str> {
    request.headers.get_all(name).into_iter().filter_map(|value| value.to_str().ok())
}

/// Creates a session that lasts for this request only, if the `Authorization` header carries the console's token as a bearer token.
fn bearer(console: &Console, request: &Request, audited: &mut Audited) -> Option<Arc<Session>> {
    let (scheme, token) = headers(request, header::AUTHORIZATION).next()?.split_once(' ')?;
    let is_right =
        scheme.eq_ignore_ascii_case("Bearer").then(|| Secret::from(token.trim_start()) == console.token)?;
    if !is_right {
        audited.login(None, Some("this is not the token"));
    }
    is_right.then(|| Arc::new(Session::new(login::with_token(console).collect())))
}

/// The response for a path below `/clusters/`; `None` if there is no such page.
fn of_cluster(
    frame: &Frame<'_>,
    session: &Arc<Session>,
    path: &str,
    query: Query,
    form: Option<Query>,
    audited: &mut Audited,
) -> Option<Response> {
    let console = frame.console;
    let named = path.strip_prefix("/clusters/")?;
    let (name, inner) = named.split_at(named.find('/').unwrap_or(named.len()));
    let name = percent_decode_str(name).decode_utf8_lossy();
    let cluster = console.clusters.iter().find(|cluster| cluster.name() == name)?.clone();
    let inner = inner.trim_end_matches('/');
    let (route, parts) = routes::find(inner)?;
    audited
        .route(if form.is_some() { "POST" } else { "GET" }, if inner.is_empty() { "/" } else { route.path });
    audit::name_resource(
        audited,
        route.path,
        if parts.has("topic") || parts.has("node") { &parts } else { &query },
    );
    session
        .logins
        .get(&*name)
        .iter()
        .flat_map(|login| &login.grant)
        .for_each(|grant| grant.keep_fresh(&console.runtime));
    let Some(login) = session.login(&name).cloned() else {
        return Some(login::ask(frame, &cluster, &format!("{inner}{query}"), None));
    };
    match login.user.as_deref() {
        None => audited.rule(&"the console's token"),
        user => audited.user(user),
    }
    let console = console.clone();
    let session = session.clone();
    if !cluster.services.is_surveyed() {
        drop(login.watch.look());
    }
    let (services, is_json) = (login.services.current(), frame.is_json);
    let visit =
        Visit { console, cluster, session, login, services, is_json, path: inner.to_owned(), parts, query };
    let frame = Frame { visit: Some(&visit), ..*frame };
    let follows_change = !frame.is_json && visit.session.notice.lock().is_some();
    let answered = match (route.show, form) {
        (Show::Page(show), None) if follows_change => {
            let pause = |time| visit.wait(async { tokio::time::sleep(time).await });
            catch_up::until_found(|| page_of(route, show, &visit), pause).map(|page| frame.page(page))
        }
        (Show::Page(show), None) => page_of(route, show, &visit).map(|page| frame.page(page)),
        (Show::Other(_, respond), None) => respond(&visit),
        (Show::Change, _) if visit.console.is_read_only => {
            audited.rule(&"the console is read-only");
            let code = ErrorCode::PolicyViolation.name();
            Err(Failure::new(FailureClass::Denied, code, "this console is read-only"))
        }
        (Show::Change, form) => change::answer(&frame, &visit, form, audited),
        (_, Some(_)) => Ok(wrong_method(path)),
    };
    Some(answered.unwrap_or_else(|failure| frame.failure(&failure)))
}

/// Makes a page. If a service that it needs is down, the page says so, and does not claim that its subject is missing.
fn page_of(route: &Route, show: fn(&Visit) -> Result<Page, Failure>, visit: &Visit) -> Result<Page, Failure> {
    let Some(place) = route.place_of_service() else { return show(visit) };
    place.expect_served(visit)?;
    let Err(outage) = Failure::of_all(place.outages(visit)) else { return show(visit) };
    let mut page = show(visit).map_err(|it| if it.is_not_found() { outage.clone() } else { it })?;
    page.is_partial = true;
    page.failure(&outage);
    Ok(page)
}
