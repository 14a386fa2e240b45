//! The routes below `/buses`. docs/event-bus-reference.md describes their bodies.

use bytes::Bytes;
use io::BoxFuture;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use web_api::{HeaderMap, Method, Parameters, Routes};

use crate::error::{Error, Outcome};
use crate::event::{Message, messages_of};
use crate::json::with_pattern;
use crate::model::{LetterChoice, NewBus, NewReplay, Rule};
use crate::session::{Saved, Session};
use crate::webhook::signature;

/// The status, and the body; null is none.
pub type Answer = Outcome<(u16, Value)>;

/// What serves a path.
#[derive(Clone, Copy)]
pub struct Route {
    /// The path, with its variables.
    pub pattern: &'static str,
    /// Whether the handler checks a signature, so that the request needs no login.
    pub is_signed: bool,
    /// Whether the handler only appends events.
    pub publishes: bool,
    /// Carries out a request.
    pub handler: for<'a> fn(&'a Call) -> BoxFuture<'a, Answer>,
}

/// A request with its whole body.
#[allow(missing_docs, reason = "the names say it")]
pub struct Call {
    pub session: Session,
    pub path: Parameters,
    pub query: Parameters,
    pub headers: HeaderMap,
    pub body: Bytes,
}

const SIGNED: &str = "/buses/{bus}/sources/{name}/events";

macro_rules! routes {
    ($call:ident; $($method:ident $path:expr => $answer:expr;)*) => {
        [$((Method::$method, $path, Route { pattern: $path, is_signed: $path == SIGNED, publishes: $path.ends_with("/events"), handler: |$call| Box::pin(async move { $answer }) })),*]
    };
}

/// All routes.
pub fn routes() -> Routes<Route> {
    Routes::new(routes! { it;
        GET "/buses" => ok(it.session.report_buses().await?);
        POST "/buses" => it.create_bus().await;
        GET "/buses/{bus}" => ok(it.session.report_bus(it.bus()).await?);
        DELETE "/buses/{bus}" => it.session.delete_bus(it.bus(), it.parameter("force", false)?).await.map(no_content);
        POST "/buses/{bus}/events" => it.publish(&it.events()?).await;
        POST "/buses/{bus}/preview" => ok(it.session.preview(it.bus(), "preview", Some(it.rule()?), it.limit(20, 100)?).await?);
        GET "/buses/{bus}/rules" => ok(it.session.report_rules(it.bus(), None).await?);
        GET "/buses/{bus}/rules/{name}" => ok(it.rule_report().await?);
        POST "/buses/{bus}/rules/{name}" => it.put_rule(false).await;
        PUT "/buses/{bus}/rules/{name}" => it.put_rule(true).await;
        DELETE "/buses/{bus}/rules/{name}" => it.change_rule(&|_| Ok(None)).await.map(drop).map(no_content);
        POST "/buses/{bus}/rules/{name}/enable" => it.switch(true).await;
        POST "/buses/{bus}/rules/{name}/disable" => it.switch(false).await;
        POST "/buses/{bus}/rules/{name}/test" => ok(it.session.test_rule(it.bus(), it.name(), &it.body).await?);
        GET "/buses/{bus}/rules/{name}/preview" => ok(it.session.preview(it.bus(), it.name(), None, it.limit(20, 100)?).await?);
        POST "/buses/{bus}/rules/{name}/targets/{target}/rotate" => it.rotate().await;
        GET "/buses/{bus}/dead-letters" => it.dead_letters().await;
        POST "/buses/{bus}/dead-letters/send-back" => Ok((202, json!(it.session.settle_letters(it.bus(), &it.json()?, false).await?)));
        POST "/buses/{bus}/dead-letters/discard" => Ok((202, json!(it.session.settle_letters(it.bus(), &it.json()?, true).await?)));
        GET "/buses/{bus}/replays" => ok(json!(it.session.replays(it.bus()).await?));
        POST "/buses/{bus}/replays" => Ok((202, json!(it.session.start_replay(it.bus(), it.new_replay()?).await?)));
        GET "/buses/{bus}/replays/{name}" => it.replay().await;
        POST "/buses/{bus}/replays/{name}/cancel" => ok(json!(it.session.cancel_replay(it.bus(), it.name()).await?));
        GET "/buses/{bus}/sources" => ok(it.session.sources(it.bus()).await?);
        PUT "/buses/{bus}/sources/{name}" => ok(it.session.put_source(it.bus(), it.name(), it.json()?).await?);
        DELETE "/buses/{bus}/sources/{name}" => it.session.delete_source(it.bus(), it.name()).await.map(no_content);
        POST SIGNED => it.publish(&[it.session.receive(it.bus(), it.name(), &it.headers, &it.body).await?]).await;
    })
}

impl Call {
    async fn create_bus(&self) -> Answer {
        let new: NewBus = self.json()?;
        self.session.create_bus(new.clone()).await?;
        Ok((201, self.session.report_bus(&new.name).await?))
    }

    /// If only some events are appended, the status is that of the first failure, and the body has all results.
    async fn publish(&self, messages: &[Message]) -> Answer {
        let results = self.session.publish(self.bus(), messages).await?;
        let events = Value::from_iter(results.iter().map(|result| match result {
            Ok((partition, offset)) => json!({ "partition": partition, "offset": offset }),
            Err(error) => json!({ "error": error.to_string() }),
        }));
        let failure = results.into_iter().find_map(Result::err);
        let (status, mut body) = failure.map_or((202, json!({})), |it| (it.status(), it.body()));
        body["events"] = events;
        Ok((status, body))
    }

    async fn put_rule(&self, replaces: bool) -> Answer {
        let rule = self.rule()?;
        let change = |present: Option<Rule>| match present.is_some() && !replaces {
            true => Err(Error::Exists(format!("the rule {} of the bus {}", self.name(), self.bus()))),
            false => Ok(Some(rule.clone())),
        };
        Ok(self.saved(
            self.session
                .change_revision(self.bus(), self.name(), self.query.get("revision"), &change)
                .await?,
        ))
    }

    /// Any change also ends the pauses of the rule's webhooks.
    async fn switch(&self, enabled: bool) -> Answer {
        Ok(self.saved(self.change_rule(&|rule| Ok(Some(Rule { enabled, ..rule }))).await?))
    }

    async fn rotate(&self) -> Answer {
        let (target, secret) = (self.path.text("target"), signature::new_secret());
        let change = |mut rule: Rule| {
            let found = rule.webhooks_mut().find(|(id, _)| *id == target);
            found.ok_or_else(|| Error::NotFound(format!("the webhook {target:.100}")))?.1.secret =
                Some(secret.clone());
            Ok(Some(rule))
        };
        self.change_rule(&change).await?;
        Ok(self.saved(Saved { is_new: false, secrets: [(target.into(), secret)].into() }))
    }

    /// For a rule that exists.
    async fn change_rule(&self, change: &(dyn Fn(Rule) -> Outcome<Option<Rule>> + Sync)) -> Outcome<Saved> {
        let (bus, name) = (self.bus(), self.name());
        let missing = || Error::NotFound(format!("the rule {name} of the bus {bus}"));
        self.session
            .change_revision(bus, name, self.query.get("revision"), &|rule| change(rule.ok_or_else(missing)?))
            .await
    }

    /// Nothing may fail after a change, because no other answer has its secrets.
    fn saved(&self, Saved { is_new, secrets }: Saved) -> (u16, Value) {
        (
            if is_new { 201 } else { 200 },
            json!({ "bus": self.bus(), "name": self.name(), "secrets": secrets }),
        )
    }

    async fn rule_report(&self) -> Outcome<Value> {
        Ok(self.session.report_rules(self.bus(), Some(self.name())).await?.remove(0))
    }

    async fn dead_letters(&self) -> Answer {
        let [rule, target] = ["rule", "target"].map(|name| self.query.get(name).map(Into::into));
        let (choice, from) = (LetterChoice { rule, target, rate: None }, self.parameter("from", 0)?);
        ok(self.session.dead_letters(self.bus(), &choice, from, self.limit(100, 500)?).await?)
    }

    async fn replay(&self) -> Answer {
        let found =
            self.session.replays(self.bus()).await?.into_iter().find(|it| it.request.name == self.name());
        ok(json!(found.ok_or_else(|| Error::NotFound(format!("the replay {:.100}", self.name())))?))
    }

    fn bus(&self) -> &str {
        self.path.text("bus")
    }

    fn name(&self) -> &str {
        self.path.text("name")
    }

    fn json<T: DeserializeOwned>(&self) -> Outcome<T> {
        self.read_body(|json| serde_json::from_slice(json).map_err(|error| error.to_string()))
    }

    fn events(&self) -> Outcome<Vec<Message>> {
        messages_of(&self.headers, &self.body).map_err(Error::Invalid)
    }

    fn rule(&self) -> Outcome<Rule> {
        self.read_body(|json| with_pattern(json, |rule: &mut Rule| &mut rule.pattern))
    }

    fn new_replay(&self) -> Outcome<NewReplay> {
        self.read_body(|json| with_pattern(json, |replay: &mut NewReplay| &mut replay.pattern))
    }

    fn read_body<T>(&self, read: fn(&[u8]) -> Result<T, String>) -> Outcome<T> {
        let json = types::text::without_bom(&self.body);
        read(json).map_err(|error| Error::Invalid(format!("the body: {error:.500}")))
    }

    fn parameter<T: std::str::FromStr>(&self, name: &str, default: T) -> Outcome<T> {
        Ok(self.query.parsed(name).map_err(Error::invalid)?.unwrap_or(default))
    }

    fn limit(&self, default: usize, max: usize) -> Outcome<usize> {
        let limit = Some(self.parameter("limit", default)?).filter(|limit| (1..=max).contains(limit));
        limit.ok_or_else(|| Error::Invalid(format!("limit: from 1 to {max}")))
    }
}

fn ok(body: impl Into<Value>) -> Answer {
    Ok((200, body.into()))
}

fn no_content((): ()) -> (u16, Value) {
    (204, Value::Null)
}
