//! A request from its arrival to its response.

mod exchange;

use std::sync::{Arc, OnceLock};

use audit_trail::Trail;
use connection::audited::Audited;
use connection::logins::Logins;
use io::BoxFuture;
use registry::Fields;
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};
use web_api::{Refusal, Request, Response, Routes};

use self::exchange::Exchange;
use crate::call::{ALL_FIELDS, Call, MEDIA_TYPES};
use crate::error::{Error, unavailable};
use crate::leading::Leadership;
use crate::metrics_page::{self, Requests};
use crate::rights::Rights;
use crate::routes::{self, Route};
use crate::settings::Settings;
use crate::store::Store;
use crate::topic::Loading;

pub(crate) struct Service {
    pub settings: Arc<Settings>,
    pub logins: Logins,
    pub loading: watch::Receiver<Loading>,
    pub leadership: Leadership,
    pub routes: Routes<(&'static str, Route)>,
    pub trail: Trail,
    pub requests: Requests,
}

impl web_api::Service for Service {
    fn answer(self: Arc<Self>, mut request: Request) -> BoxFuture<'static, Response> {
        Box::pin(async move {
            let media_type = match request.accepted(&MEDIA_TYPES) {
                Ok(media_type) => media_type,
                // Only the errors of that page are JSON.
                Err(_) if request.path() == metrics_page::PATH => MEDIA_TYPES[0],
                Err(refusal) => return self.refuse(refusal),
            };
            let mut audited = Audited::new(&self.trail, "registry", Some(request.client));
            let answered = self.admit(&mut request, media_type, &mut audited).await;
            if let Err(Error::Denied(right)) = &answered {
                audited.rule(&format!("the user lacks {right}"));
            }
            let response = answered.unwrap_or_else(|error| error.response(media_type));
            audited.end(response.status.as_u16());
            self.requests.counted(response)
        })
    }

    fn answers_half_closed(&self, _: &Request) -> bool {
        true
    }

    fn refuse(&self, refusal: Refusal) -> Response {
        self.requests.counted(Error::from(refusal).response(MEDIA_TYPES[0]))
    }
}

impl Service {
    async fn admit(
        &self,
        request: &mut Request,
        media_type: &'static str,
        audited: &mut Audited,
    ) -> Result<Response, Error> {
        let (context, path) = routes::split_context(request.path())?;
        let (&(pattern, route), path) = self.routes.find(&request.method, path)?;
        let is_root = matches!(route, Route::Root);
        if !is_root {
            audited.route(request.method.as_str(), pattern);
        }
        let login = match is_root || self.logins.everybody().is_some() {
            true => None,
            false => Some(
                self.logins
                    .log_in_audited(request.credentials()?, request.client, audited)
                    .await
                    .map_err(Refusal::from)?,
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
        if audited.is_on()
            && let Some(name) = call.path.get("subject")
        {
            audited.resource("Subject", call.qualified(name).as_str());
        }
        if matches!(route, Route::Register(_) | Route::Write(_)) {
            audited.change();
        }
        let deadline = Instant::now() + self.settings.request_time;
        let store = self.loaded(deadline).await?;
        let exchange = Exchange {
            service: self,
            request,
            route,
            call,
            store,
            media_type,
            deadline,
            forwarded: OnceLock::new(),
        };
        let answered = exchange.answer().await;
        if exchange.forwarded.get().is_some() {
            audited.discard();
        }
        answered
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
