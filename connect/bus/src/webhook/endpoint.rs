//! One attempt to deliver an event. Nothing of an answer is kept but its status.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use client::Clock;
use tokio::sync::watch;
use tokio::time::{Instant, timeout};
use types::Mutex;
use web::client::header::{AUTHORIZATION, HeaderValue};
use web::client::{Client, Full, HttpAddress, Pool, ProxySettings, Request, RequestError, StatusCode};

use super::answers::{Receiver, pause_ms};
use super::form::Form;
use super::window::Answer;
use super::{grant, signature};
use crate::connections::Share;
use crate::event::{Event, Failure};
use crate::model::{Login, Route, Webhook};
use crate::plan::Viewed;
use crate::rates::Turns;
use crate::settings::{ALLOWED, BusSettings};
use crate::store::{BusState, Rules, StoredRule};

/// The body of an answer is read only so that its connection can be used again.
const BODY_BYTES_MAX: usize = 64 << 10;
const BODY_TIME: Duration = Duration::from_secs(1);
/// The requests that have waited for a failing issuer share its answer.
const TOKEN_FAILURE_TIME: Duration = Duration::from_millis(500);

/// A webhook in one revision of its rule.
pub(super) struct Endpoint {
    settings: Arc<BusSettings>,
    bus: String,
    pub rule: Arc<StoredRule>,
    pub route: Route,
    pub share: Share,
    number: usize,
    /// `None` unless the webhook is that of an API destination.
    turns: Option<Turns>,
    table: watch::Receiver<Rules>,
    pool: Mutex<Option<Arc<Pool<Full<Bytes>>>>>,
    /// The header `Authorization`, and until when it is used.
    token: tokio::sync::Mutex<Option<(Result<HeaderValue, Setback>, Instant)>>,
}

/// Why the target has not answered, and the milliseconds that the issuer of tokens wants to be left alone.
#[derive(Clone)]
struct Setback(String, Option<i64>);

impl From<String> for Setback {
    fn from(reason: String) -> Self {
        Self(reason, None)
    }
}

impl Endpoint {
    /// The route is one of [`BusState::queues`].
    pub fn new(
        settings: Arc<BusSettings>,
        table: watch::Receiver<Rules>,
        bus: &BusState,
        route: Route,
    ) -> Self {
        let (rule, (pool, token)) = (bus.rules[&route.rule].clone(), Default::default());
        let number = rule.target_number(&route.target).expect("a queue has a target");
        let share = Share::of(&settings.connections);
        let turns = rule.destination(number).map(|it| settings.rates.of(it, &bus.name));
        Self { settings, bus: bus.name.clone(), rule, route, share, number, turns, table, pool, token }
    }

    pub fn webhook(&self) -> &Webhook {
        self.rule.current().rule.targets[self.number].webhook.as_ref().expect("a queue has a webhook")
    }

    pub fn close_connections(&self) {
        self.pool.lock().take();
    }

    pub async fn deliver(&self, event: Event) -> Answer {
        if let Some((turns, rate)) = self.turns.as_ref().zip(self.webhook().rate) {
            let part = turns.part(&self.table.borrow().callers);
            turns.take(rate * part).await;
        }
        let _turn = self.share.turn().await;
        let answer = match self.request(&event) {
            Ok(request) => self
                .send(request)
                .await
                .unwrap_or_else(|Setback(reason, pause_ms)| Answer::Failed(Failure::new(reason), pause_ms)),
            Err(reason) => Answer::Refused(Failure::new(reason)),
        };
        if self.share.size() == 0 {
            self.close_connections();
        }
        answer
    }

    fn form(&self) -> &Form {
        self.rule.plan().targets[self.number].form.as_ref().expect("a webhook has a form")
    }

    fn request(&self, event: &Event) -> Result<Request<Bytes>, String> {
        let (plan, viewed) = (self.rule.plan(), Viewed::new(&self.bus, &self.settings.account, event, None));
        let message = plan.message(&self.route.rule, self.number, &viewed)?;
        let mut request = self.form().request(&message, &|| viewed.json(plan.view))?;
        let (queue, now_ms) = (&self.rule.entry.queues[&self.route.target], Clock::System.now_ms());
        let (id, seconds, mut signatures) =
            (signature::delivery_id(&event.ticket), now_ms / 1000, Vec::new());
        let former = queue.former.iter().filter(|(_, until_ms)| now_ms < *until_ms).map(|(secret, _)| secret);
        for secret in [&queue.secret].into_iter().chain(former) {
            signatures.push(signature::sign(&signature::key(secret)?, &id, seconds, request.body()));
        }
        let values = [id, seconds.to_string(), signatures.join(" ")];
        for (name, value) in ["webhook-id", "webhook-timestamp", "webhook-signature"].into_iter().zip(values)
        {
            request.headers_mut().insert(name, value.parse().expect("it is printable"));
        }
        Ok(request)
    }

    async fn send(&self, mut request: Request<Bytes>) -> Result<Answer, Setback> {
        if let Some(token) = self.token().await? {
            request.headers_mut().insert(AUTHORIZATION, token);
        }
        let answer = self.pool()?.send(request.map(Full::new)).await;
        let (head, body) = answer.map_err(|error| format!("the target: {}", reason(error)))?.into_parts();
        _ = timeout(BODY_TIME, body.whole()).await;
        if head.status == StatusCode::UNAUTHORIZED {
            self.token.lock().await.take();
        }
        let receiver = match self.turns {
            Some(_) => Receiver::Destination,
            None if self.form().has_variable_url() => Receiver::Resources,
            None => Receiver::Endpoint,
        };
        Ok(receiver.judge(head.status, &head.headers))
    }

    fn pool(&self) -> Result<Arc<Pool<Full<Bytes>>>, String> {
        let (mut slot, address) = (self.pool.lock(), &self.form().address);
        let pool = match slot.take() {
            Some(pool) => pool,
            None => Arc::new(Pool::new(self.client(address)?, address.clone(), BODY_BYTES_MAX)),
        };
        Ok(slot.insert(pool).clone())
    }

    fn client(&self, address: &HttpAddress) -> Result<Client, String> {
        let time = Duration::from_millis(self.webhook().timeout_ms);
        Ok(Client {
            tls: address.has_tls.then(|| self.settings.tls()).transpose()?,
            proxy: ProxySettings::of_process().on_the_way_to(address)?,
            reach: self.settings.reach,
            connect_timeout: time,
            answer_timeout: time,
        })
    }

    async fn token(&self) -> Result<Option<HeaderValue>, Setback> {
        let (Some(login), Some(issuer)) = (&self.webhook().login, &self.form().issuer) else {
            return Ok(None);
        };
        let mut slot = self.token.lock().await;
        let known = match slot.take().filter(|(_, until)| Instant::now() < *until) {
            Some(known) => known,
            None => match self.grant(issuer, login).await {
                Ok((token, lifetime)) => (Ok(token), Instant::now() + lifetime * 4 / 5),
                Err(Setback(reason, pause_ms)) => {
                    let setback = Setback(format!("the issuer of tokens: {reason}"), pause_ms);
                    (Err(setback), Instant::now() + TOKEN_FAILURE_TIME)
                }
            },
        };
        slot.insert(known).0.clone().map(Some)
    }

    async fn grant(&self, issuer: &HttpAddress, login: &Login) -> Result<(HeaderValue, Duration), Setback> {
        let request = grant::request(&issuer.path, login)?.map(Full::new);
        let answer = self.client(issuer)?.send(issuer, request).await.map_err(reason)?;
        grant::token(answer.body()).ok_or_else(|| {
            Setback(format!("it answers {}, without a token", answer.status()), pause_ms(answer.headers()))
        })
    }
}

fn reason(error: RequestError) -> String {
    match error {
        RequestError::Forbidden(_) => {
            format!("its address is not public, and not in {ALLOWED} of the worker")
        }
        error => error.to_string(),
    }
}
