//! The verdicts of consumers, and dead letters.

use super::Server;
use super::delivering::Consumer;
use super::parts::{Channel, Outcome, Settlement, Unit, id_in};
use crate::address::DEAD_LETTERS;
use crate::codec::{Fields, codes};
use crate::error::{Error, malformed};
use crate::message::Message;
use crate::store::{Span, SubscriptionId};

/// The failures of a message that a consumer has rejected.
const REJECTED: u32 = u32::MAX;
const REFUSED_MAX: usize = 100_000;
const RELEASED_MAX: usize = 100_000;
/// Dead letters wait while their transactions have so many bytes.
const BURIAL_BYTES_MAX: usize = 8 << 20;

impl Consumer {
    /// Notes a release. Qpid JMS releases a message each time that its listener throws, which would never end if it did not count as a
    /// failure. It also releases prefetched messages: once when a consumer closes, and at each rollback of a transacted one.
    fn releases_again(&mut self, span: Span) -> bool {
        if self.released.len() > RELEASED_MAX {
            self.released.clear();
        }
        !self.released.insert((span.partition, span.start))
    }
}

impl Server {
    pub(super) fn disposition(&mut self, channel: Channel, fields: &Fields<'_>) -> Result<(), Error> {
        let (first, is_settled, mut state) = (fields.required_number(1)?, fields.flag(3)?, fields.inner(4)?);
        let (last, mut transaction) = (fields.number(2)?.unwrap_or(first), None);
        if let Some(outer) = state.filter(|it| it.descriptor == codes::TRANSACTIONAL_STATE) {
            (transaction, state) = (Some(id_in(&outer)?), outer.inner(1)?);
        }
        let (outcome, is_refused) = match state.map(|it| (it.descriptor, it)) {
            // The server has settled the messages of producers already.
            _ if !fields.flag(0)? => return Ok(()),
            None | Some((codes::RECEIVED, _)) if !is_settled => return Ok(()),
            None | Some((codes::RECEIVED, _)) => (Outcome::Failed, false),
            Some((codes::ACCEPTED, _)) => (Outcome::Accepted, false),
            Some((codes::REJECTED, _)) => (Outcome::Rejected, false),
            Some((codes::RELEASED, _)) => (Outcome::Released, false),
            Some((codes::MODIFIED, it)) => {
                (if it.flag(0)? { Outcome::Failed } else { Outcome::Released }, it.flag(1)?)
            }
            Some(_) => return Err(malformed("a disposition has an unknown state")),
        };
        let is_release = state.is_some_and(|it| it.descriptor == codes::RELEASED);
        // Delivery ids wrap around.
        let ranges =
            if first <= last { [Some(first..=last), None] } else { [Some(first..=u32::MAX), Some(0..=last)] };
        for ids in ranges.into_iter().flatten() {
            while let Some((link, span)) = self.session(channel).and_then(|session| {
                let id = *session.unsettled.range(ids.clone()).next()?.0;
                session.unsettled.remove(&id)
            }) {
                let Some(consumer) = self.consumers.get_mut(&link) else { continue };
                consumer.unsettled -= 1;
                if is_refused && consumer.refused.len() < REFUSED_MAX {
                    consumer.refused.insert((span.partition, span.start));
                }
                consumer.is_transacted |= transaction.is_some();
                let is_repeated = is_release && !consumer.is_transacted && consumer.releases_again(span);
                let (subscription, outcome) =
                    (consumer.subscription, if is_repeated { Outcome::Failed } else { outcome });
                match transaction {
                    Some(id) => self.settle_within(channel, id, Settlement { subscription, span, outcome }),
                    None => self.settle(subscription, span, outcome),
                }
            }
        }
        if !is_settled && transaction.is_none() {
            self.hold(channel.connection);
            self.write(channel, codes::DISPOSITION, &|it| {
                _ = it.flag(false).uint(first).uint(last).flag(true).encoded(fields.encoded(4))
            });
        }
        Ok(())
    }

    pub(super) fn settle(&mut self, id: SubscriptionId, span: Span, outcome: Outcome) {
        let Some(subscription) = self.subscriptions.get_mut(&id) else { return };
        if subscription.partitions[span.partition].failures(span.start) > 0 {
            for link in subscription.consumers() {
                self.consumers.get_mut(&link).map(|it| it.trial.take_if(|(tried, _)| *tried == span));
            }
        }
        let progress = &mut subscription.partitions[span.partition];
        self.stirred.insert(id);
        match outcome {
            Outcome::Accepted | Outcome::Buried => {
                subscription.burial_failure.take_if(|_| outcome == Outcome::Buried);
                let counts = &mut subscription.counts;
                *if outcome == Outcome::Buried { &mut counts.dead } else { &mut counts.acknowledged } += 1;
                return progress.finish(span.offsets());
            }
            // Compaction has removed it.
            _ if progress.done.contains(span.start) => return,
            // The count starts again, because a client that rejects by the count would never show the message to its application.
            Outcome::Rejected if subscription.definition.destination.starts_with(DEAD_LETTERS) => {
                progress.set_failures(span.start, 1);
            }
            Outcome::Rejected => progress.set_failures(span.start, REJECTED),
            Outcome::Failed => {
                progress.set_failures(
                    span.start,
                    progress.delivery_count(span.start).saturating_add(1).min(REJECTED - 1),
                );
            }
            Outcome::InDoubt => progress.mark(span.offsets()),
            Outcome::Released => {}
        }
        subscription.give_back(span);
    }

    /// Moves a message that has left the window of a view to its queue of dead letters, in one transaction.
    pub(super) fn bury(&mut self, id: SubscriptionId, view: usize, span: Span, message: &Message) {
        let Some(subscription) = self.subscriptions.get_mut(&id) else { return };
        let destination = &self.destinations[&subscription.destination];
        if destination.owner.is_some() {
            self.notices.push(format!(
                "{}: a message is dropped, because a temporary destination has no dead letters",
                destination.name
            ));
            return self.settle(id, span, Outcome::Buried);
        }
        let (name, progress) =
            (format!("{DEAD_LETTERS}{}", destination.name), &mut subscription.partitions[span.partition]);
        let graveyard = self
            .names
            .get(&*name)
            .copied()
            .filter(|it| self.destinations[it].is_open && self.destinations[it].keeps_messages());
        let mut charge = self.budget.charge();
        let has_room = self.commits.waiting_bytes() < BURIAL_BYTES_MAX
            && graveyard
                .is_some_and(|it| !self.outages.affects(&self.destinations[&it].record.topic, Some(0)))
            && charge.add(message.weight()).is_ok();
        let Some(graveyard) = graveyard.filter(|_| has_room) else {
            subscription.burial_failure =
                Some(format!("{name} cannot take it yet; the log of the server says why"));
            self.wanted.extend(graveyard.is_none().then_some(name));
            return subscription.views[view].delay(span, self.now_ms + 100);
        };
        let reason = match progress.failures(span.start) {
            REJECTED => "a consumer has rejected it".to_owned(),
            count => format!("{count} deliveries have failed"),
        };
        progress.taken.add(span.offsets());
        let letter =
            message.as_dead_letter(&subscription.group(&destination.record.topic), &reason, self.now_ms);
        self.queue(graveyard);
        let (sends, settlement) = (
            vec![self.outgoing(graveyard, letter)],
            Settlement { subscription: id, span, outcome: Outcome::Buried },
        );
        self.commit(Unit { sends, settlements: vec![settlement], ticket: None, is_alone: false, charge });
    }
}
