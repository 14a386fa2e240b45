//! Runs the route of a request: at once, on another thread, or at the leader.

use std::sync::{Arc, OnceLock};

use io::BoxFuture;
use registry::RegistryError;
use schemas::json::Json;
use tokio::time::{Instant, timeout, timeout_at};
use web_api::{Refusal, Request, Response, StatusCode};

use super::Service;
use crate::call::{Answer, Call};
use crate::error::{Error, unavailable};
use crate::leading::{Role, Write, Written};
use crate::metrics_page;
use crate::routes::{self, About, Change, Route};
use crate::store::{Lane, Store, Table};

/// A request whose user is known, at a table that is loaded.
pub(super) struct Exchange<'a> {
    pub service: &'a Service,
    pub request: &'a Request,
    pub route: Route,
    pub call: Arc<Call>,
    pub store: Arc<Store>,
    pub media_type: &'static str,
    pub deadline: Instant,
    /// Set when the leader has answered, which also records the event of the audit trail.
    pub forwarded: OnceLock<()>,
}

impl Exchange<'_> {
    /// Runs the route until its result rests on known rights and, if something is missing, on the whole topic.
    pub(super) async fn answer(&self) -> Result<Response, Error> {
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
            Route::Metrics => {
                let page = metrics_page::of_node(leadership, store, &self.service.requests);
                let text = self
                    .compute(Lane::Search, move |table| Ok(metrics_page::with_table(page, table)))
                    .await?;
                return Ok(Response::new(StatusCode::OK, metrics_page::MEDIA_TYPE, text));
            }
            Route::Find(read) if !call.may_parse() => read(call, &store.table().await.registry)?,
            Route::Find(read) | Route::Search(read) | Route::Check(read) => {
                let lane = if matches!(self.route, Route::Check(_)) { Lane::Check } else { Lane::Search };
                let call = call.clone();
                self.compute(lane, move |table| read(&call, &table.registry)).await?
            }
            // The future of a write is large, and reads should not pay for it.
            Route::Register(change) | Route::Write(change) => return Box::pin(self.write(change)).await,
        }))
    }

    async fn write(&self, change: Change) -> Result<Response, Error> {
        let Self { service: Service { leadership, .. }, request, store, .. } = self;
        let is_repeatable = matches!(self.route, Route::Register(_));
        // A follower that lags would confirm a schema whose deletion the leader has acknowledged.
        if !matches!(*leadership.role.borrow(), Role::Leader { .. }) {
            _ = self.catch_up().await;
        }
        if is_repeatable
            && let Some(known) = routes::registered_already(&self.call, &store.table().await.registry)
        {
            return Ok(self.ok(known));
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
                _ = self.forwarded.set(());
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

    async fn compute(&self, lane: Lane, work: impl FnOnce(&Table) -> Answer + Send + 'static) -> Answer {
        timeout_at(self.deadline, self.store.compute(lane, work))
            .await
            .map_err(|_| Refusal::Busy("requests"))?
    }

    async fn in_time(&self, asked: BoxFuture<'_, Result<(), Error>>) -> Result<(), Error> {
        timeout_at(self.deadline, asked)
            .await
            .unwrap_or_else(|_| Err(unavailable("the brokers did not respond in time")))
    }

    fn ok(&self, body: String) -> Response {
        Response::new(StatusCode::OK, self.media_type, body)
    }
}
