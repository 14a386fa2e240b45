//! Tries a rule on a given event, or on the latest events of its bus. Nothing is sent.

use std::collections::BTreeMap;

use bytes::Bytes;
use client::Clock;
use client::admin::acls::AclOperation::Read;
use event_rules::Verdict;
use serde_json::{Value, json};

use super::Session;
use crate::error::{Error, Outcome};
use crate::event::{Event, Members, Message, STRUCTURED, Ticket};
use crate::model::Rule;
use crate::plan::{Plan, Viewed};
use crate::reader::scan;
use crate::topics;

const TEXT_BYTES_MAX: usize = 16 << 10;
const PREVIEW_BYTES_MAX: usize = 8 << 20;

impl Session {
    /// The event is JSON: a CloudEvent, of which attributes may be missing, or an envelope of EventBridge.
    pub(crate) async fn test_rule(&self, bus: &str, name: &str, event: &Bytes) -> Outcome<Value> {
        let state = self.state(bus, Read).await?;
        let json = str::from_utf8(types::text::without_bom(event)).map_err(Error::invalid)?;
        let (rule, members) = (state.rule(name)?, Members::parse(json).map_err(Error::Invalid)?);
        let ticket = Ticket { timestamp_ms: Clock::System.now_ms(), ..Ticket::default() };
        let published = || members.binary().and_then(Message::checked).ok();
        let message = members.unwrapped(ticket.timestamp_ms).or_else(published);
        let message = message.unwrap_or_else(|| Message::of(STRUCTURED, json.to_owned()));
        let event = Event { message, ticket };
        Ok(trial(name, &rule.current().rule, rule.plan(), &Viewed::new(bus, self.account(), &event, None)))
    }

    /// The newest events come first.
    pub(crate) async fn preview(
        &self,
        bus: &str,
        name: &str,
        rule: Option<Rule>,
        limit: usize,
    ) -> Outcome<Value> {
        let state = self.state(bus, Read).await?;
        let mut rule = rule.map_or_else(|| state.rule(name).map(|it| it.current().rule.clone()), Ok)?;
        let (plan, mut latest, mut bytes) = (self.plan(bus, name, &mut rule)?, BTreeMap::new(), 0);
        let mut is_complete = true;
        if state.exists() {
            let extent = topics::extent(&self.buses.admin, bus).await?;
            // Each record can be followed by the marker of its transaction.
            let mut offsets = Vec::from_iter(extent.end.offsets.iter().map(|end| end - 2 * limit as i64));
            extent.skip_deleted(&mut offsets);
            let mut visit = |event: Event| {
                bytes += event.message.size_bytes();
                latest
                    .insert((event.ticket.timestamp_ms, event.ticket.partition, event.ticket.offset), event);
                while latest.len() > limit || bytes > PREVIEW_BYTES_MAX && latest.len() > 1 {
                    bytes -= latest.pop_first().map_or(0, |(_, oldest)| oldest.message.size_bytes());
                }
                true
            };
            is_complete = scan(self.admin().client(), &extent, &offsets, &mut visit).await?;
        }
        let mut events = Vec::new();
        for ((time_ms, partition, offset), event) in latest.into_iter().rev() {
            tokio::task::yield_now().await;
            let decoded = self.buses.settings.decode(bus, &event).await?;
            let seen = decoded.as_ref().ok().and_then(Option::as_ref);
            let mut report = trial(name, &rule, &plan, &Viewed::new(bus, self.account(), &event, seen));
            if let Err(error) = decoded {
                (report["matches"], report["targets"], report["error"]) =
                    (false.into(), json!([]), error.into());
            }
            (report["time_ms"], report["partition"], report["offset"]) =
                (time_ms.into(), partition.into(), offset.into());
            events.push(report);
        }
        Ok(json!({ "events": events, "is_complete": is_complete }))
    }
}

/// With `error`, the event would become a dead letter.
fn trial(name: &str, rule: &Rule, plan: &Plan, event: &Viewed<'_>) -> Value {
    let reasons = reasons(plan, event);
    let matches = reasons.as_ref().is_ok_and(Vec::is_empty);
    let targets = rule.targets.iter().enumerate().filter(|_| matches).map(|(at, target)| {
        let body = plan.message(name, at, event).and_then(|message| {
            plan.targets[at]
                .form
                .as_ref()
                .map(|form| form.request(&message, &|| event.json(plan.view)))
                .transpose()?;
            Ok(cut(&String::from_utf8_lossy(&message.value.unwrap_or_default())))
        });
        json!({ "id": target.id, "body": body.as_ref().ok(), "error": body.as_ref().err() })
    });
    json!({
        "event": event.json(plan.view).ok().map(cut), "matches": matches, "enabled": rule.enabled,
        "reasons": reasons.clone().unwrap_or_default(), "error": reasons.err(), "targets": Value::from_iter(targets),
    })
}

/// Why an event does not match.
fn reasons(plan: &Plan, event: &Viewed<'_>) -> Result<Vec<String>, String> {
    let mut reasons = Vec::new();
    for (view, pattern) in &plan.patterns {
        match pattern
            .judge_decoded(event.json(*view)?, event.quoted_numbers)
            .map_err(|error| error.to_string())?
        {
            Verdict::Matches if plan.condition_holds(event)? => return Ok(Vec::new()),
            Verdict::Matches => return Ok(vec!["the condition is false".into()]),
            Verdict::Differs(mismatches) => reasons.extend(mismatches.iter().map(ToString::to_string)),
            Verdict::Undecided(reason) => return Err(reason.to_string()),
        }
    }
    Ok(reasons)
}

/// A text for an answer. If it is too long, it ends with `…`.
pub(super) fn cut(text: &str) -> String {
    match text.split_at(text.floor_char_boundary(TEXT_BYTES_MAX)) {
        (all, "") => all.into(),
        (start, _) => format!("{start}…"),
    }
}
