//! A request from its arrival to its response.

use std::sync::Arc;

use connection::logins::Logins;
use io::BoxFuture;
use registry::{Fields, RegistryError};
use schemas::json::Json;
use tokio::sync::watch;
use tokio::time::{Instant, timeout, timeout_at};
use web_api::{Refusal, Request, Response, Routes, StatusCode};

use crate::call::{ALL_FIELDS, Call, MEDIA_TYPES};
use crate::error::{Error, unavailable};
use crate::leading::{Leadership, Role, Write, Written};
use crate::rights::Rights;
use crate::routes::{self, About, Change, Route};
use crate::settings::Settings;
use crate::store::{Lane, Store};
use crate::topic::Loading;

pub(crate) struct Service {
    pub settings: Arc<Settings>,
    pub logins: Logins,
    pub loading: watch::Receiver<Loading>,
    pub leadership: Leadership,
    pub routes: Routes<Route>,
}

/// A request whose user is known, at a table that is loaded.
struct Exchange<'a> {
    service: &'a Service,
    request: &'a Request,
    route: Route,
    call: Arc<Call>,
    store: Arc<Store>,
    media_type: &'static str,
    deadline: Instant,
}

impl web_api::Service for Service {
    fn answer(self: Arc<Self>, mut request: Request) -> BoxFuture<'static, Response> {
        Box::pin(async move {
            match request.accepted(&MEDIA_TYPES) {
                Ok(media_type) => self
                    .admit(&mut request, media_type)
                    .await
                    .unwrap_or_else(|error| error.response(media_type)),
                Err(refusal) => self.refuse(refusal),
            }
        })
    }

    fn refuse(&self, refusal: Refusal) -> Response {
        Error::from(refusal).response(MEDIA_TYPES[0])
    }
}

impl Service {
    async fn admit(&self, request: &mut Request, media_type: &'static str) -> Result<Response, Error> {
        let (context, path) = routes::split_context(request.path())?;
        let (&route, path) = self.routes.find(&request.method, path)?;
        let is_root = matches!(route, Route::Root);
        let login = match is_root || self.logins.everybody().is_some() {
            true => None,
            false => Some(
                self.logins.log_in(request.credentials()?, request.client).await.map_err(Refusal::from)?,
            ),
        };
        let takes_all = request.header(ALL_FIELDS).is_some_and(|value| value.eq_ignore_ascii_case("true"));
        let call = Arc::new(Call {
            context,
            path,
            query: request.query()?,
            // Somebody without a login must not use up the memory for bodies.
            body: if is_root { bytes::Bytes::new() } else { request.whole_body().await? },
            fields: if takes_all { Fields::All } else { Fields::Classic },
            rights: Rights::of(login),
        });
        let deadline = Instant::now() + self.settings.request_time;
        let store = self.loaded(deadline).await?;
        Exchange { service: self, request, route, call, store, media_type, deadline }.answer().await
    }

    async fn loaded(&self, deadline: Instant) -> Result<Arc<Store>, Error> {
        let is_settled = |loading: &Loading| !matches!(loading, Loading::Waiting(_));
        if !is_settled(&self.loading.borrow()) {
            _ = timeout_at(deadline, self.loading.clone().wait_for(is_settled)).await;
        }
        match &*self.loading.borrow() {
            Loading::Done(store) => Ok(store.clone()),
            Loading::Waiting(reason) | Loading::Refused(reason) => Err(unavailable(reason)),
        }
    }
}

impl Exchange<'_> {
    /// Runs the route until its result rests on known rights and, if something is missing, on the whole topic.
    async fn answer(&self) -> Result<Response, Error> {
        let rights = &self.call.rights;
        // The leader reads the topic to its end before it decides.
        let mut caught_up = matches!(self.route, Route::Register(_) | Route::Write(_)).then_some(Ok(()));
        loop {
            match self.run().await {
                _ if rights.has_questions() => self.in_time(Box::pin(rights.ask())).await?,
                Err(error) if error.may_be_outdated() => match caught_up {
                    None => caught_up = Some(Box::pin(self.catch_up()).await),
                    // A table without its topic still answers. Only a schema must not be called unknown, because a consumer would take
                    // its record for damaged.
                    Some(Err(failure)) if error == RegistryError::SchemaNotFound.into() => {
                        return Err(failure);
                    }
                    Some(_) => return Err(error),
                },
                // The user may have no right to see the referrer.
                Err(Error::Registry(RegistryError::Referenced { target, .. })) if rights.are_limited() => {
                    return Err(
                        RegistryError::Referenced { target, referrer: "another schema".to_owned() }.into()
                    );
                }
                result => return result,
            }
        }
    }

    async fn run(&self) -> Result<Response, Error> {
        let Self { service: Service { settings, leadership, .. }, call, store, .. } = self;
        Ok(self.ok(match self.route {
            Route::Root => "{}".to_owned(),
            Route::Node(describe) => {
                let (table, url) = (&*store.table().await, &leadership.url);
                let role = leadership.role.borrow();
                describe(
                    call,
                    &About { url, leader: role.leader(url), group: &settings.group.group_id, store, table },
                )
                .to_string()
            }
            Route::Find(read) if !call.may_parse() => read(call, &store.table().await.registry)?,
            Route::Find(read) | Route::Search(read) | Route::Check(read) => {
                let lane = if matches!(self.route, Route::Check(_)) { Lane::Check } else { Lane::Search };
                let call = call.clone();
                let computed =
                    timeout_at(self.deadline, store.compute(lane, move |table| read(&call, &table.registry)));
                computed.await.map_err(|_| Refusal::Busy("requests"))??
            }
            // The future of a write is large, and reads should not pay for it.
            Route::Register(change) | Route::Write(change) => return Box::pin(self.write(change)).await,
        }))
    }

    async fn write(&self, change: Change) -> Result<Response, Error> {
        let Self { service: Service { leadership, .. }, request, store, .. } = self;
        let is_repeatable = matches!(self.route, Route::Register(_));
        if !matches!(*leadership.role.borrow(), Role::Leader { .. }) {
            _ = self.catch_up().await;
        }
        // The trial checks the rights, which Confluent's leader would not do, and keeps known schemas out of the leader's queue.
        let call = self.call.clone();
        let trial = timeout_at(
            self.deadline,
            store.compute(Lane::Write, move |table| change(&call, &table.registry)),
        );
        match trial.await.map_err(|_| Refusal::Busy("requests"))? {
            Ok(known) if is_repeatable && known.records.is_empty() => {
                return Ok(self.ok(known.response.to_string()));
            }
            Err(
                error @ (Error::Denied(_) | Error::Http(_) | Error::Registry(RegistryError::BadRequest(_))),
            ) => return Err(error),
            _ => {}
        }
        if let Some(fault) = store.fault() {
            return Err(unavailable(&fault));
        }
        let (call, body) = (self.call.clone(), &self.call.body);
        let decide = Arc::new(move |registry: &registry::Registry| change(&call, registry));
        match leadership
            .write(Write { request, body, decide, is_repeatable, deadline: self.deadline })
            .await?
        {
            Written::Here(Json::Null) => Ok(Response::empty(StatusCode::NO_CONTENT)),
            Written::Here(json) => Ok(self.ok(json.to_string())),
            Written::AtLeader(response) => {
                // The client's next request to this node should see the write.
                if response.status.is_success() {
                    _ = self.in_time(Box::pin(store.catch_up())).await;
                }
                Ok(response)
            }
        }
    }

    /// Tries for a short time to reach the end of the topic.
    async fn catch_up(&self) -> Result<(), Error> {
        if let Ok(result) = timeout(self.service.settings.catch_up_time, self.store.catch_up()).await {
            return result;
        }
        // The records may have arrived, and only wait for the end of a long check.
        _ = timeout_at(self.deadline, self.store.replayed()).await;
        Err(unavailable("its end was not reached in time"))
    }

    async fn in_time(&self, asked: BoxFuture<'_, Result<(), Error>>) -> Result<(), Error> {
        timeout_at(self.deadline, asked)
            .await
            .unwrap_or_else(|_| Err(unavailable("the brokers did not answer in time")))
    }

    fn ok(&self, body: String) -> Response {
        Response::new(StatusCode::OK, self.media_type, body)
    }
}
