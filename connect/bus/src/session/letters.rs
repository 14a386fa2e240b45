//! Lists dead letters, and sends them back. A send-back is a replay that reads the letters.

use client::admin::acls::AclOperation::Read;
use serde_json::{Value, json};

use super::trials::cut;
use super::{ReplayInfo, Session};
use crate::error::{Error, Outcome};
use crate::event::{Event, Ticket};
use crate::model::{LetterChoice, NewReplay, ReplayEntry, Route, Tally};
use crate::names;
use crate::reader::scan;
use crate::store::{BusState, BusStatus};
use crate::topics;
use crate::webhook::signature::delivery_id;

impl Session {
    /// The oldest open letters from an offset of their topic on. `next` is where a further call continues.
    pub(crate) async fn dead_letters(
        &self,
        bus: &str,
        choice: &LetterChoice,
        from: i64,
        limit: usize,
    ) -> Outcome<Value> {
        let bus = self.state(bus, Read).await?;
        let (status, topic) = (self.status(&bus).await?, names::dead_letters(&bus.name));
        let total: u64 = open(&bus, &status, choice)?.iter().map(|(_, tally)| tally.open_letters()).sum();
        let (mut letters, mut next, mut is_complete) = (Vec::new(), from, true);
        if total > 0 {
            let extent = topics::extent(&self.buses.admin, &topic).await?;
            let mut visit = |record: Event| {
                next = record.ticket.offset + 1;
                letters.extend(report(&bus, &status, choice, record));
                letters.len() < limit.min(total as usize)
            };
            let start = [from.max(extent.start.offsets[0])];
            is_complete = scan(self.buses.admin.client(), &extent, &start, &mut visit).await?;
        }
        let has_more = !is_complete || letters.len() == limit && (limit as u64) < total;
        Ok(json!({ "topic": topic, "total": total, "letters": letters, "next": has_more.then_some(next) }))
    }

    /// Letters of removed or disabled routes can only be discarded. Discarded letters stay in their topic until they expire.
    pub(crate) async fn settle_letters(
        &self,
        bus: &str,
        choice: &LetterChoice,
        discards: bool,
    ) -> Outcome<ReplayInfo> {
        let (bus, ownership) = (self.state(bus, Read).await?, self.ownership(bus).await?);
        let status = self.status(&bus).await?;
        let version = |route: &Route| bus.rule(&route.rule).ok().map(|rule| rule.current());
        let mut routes = open(&bus, &status, choice)?;
        let reason = if routes.is_empty() {
            "no dead letters wait"
        } else {
            "the rules or targets of these letters are disabled or removed"
        };
        routes.retain(|(route, _)| {
            discards || bus.has_route(route) && version(route).is_none_or(|it| it.rule.enabled)
        });
        if routes.is_empty() {
            return Err(Error::Conflict(reason.into()));
        }
        for (route, _) in &routes {
            ownership.require(version(route).map_or(&None, |it| &it.author.user), "one of the letters")?;
        }
        let mut extent = topics::extent(&self.buses.admin, &names::dead_letters(&bus.name)).await?;
        if discards {
            extent.start = extent.end.clone();
        }
        let name = format!("{}-{}", if discards { "discard" } else { "send-back" }, &names::new_id()[..8]);
        let request = NewReplay {
            name,
            rate: choice.rate,
            rules: Vec::from_iter(choice.rule.clone()),
            ..NewReplay::default()
        };
        let letters = routes.iter().map(|(route, tally)| (Route::clone(route), tally.letters)).collect();
        let letter_count = routes.iter().map(|(_, tally)| tally.open_letters()).sum();
        self.add_replay(
            &bus,
            ReplayEntry { letter_count, ..self.replay_entry(request, extent.start, extent.end, letters) },
        )
        .await
    }
}

/// A misspelt rule or target must not look like one without letters.
fn open<'a>(
    bus: &BusState,
    status: &'a BusStatus,
    choice: &LetterChoice,
) -> Outcome<Vec<(&'a Route, &'a Tally)>> {
    let routes =
        Vec::from_iter(status.routes.iter().filter(|(route, it)| choice.has(route) && it.open_letters() > 0));
    if let Some(rule) = choice.rule.as_ref().filter(|_| routes.is_empty()) {
        let rule = bus.rule(rule)?;
        if let Some(target) = choice.target.as_ref().filter(|target| rule.target_number(target).is_none()) {
            return Err(Error::NotFound(format!("the target {target:.100} of the rule {}", rule.name)));
        }
    }
    Ok(routes)
}

/// `None` unless the letter is chosen and open.
fn report(bus: &BusState, status: &BusStatus, choice: &LetterChoice, record: Event) -> Option<Value> {
    let event = Event::unpacked(record.message);
    let ticket @ Ticket { route, .. } = &event.ticket;
    let (letter, tally) = (ticket.letter.as_ref()?, status.routes.get(route).filter(|_| choice.has(route))?);
    let named = |name: &String| Some(name.clone()).filter(|name| !name.is_empty());
    (letter.bus_id == bus.entry.id && (tally.settled + 1..=tally.letters).contains(&letter.number)).then(
        || {
            json!({
                "letter": record.ticket.offset, "time_ms": record.ticket.timestamp_ms,
                "rule": named(&route.rule), "target": named(&route.target),
                "error": letter.failure.error, "status": letter.failure.status, "attempts": ticket.attempts,
                "webhook_id": delivery_id(ticket), "partition": ticket.partition, "offset": ticket.offset,
                "event": (!letter.is_empty).then(|| cut(&event.json(&bus.name))),
            })
        },
    )
}
