//! Replays of a bus, and of its dead letters. Their progress is committed with their results.

use std::sync::Arc;

use client::Clock;
use client::admin::Admin;
use connector::Fault;
use event_rules::Matcher;
use tokio::time::Instant;

use super::ledger::Ledger;
use super::stall::Stall;
use super::{PACE, pass};
use crate::event::{Event, Letter};
use crate::model::{NewReplay, ReplayEntry, Route};
use crate::names;
use crate::plan::{Viewed, pattern};
use crate::reader::{Polled, Reader};
use crate::rule_set::{Output, RuleSet, Scope};
use crate::settings::BusSettings;
use crate::store::BusState;
use crate::topics;

const DEFAULT_RATE: f64 = 1000.0;
/// What one replay may read in one round, so that new events do not wait for long.
const RECORDS_MAX: usize = 10_000;

#[derive(Default)]
pub(super) struct Replays(Vec<Replay>);

struct Replay {
    entry: Arc<ReplayEntry>,
    filter: Option<Matcher>,
    reader: Reader,
    polled: Option<Polled>,
    stall: Option<Box<Stall>>,
    /// For each partition.
    ends: Vec<i64>,
    /// The events that the rate allows, and when that was counted.
    allowance: (f64, Instant),
}

impl Replays {
    pub async fn adopt(&mut self, admin: &Admin, bus: &BusState, ledger: &mut Ledger) -> Result<(), Fault> {
        let mut wanted = Vec::from_iter(bus.replays.values());
        wanted.retain(|entry| !entry.is_cancelled && !ledger.status.is_completed(&entry.id));
        self.0.retain(|running| wanted.iter().any(|entry| entry.id == running.entry.id));
        for entry in wanted {
            if self.0.iter().all(|running| running.entry.id != entry.id) {
                self.0.push(Replay::open(admin, &bus.name, entry.clone(), ledger).await?);
            }
        }
        Ok(())
    }

    pub fn stall(&self) -> Option<&Stall> {
        self.0.iter().find_map(|replay| replay.stall.as_deref())
    }

    pub async fn advance(
        &mut self,
        settings: &Arc<BusSettings>,
        rules: &RuleSet,
        ledger: &mut Ledger,
    ) -> Result<(), Fault> {
        for replay in &mut self.0 {
            Box::pin(replay.advance(settings, rules, ledger)).await?;
        }
        self.0.retain(|replay| !ledger.status.is_completed(&replay.entry.id));
        Ok(())
    }
}

impl Replay {
    async fn open(
        admin: &Admin,
        bus: &str,
        entry: Arc<ReplayEntry>,
        ledger: &mut Ledger,
    ) -> Result<Self, Fault> {
        let topic = if entry.letters.is_empty() { bus.to_owned() } else { names::dead_letters(bus) };
        let (extent, progress) = (topics::extent(admin, &topic).await?, ledger.progress(&entry.id));
        if progress.positions.is_empty() {
            progress.positions.clone_from(&entry.start.offsets);
        }
        let (id, mut ends) = (&entry.end.topic_id, Vec::new());
        for (at, (position, end)) in progress.positions.iter_mut().zip(&entry.end.offsets).enumerate() {
            // The topic has offset 0 everywhere if it was replaced.
            let last = extent.end.offset(id, at).min(*end);
            let first = extent.start.offset(id, at).max(*position);
            let next = if first < last { first } else { *end.max(position) };
            progress.lost += next.abs_diff(std::mem::replace(position, next));
            ends.push(last);
        }
        let mut positions = extent.positions(&progress.positions);
        positions.retain(|partition, offset| offset.0 < ends[partition.partition.0 as usize]);
        let filter = entry.request.pattern.as_deref().map(pattern).transpose();
        let filter =
            filter.map_err(|error| Fault::lasting(error, "cancel the replay").about(&entry.request.name))?;
        let (reader, filter) = (Reader::at(admin.client(), positions)?, filter.map(|it| Matcher::new([&it])));
        Ok(Self { entry, filter, reader, polled: None, stall: None, ends, allowance: (1.0, Instant::now()) })
    }

    async fn advance(
        &mut self,
        settings: &Arc<BusSettings>,
        rules: &RuleSet,
        ledger: &mut Ledger,
    ) -> Result<(), Fault> {
        let (entry, now) = (self.entry.clone(), Instant::now());
        let (rate, (left, then)) = (entry.request.rate.unwrap_or(DEFAULT_RATE), self.allowance);
        let burst = 1.0 + rate * 2.0 * PACE.as_secs_f64();
        self.allowance = (burst.min(left + rate * (now - then).as_secs_f64()), now);
        let mut progress = ledger.status.replays[&entry.id].clone();
        self.stall.take_if(|stall| stall.has_ended());
        for _ in 0..RECORDS_MAX {
            if progress.positions.iter().zip(&self.ends).all(|(position, end)| position >= end) {
                progress.completed_ms = Some(Clock::System.now_ms());
                for (route, number) in &entry.letters {
                    let tally = ledger.tally(route);
                    tally.settled = tally.settled.max(*number);
                }
                break;
            }
            if self.allowance.0 < 1.0 || ledger.is_full() || self.stall.is_some() {
                break;
            }
            if self.polled.as_ref().is_none_or(|polled| polled.records.is_empty()) {
                self.polled = self.reader.try_poll()?;
            }
            let Some(mut polled) = self.polled.take() else { break };
            let at = polled.partition.partition.0 as usize;
            if let Some(record) = polled.records.front().filter(|record| record.ticket.offset < self.ends[at])
            {
                match self.replay(settings, rules, ledger, record.clone()).await {
                    Ok(None) => {}
                    Ok(last_ms) => {
                        progress.events += 1;
                        progress.last_ms = last_ms;
                        self.allowance.0 -= 1.0;
                    }
                    Err(stall) => self.stall = Some(stall),
                }
            }
            polled.records.pop_front_if(|_| self.stall.is_none());
            progress.positions[at] = polled.position().0.min(self.ends[at]);
            match progress.positions[at] == self.ends[at] {
                true => self.reader.0.pause(&[polled.partition])?,
                false => self.polled = Some(polled),
            }
        }
        if progress != ledger.status.replays[&entry.id] {
            *ledger.progress(&entry.id) = progress;
        }
        Ok(())
    }

    /// The timestamp of the event, if the record is chosen and has met the rules.
    async fn replay(
        &self,
        settings: &Arc<BusSettings>,
        rules: &RuleSet,
        ledger: &mut Ledger,
        record: Event,
    ) -> Result<Option<i64>, Box<Stall>> {
        if self.entry.letters.is_empty() {
            let Some(event) = self.chosen_event(settings, &rules.bus.name, record).await? else {
                return Ok(None);
            };
            let timestamp_ms = event.ticket.timestamp_ms;
            pass(settings, rules, ledger, event, Scope::Replay(&self.entry.request.rules)).await?;
            return Ok(Some(timestamp_ms));
        }
        let mut event = Event::unpacked(record.message);
        let Some((route, letter)) = self.chosen_letter(&rules.bus, &event, ledger) else { return Ok(None) };
        let timestamp_ms = (!letter.is_empty).then_some(event.ticket.timestamp_ms);
        if letter.is_empty {
            ledger.add(Output::Letter(letter.failure, event));
        } else {
            event.ticket.letter = None;
            event.ticket.attempts = 0;
            pass(settings, rules, ledger, event, Scope::Again).await?;
        }
        ledger.tally(route).settled = letter.number;
        Ok(timestamp_ms)
    }

    async fn chosen_event(
        &self,
        settings: &Arc<BusSettings>,
        bus: &str,
        mut event: Event,
    ) -> Result<Option<Event>, Box<Stall>> {
        let NewReplay { name, from_ms, to_ms, view, .. } = &self.entry.request;
        if !(*from_ms..to_ms.unwrap_or(i64::MAX)).contains(&event.ticket.timestamp_ms) {
            return Ok(None);
        }
        if let Some(filter) = &self.filter {
            let decoded = settings.decode(bus, &event).await;
            let decoded = decoded.map_err(|cause| Stall::new(settings, bus, &event, cause))?;
            // The filter cannot judge what is not decoded, so that goes on to become a dead letter.
            let is_left_out = decoded.is_ok_and(|decoded| {
                let viewed = Viewed::new(bus, &settings.account, &event, decoded.as_ref());
                viewed.json(*view).is_ok_and(|json| {
                    filter.find_decoded(json, viewed.quoted_numbers) == Ok(Default::default())
                })
            });
            if is_left_out {
                return Ok(None);
            }
        }
        (event.ticket.run, event.ticket.replay) = (self.entry.id.clone(), Some(name.clone()));
        Ok(Some(event))
    }

    /// The letters of a route are in the order of their numbers, so two replays never take the same one.
    fn chosen_letter(&self, bus: &BusState, event: &Event, ledger: &Ledger) -> Option<(&Route, Letter)> {
        let letter = event.ticket.letter.clone().filter(|letter| letter.bus_id == bus.entry.id)?;
        let (route, last) = self.entry.letters.iter().find(|(route, _)| *route == event.ticket.route)?;
        (ledger.status.tally(route).settled + 1..=*last).contains(&letter.number).then_some((route, letter))
    }
}
