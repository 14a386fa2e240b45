//! Kafka's transactions. One runs at a time. It has all changes of the state, and the transactions of clients that have waited for it.
//!
//! Other acknowledgements are stored with the next commit, within a fifth of a second. Until then, a crash repeats their messages, marked.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::Server;
use super::parts::{ConnectionId, Outcome, Outgoing, Settlement, Ticket, Unit, rolled_back};
use super::receiving::Written;
use crate::error::Error;
use crate::frames::Output;
use crate::store::records::{Key, PositionRecord, StateRecord};
use crate::store::{Progress, SubscriptionId};

const INTERVAL_MS: i64 = 200;
/// After a commit of several clients, the next one waits for them as long as that one took, and at most so long. Otherwise they would
/// take turns in small groups, and each commit costs the brokers five syncs.
const GATHERING_MS_MAX: i64 = 5;
/// Further units wait for the next commit.
const COMMIT_BYTES_MAX: usize = 16 << 20;
/// How long a message waits after its queue of dead letters has refused it.
const BURIAL_PAUSE_MS: i64 = 5000;
/// So many commits in a row may fail before one of the state alone ends the server.
const FAILURES_MAX: u64 = 5;

/// The records of one transaction of Kafka.
#[derive(Debug)]
pub struct Commit {
    /// Messages.
    pub sends: Vec<Outgoing>,
    /// For the topic with the state.
    pub records: Vec<StateRecord>,
}

#[derive(Default)]
pub(super) struct Commits {
    pub(super) waiting: VecDeque<Unit>,
    /// Units for unavailable partitions, and until when they wait.
    pub(super) postponed: Vec<(Unit, i64)>,
    /// For the next commit, before those of `changed`.
    pub(super) records: Vec<StateRecord>,
    /// Subscriptions that may have changes.
    pub(super) changed: BTreeSet<SubscriptionId>,
    /// Whether somebody waits for the next commit.
    pub(super) is_urgent: bool,
    held: BTreeSet<ConnectionId>,
    running: Option<Running>,
    /// What the commits since the last successful one have written.
    positions: Vec<(SubscriptionId, usize, PositionRecord)>,
    /// The numbers of the last commit that has begun, and of the last one that has succeeded.
    begun: u64,
    pub(super) stored: u64,
    began_ms: i64,
    /// The number of units for which the next commit waits, and until when.
    gathering: Option<(usize, i64)>,
}

struct Running {
    units: Vec<Unit>,
    records: Vec<StateRecord>,
}

impl Commits {
    pub(super) fn hold(&mut self, id: ConnectionId, output: &mut Output) {
        output.hold(self.begun + 1);
        self.held.insert(id);
        self.is_urgent = true;
    }

    pub(super) fn running_units(&self) -> &[Unit] {
        self.running.as_ref().map_or(&[], |it| &it.units)
    }

    /// Removes the transactions of clients that no commit has started to write.
    pub(super) fn withdraw(&mut self, is_meant: &dyn Fn(Ticket) -> bool) -> Vec<Unit> {
        let is_meant = |unit: &Unit| unit.ticket.is_some_and(is_meant);
        let (mut withdrawn, others): (Vec<_>, Vec<_>) = self.waiting.drain(..).partition(is_meant);
        self.waiting.extend(others);
        withdrawn.extend(self.postponed.extract_if(.., |(unit, _)| is_meant(unit)).map(|it| it.0));
        withdrawn
    }

    pub(super) fn waiting_bytes(&self) -> usize {
        self.waiting.iter().map(|unit| unit.charge.bytes()).sum()
    }
}

impl Server {
    /// All that is written to this client from now on waits until the present state is stored.
    pub(super) fn hold(&mut self, id: ConnectionId) {
        self.connections.get_mut(&id).into_iter().for_each(|it| self.commits.hold(id, &mut it.output));
    }

    pub(super) fn commit(&mut self, unit: Unit) {
        let is_stored =
            |it: &Settlement| self.subscriptions.get(&it.subscription).is_some_and(|it| it.is_stored);
        match unit.sends.iter().any(|it| !it.topic.is_empty()) || unit.settlements.iter().any(is_stored) {
            true => self.enqueue(unit),
            false => self.complete(unit, &mut std::iter::empty()),
        }
    }

    /// The next transaction, if one is due and none runs. [`Self::committed`] must follow.
    pub fn next_commit(&mut self) -> Option<Commit> {
        let commits = &mut self.commits;
        let is_time =
            !commits.changed.is_empty() && !(0..INTERVAL_MS).contains(&(self.now_ms - commits.began_ms));
        let is_due =
            is_time || commits.is_urgent || !commits.waiting.is_empty() || !commits.records.is_empty();
        commits.gathering.take_if(|(count, end_ms)| {
            commits.is_urgent
                || commits.waiting.len() >= *count
                || !(1..=GATHERING_MS_MAX).contains(&(*end_ms - self.now_ms))
        });
        if commits.running.is_some() || commits.gathering.is_some() || !is_due {
            return None;
        }
        (commits.is_urgent, commits.begun, commits.began_ms) = (false, commits.begun + 1, self.now_ms);
        let mut units = Vec::from_iter(commits.waiting.pop_front());
        let mut bytes = units
            .first()
            .map_or(0, |first| if first.is_alone { COMMIT_BYTES_MAX } else { first.charge.bytes() });
        while let Some(unit) =
            commits.waiting.pop_front_if(|it| !it.is_alone && bytes + it.charge.bytes() < COMMIT_BYTES_MAX)
        {
            bytes += unit.charge.bytes();
            units.push(unit);
        }
        self.change_finished(&units, Progress::finish_on_trial);
        let records = self.take_records();
        let sends = Vec::from_iter(
            units.iter().flat_map(|unit| &unit.sends).filter(|it| !it.topic.is_empty()).cloned(),
        );
        self.commits.running = Some(Running { units, records: records.clone() });
        Some(Commit { sends, records })
    }

    /// The milliseconds for which [`Self::next_commit`] may still wait for further clients. It should be asked again then.
    pub fn gathering_ms(&self) -> Option<u64> {
        self.commits.gathering.map(|(_, end_ms)| (end_ms - self.now_ms).max(1) as u64)
    }

    fn change_finished(&mut self, units: &[Unit], change: fn(&mut Progress, std::ops::Range<i64>)) {
        let settlements = units.iter().flat_map(|unit| &unit.settlements);
        for it in settlements.filter(|it| matches!(it.outcome, Outcome::Accepted | Outcome::Buried)) {
            if let Some(subscription) = self.subscriptions.get_mut(&it.subscription).filter(|it| it.is_stored)
            {
                change(&mut subscription.partitions[it.span.partition], it.span.offsets());
                self.commits.changed.insert(it.subscription);
            }
        }
    }

    fn take_records(&mut self) -> Vec<StateRecord> {
        // Of several records with one key, the last one counts.
        let mut records = BTreeMap::new();
        records.extend(std::mem::take(&mut self.commits.records));
        for id in std::mem::take(&mut self.commits.changed) {
            let partitions = self
                .subscriptions
                .get_mut(&id)
                .into_iter()
                .flat_map(|it| it.partitions.iter_mut().enumerate());
            for (at, progress) in partitions.filter(|(_, progress)| progress.has_changes()) {
                let (position, pages) = progress.take_changes();
                self.commits.positions.push((id, at, position));
                let page = |(number, page): (i64, Option<_>)| match page {
                    Some(page) => Key::Page(id, at, number).with(&page),
                    None => Key::Page(id, at, number).deleted(),
                };
                records.extend(pages.into_iter().map(page).chain([Key::Position(id, at).with(&position)]));
            }
        }
        records.into_iter().collect()
    }

    /// The transaction has been committed, with the places of its sends; or it has been aborted.
    ///
    /// # Errors
    /// If the state alone cannot be stored. The server must then end.
    pub fn committed(&mut self, result: Result<Vec<Written>, Error>) -> Result<(), Error> {
        let Some(Running { units, mut records }) = self.commits.running.take() else { return Ok(()) };
        let error = match result {
            Ok(written) => {
                self.confirm();
                let clients =
                    units.iter().chain(&self.commits.waiting).filter(|it| it.ticket.is_some()).count();
                let end_ms = self.now_ms + (self.now_ms - self.commits.began_ms).min(GATHERING_MS_MAX);
                self.commits.gathering = (clients > 1).then_some((clients, end_ms));
                let mut written = written.into_iter();
                units.into_iter().for_each(|unit| self.complete(unit, &mut written));
                return Ok(());
            }
            Err(error) if units.is_empty() && self.commits.begun > self.commits.stored + FAILURES_MAX => {
                return Err(error);
            }
            Err(error) => error,
        };
        records.append(&mut self.commits.records);
        (self.commits.records, self.commits.is_urgent) = (records, true);
        self.change_finished(&units, Progress::take_back);
        let is_blocked = units.iter().any(|unit| self.outages.blocking(unit).is_some());
        if let ([unit], false) = (&units[..], is_blocked) {
            self.fail(unit, &error);
            return Ok(());
        }
        let later = std::mem::take(&mut self.commits.waiting);
        for unit in units {
            match unit.ticket {
                // Its client has lost the connection, and may take it for rolled back.
                Some(ticket) if !self.producers.contains_key(&ticket.link) => self.abort(&unit, &error),
                _ => self.enqueue(Unit { is_alone: unit.is_alone || !is_blocked, ..unit }),
            }
        }
        self.commits.waiting.extend(later);
        Ok(())
    }

    fn confirm(&mut self) {
        self.commits.stored = self.commits.begun;
        for (id, at, position) in std::mem::take(&mut self.commits.positions) {
            self.subscriptions.get_mut(&id).into_iter().for_each(|it| it.partitions[at].confirm(position));
        }
        // Those that wait for the next commit, too, stay.
        self.woken.extend(self.commits.held.iter().copied());
        if !self.commits.is_urgent {
            self.commits.held.clear();
        }
    }

    fn complete(&mut self, unit: Unit, written: &mut dyn Iterator<Item = Written>) {
        unit.settlements.iter().for_each(|it| self.settle(it.subscription, it.span, it.outcome));
        for outgoing in unit.sends {
            if outgoing.topic.is_empty() {
                self.keep_in_memory(outgoing);
            } else if let Some(written) = written.next() {
                self.note_written(&outgoing, written);
                self.stir(outgoing.destination);
            }
        }
        unit.ticket.into_iter().for_each(|ticket| self.answer(ticket, Ok(())));
    }

    /// Rolls a unit back because of its content, which counts as a failed delivery of the messages that it has received.
    pub(super) fn fail(&mut self, unit: &Unit, error: &Error) {
        self.undo(unit, error, Outcome::Failed);
    }

    /// Rolls a unit back because of the server or its brokers, which brings no message closer to the dead letters.
    pub(super) fn abort(&mut self, unit: &Unit, error: &Error) {
        self.undo(unit, error, Outcome::InDoubt);
    }

    fn undo(&mut self, unit: &Unit, error: &Error, outcome: Outcome) {
        if let Some(ticket) = unit.ticket {
            self.roll_back(unit, outcome);
            return self.answer(ticket, Err(rolled_back(error)));
        }
        for Settlement { subscription, span, .. } in &unit.settlements {
            let Some(subscription) = self.subscriptions.get_mut(subscription) else { continue };
            subscription.burial_failure = Some(error.text.clone());
            subscription.partitions[span.partition].give_back(span.offsets());
            subscription.views.iter_mut().for_each(|view| view.delay(*span, self.now_ms + BURIAL_PAUSE_MS));
            let notice = format!("a dead letter stays in {}: {error}", subscription.definition.destination);
            self.notice_once(notice);
        }
    }

    /// The next commit has the whole state, because its topic is new.
    pub fn store_all(&mut self) {
        let lasting = self.destinations.values().filter(|it| it.owner.is_none());
        self.commits.records.extend(lasting.map(|it| Key::Destination(&it.name).with(&it.record)));
        for (id, subscription) in self.subscriptions.iter_mut().filter(|(_, it)| it.is_stored) {
            self.commits.records.push(Key::Subscription(*id).with(&subscription.definition));
            subscription.partitions.iter_mut().for_each(Progress::change_all);
            self.commits.changed.insert(*id);
        }
    }

    /// Adds the changes of the state since [`Self::next_commit`] to that commit, before it is written. After [`Self::store_all`], a
    /// commit with only some of the state would leave a topic that no server can load.
    pub fn add_later_changes(&mut self, commit: &mut Commit) {
        let records = self.take_records();
        self.commits.running.iter_mut().for_each(|it| it.records.extend(records.iter().cloned()));
        commit.records.extend(records);
    }

    /// Asks for a commit of the present state. Returns the number for [`Self::is_stored`].
    pub fn store(&mut self) -> u64 {
        self.commits.is_urgent = true;
        self.commits.begun + 1
    }

    /// Whether that commit has succeeded.
    pub fn is_stored(&self, commit: u64) -> bool {
        self.commits.stored >= commit
    }
}
