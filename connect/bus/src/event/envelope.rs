//! The envelope of Amazon EventBridge, as a view of a CloudEvent.

use serde_json::{Value, json};
use types::calendar::DateTime;
use types::rfc3339;

use super::{JSON, Members, Message, TRACE};
use crate::names::DEFAULT_BUS;

/// The attribute with the envelope's `resources`, as JSON.
pub(crate) const RESOURCES: &str = "awsresources";

/// What envelopes and ARNs name as the place of a bus.
#[derive(Clone, Debug)]
pub struct Account {
    /// `milena.bus.aws.account`.
    pub id: String,
    /// `milena.bus.aws.region`.
    pub region: String,
}

impl Account {
    /// The ARN of a resource of EventBridge, such as `event-bus/shop`.
    pub fn arn(&self, resource: &str) -> String {
        format!("arn:aws:events:{}:{}:{resource}", self.region, self.id)
    }

    /// The ARN of a rule.
    pub fn rule_arn(&self, bus: &str, rule: &str) -> String {
        self.arn(&if bus == DEFAULT_BUS { format!("rule/{rule}") } else { format!("rule/{bus}/{rule}") })
    }

    /// The envelope for the JSON of a CloudEvent. An event without a time has that of its record.
    pub(crate) fn envelope(&self, event: &str, timestamp_ms: i64) -> Result<String, String> {
        let members = Members::parse(event)?;
        let [id, kind, source] = ["id", "type", "source"].map(|name| members.json(name).unwrap_or("\"\""));
        let seconds = members.text("time").and_then(|time| rfc3339::instant(&time)).map(|time| time.seconds);
        let time = DateTime::of_seconds(seconds.unwrap_or(timestamp_ms.max(0) / 1000));
        let resources = members.text(RESOURCES).and_then(|it| serde_json::from_str::<Vec<String>>(&it).ok());
        let resources = Value::from(resources.unwrap_or_default());
        let (account, region) = (json!(self.id), json!(self.region));
        let replay =
            members.json("replayname").map(|it| format!(r#""replay-name":{it},"#)).unwrap_or_default();
        let detail = members.json("data").or(members.json("data_base64")).unwrap_or("{}");
        let head = format!(r#""version":"0","id":{id},"detail-type":{kind},"source":{source}"#);
        let place =
            format!(r#""account":{account},"time":"{time}Z","region":{region},"resources":{resources}"#);
        Ok(format!(r#"{{{head},{place},{replay}"detail":{detail}}}"#))
    }
}

impl Message {
    /// Adds a trace of AWS X-Ray, which targets get beside the event.
    #[must_use]
    pub fn with_trace(self, trace: Option<&str>) -> Self {
        trace.into_iter().fold(self, |message, trace| message.with(TRACE, trace))
    }

    /// The CloudEvent whose envelope has these members. `detail` is JSON.
    pub fn of_envelope(
        id: &str,
        source: &str,
        detail_type: &str,
        time_ms: i64,
        resources: &[String],
        detail: String,
    ) -> Self {
        let time = format!("{}Z", DateTime::of_seconds(time_ms.div_euclid(1000)));
        let message = Self::of(JSON, detail).named(id, source, detail_type).with("ce_time", time);
        match resources {
            [] => message,
            _ => message.with(&format!("ce_{RESOURCES}"), json!(resources).to_string()),
        }
    }
}

impl Members<'_> {
    /// The CloudEvent for these members, if they are those of an envelope.
    pub fn unwrapped(&self, now_ms: i64) -> Option<Message> {
        self.json("detail-type").or(self.json("detail")).filter(|_| self.json("specversion").is_none())?;
        let [id, source, kind] =
            ["id", "source", "detail-type"].map(|name| self.text(name).unwrap_or_default());
        let time_ms =
            self.text("time").and_then(|it| rfc3339::instant(&it)).map_or(now_ms, |it| it.seconds * 1000);
        let resources: Vec<String> =
            self.json("resources").and_then(|it| serde_json::from_str(it).ok()).unwrap_or_default();
        Some(Message::of_envelope(
            &id,
            &source,
            &kind,
            time_ms,
            &resources,
            self.json("detail").unwrap_or("{}").into(),
        ))
    }
}
