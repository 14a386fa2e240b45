//! One attempt to deliver an event. Nothing of an answer is kept but its status.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use client::Clock;
use http_service::escaped;
use serde_json::Value;
use tokio::time::{Instant, timeout};
use types::Mutex;
use web::access::Credentials;
use web::client::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE, HeaderValue, RETRY_AFTER};
use web::client::{Client, Full, HttpAddress, Pool, ProxySettings, Request, RequestError, StatusCode};

use super::form::{Form, basic};
use super::signature;
use super::window::Answer;
use crate::connections::Share;
use crate::event::{Event, Failure, JSON};
use crate::model::{Login, Route, Webhook};
use crate::plan::Viewed;
use crate::settings::{ALLOWED, BusSettings};
use crate::store::{BusState, StoredRule};

/// The body of an answer is read only so that its connection can be used again.
const BODY_BYTES_MAX: usize = 64 << 10;
const BODY_TIME: Duration = Duration::from_secs(1);
const RETRY_AFTER_MS_MAX: i64 = 3_600_000;
const TOKEN_SECONDS_MAX: u64 = 3600;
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
    pool: Mutex<Option<Arc<Pool<Full<Bytes>>>>>,
    /// The header `Authorization`, and until when it is used.
    token: tokio::sync::Mutex<Option<(Result<HeaderValue, String>, Instant)>>,
}

impl Endpoint {
    /// The route is one of [`BusState::queues`].
    pub fn new(settings: Arc<BusSettings>, bus: &BusState, route: Route) -> Self {
        let (rule, (pool, token)) = (bus.rules[&route.rule].clone(), Default::default());
        let number = rule.target_number(&route.target).expect("a queue has a target");
        let share = Share::of(&settings.connections);
        Self { settings, bus: bus.name.clone(), rule, route, share, number, pool, token }
    }

    pub fn webhook(&self) -> &Webhook {
        self.rule.current().rule.targets[self.number].webhook.as_ref().expect("a queue has a webhook")
    }

    pub fn close_connections(&self) {
        self.pool.lock().take();
    }

    pub async fn deliver(&self, event: Event) -> Answer {
        let _turn = self.share.turn().await;
        let answer = match self.request(&event) {
            Ok(request) => {
                self.send(request).await.unwrap_or_else(|it| Answer::Failed(Failure::new(it), None))
            }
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

    async fn send(&self, mut request: Request<Bytes>) -> Result<Answer, String> {
        if let Some(token) = self.token().await? {
            request.headers_mut().insert(AUTHORIZATION, token);
        }
        let answer = self.pool()?.send(request.map(Full::new)).await;
        let (head, body) = answer.map_err(|error| format!("the target: {}", reason(error)))?.into_parts();
        _ = timeout(BODY_TIME, body.whole()).await;
        if head.status == StatusCode::UNAUTHORIZED {
            self.token.lock().await.take();
        }
        let status = head.status.as_u16();
        let failure = |advice| Failure {
            error: format!("the target answers {}{advice}", head.status),
            status: Some(status),
        };
        let asked = head.headers.get(RETRY_AFTER).and_then(|value| value.to_str().ok());
        Ok(match status {
            200..300 => Answer::Delivered,
            300..400 => Answer::Failed(failure("; redirects are not followed"), None),
            400 | 413 | 415 | 422 => Answer::Refused(failure("")),
            410 => Answer::Gone(failure("")),
            _ => Answer::Failed(failure(""), asked.and_then(|it| retry_after_ms(it, Clock::System.now_ms()))),
        })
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

    async fn token(&self) -> Result<Option<HeaderValue>, String> {
        let (Some(Login::OAuth { client_id, client_secret, parameters, .. }), Some(issuer)) =
            (&self.webhook().login, &self.form().issuer)
        else {
            return Ok(None);
        };
        let mut slot = self.token.lock().await;
        let known = match slot.take().filter(|(_, until)| Instant::now() < *until) {
            Some(known) => known,
            None => match self
                .grant(issuer, basic(&escaped(client_id), &escaped(client_secret))?, parameters)
                .await
            {
                Ok((token, lifetime)) => (Ok(token), Instant::now() + lifetime * 4 / 5),
                Err(reason) => {
                    (Err(format!("the issuer of tokens: {reason}")), Instant::now() + TOKEN_FAILURE_TIME)
                }
            },
        };
        slot.insert(known).0.clone().map(Some)
    }

    async fn grant(
        &self,
        issuer: &HttpAddress,
        login: HeaderValue,
        parameters: &BTreeMap<String, String>,
    ) -> Result<(HeaderValue, Duration), String> {
        let mut form = parameters.clone();
        form.entry("grant_type".into()).or_insert_with(|| "client_credentials".into());
        let form =
            Vec::from_iter(form.iter().map(|(name, value)| format!("{}={}", escaped(name), escaped(value))));
        let request = Request::post(&issuer.path).header(AUTHORIZATION, login).header(ACCEPT, JSON);
        let request = request.header(CONTENT_TYPE, "application/x-www-form-urlencoded");
        let request = request.body(Full::new(form.join("&").into())).map_err(|error| error.to_string())?;
        let answer = self.client(issuer)?.send(issuer, request).await.map_err(reason)?;
        let granted: Value = serde_json::from_slice(answer.body()).unwrap_or_default();
        let token = granted["access_token"].as_str().and_then(|it| Credentials::Token(it.into()).header());
        let token = token.ok_or_else(|| format!("it answers {}, without a token", answer.status()))?;
        let seconds = granted["expires_in"].to_string().trim_matches('"').parse().unwrap_or(u64::MAX);
        Ok((token, Duration::from_secs(seconds.min(TOKEN_SECONDS_MAX))))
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

/// The header has seconds or a date.
fn retry_after_ms(text: &str, now_ms: i64) -> Option<i64> {
    let pause_ms = match text.parse::<i64>() {
        Ok(seconds) => seconds.saturating_mul(1000),
        Err(_) => chrono::DateTime::parse_from_rfc2822(text).ok()?.timestamp_millis() - now_ms,
    };
    (pause_ms > 0).then_some(pause_ms.min(RETRY_AFTER_MS_MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retry_after_is_seconds_or_a_date_and_at_most_an_hour() {
        let pauses = ["2", "Thu, 01 Jan 1970 00:01:00 GMT", "99999999999999999", "0", "soon"];
        let expected = [Some(2000), Some(59_000), Some(3_600_000), None, None];
        assert_eq!(pauses.map(|text| retry_after_ms(text, 1000)), expected);
    }
}
