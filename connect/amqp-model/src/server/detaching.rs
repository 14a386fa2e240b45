//! The end of a link. A detach keeps a durable subscription, and a close deletes it.

use super::Server;
use super::parts::{Channel, Ending, Outcome, Target};
use crate::codec::{Fields, codes};
use crate::error::{Condition, Error};
use crate::store::{LinkId, Role};

impl Server {
    pub(super) fn detach(&mut self, channel: Channel, detach: &Fields<'_>) -> Result<(), Error> {
        let (handle, is_closed) = (detach.required_number(0)?, detach.flag(1)?);
        if let Some(link) = self.link(channel, handle)? {
            let id = self.consumers.get(&link).map(|consumer| consumer.subscription).filter(|_| is_closed);
            self.end_link(link, Ending::Orderly);
            let mut refusal = None;
            if let Some((id, subscription)) = id.and_then(|id| Some((id, self.subscriptions.get(&id)?)))
                && let Some(name) = subscription.definition.name.as_ref().filter(|it| it.is_durable)
            {
                if subscription.consumers().next().is_some() {
                    refusal = Some(
                        Condition::ResourceLocked
                            .because(format!("the subscription {} has a consumer", name.name)),
                    );
                } else {
                    self.remove_subscription(id);
                    self.hold(channel.connection);
                }
            }
            self.write_detach(channel, handle, is_closed, refusal.as_ref());
        }
        self.session(channel).map(|session| session.links.remove(&handle));
        Ok(())
    }

    /// Ends a link from the server's side.
    pub(super) fn fail_link(&mut self, link: LinkId, error: &Error) {
        let of_producer = self.producers.get(&link).map(|it| (it.channel, it.handle));
        let Some((channel, handle)) =
            of_producer.or(self.consumers.get(&link).map(|it| (it.channel, it.handle)))
        else {
            return;
        };
        self.session(channel).map(|session| session.links.insert(handle, None));
        self.end_link(link, Ending::Forced);
        self.write_detach(channel, handle, true, Some(error));
    }

    pub(super) fn write_detach(
        &mut self,
        channel: Channel,
        handle: u32,
        is_closed: bool,
        error: Option<&Error>,
    ) {
        error
            .into_iter()
            .for_each(|error| self.note(channel.connection, "a producer or consumer is rejected", error));
        self.write(channel, codes::DETACH, &|it| _ = it.uint(handle).flag(is_closed).error(error));
    }

    pub(super) fn end_link(&mut self, link: LinkId, ending: Ending) {
        let destination = match self.producers.remove(&link) {
            None => self.end_consumer(link, ending),
            Some(producer) => match producer.target {
                Target::Fixed(destination, _) => Some(destination),
                Target::Any => return self.end_waiting(producer.waiting, ending),
                Target::Coordinator => return self.roll_back_all(producer.channel.connection, link, ending),
            },
        };
        if let Some(temporary) =
            destination.filter(|id| self.destinations.get(id).is_some_and(|it| it.owner == Some(link)))
        {
            self.remove_destination(temporary);
        }
    }

    fn end_consumer(&mut self, link: LinkId, ending: Ending) -> Option<crate::store::DestinationId> {
        let consumer = self.consumers.remove(&link)?;
        let session = self.session(consumer.channel)?;
        let was_partial = session.partial.take_if(|partial| partial.handle == consumer.handle).is_some();
        let unsettled = Vec::from_iter(session.unsettled.extract_if(.., |_, (its, _)| *its == link));
        for (at, (_, (_, span))) in unsettled.into_iter().enumerate() {
            let outcome = match ending {
                Ending::Orderly => Outcome::Released,
                Ending::Lost if at == 0 => Outcome::Failed,
                Ending::Lost | Ending::Forced => Outcome::InDoubt,
            };
            self.settle(consumer.subscription, span, outcome);
        }
        if was_partial {
            self.resume(consumer.channel);
        }
        let subscription = self.subscriptions.get_mut(&consumer.subscription)?;
        for view in subscription.views.iter_mut().filter(|view| view.consumers.contains(&link)) {
            view.consumers.retain(|other| *other != link);
            view.groups.release(link).into_iter().for_each(|span| view.read_again(span));
            view.used_ms = self.now_ms;
        }
        let destination = subscription.destination;
        subscription.used_ms = self.now_ms;
        self.stirred.insert(consumer.subscription);
        if !subscription.is_stored
            && subscription.role != Role::Queue
            && subscription.consumers().next().is_none()
        {
            self.remove_subscription(consumer.subscription);
        }
        Some(destination)
    }
}
