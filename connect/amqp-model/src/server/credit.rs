//! The credit of producers. It runs out at a full queue, and is withdrawn during an outage or a stop.

use super::Server;
use super::parts::Target;
use crate::address::Kind;
use crate::store::{DestinationId, LinkId};

/// The messages of one producer that may be on their way.
const CREDIT: u32 = 1000;

impl Server {
    /// Pauses or resumes a producer, and gives it more credit once half of it is used.
    pub(super) fn grant(&mut self, link: LinkId) {
        let Some(producer) = self.producers.get(&link) else { return };
        let is_paused = self.must_pause(producer.target);
        let room = match producer.target {
            _ if producer.credit > CREDIT / 2 => 0,
            Target::Fixed(destination, kind) => self.room(destination, kind.unwrap_or(Kind::Queue)),
            Target::Any | Target::Coordinator => CREDIT,
        };
        let credit = Some(room.saturating_sub(producer.under_way)).filter(|it| *it > 2 * producer.credit);
        if let Some(producer) =
            self.producers.get_mut(&link).filter(|it| credit.is_some() || it.is_paused != is_paused)
        {
            (producer.credit, producer.is_paused) = (credit.unwrap_or(producer.credit), is_paused);
            let (channel, flow) = (producer.channel, producer.flow());
            self.write_flow(channel, Some(flow));
        }
    }

    pub(super) fn grant_all(&mut self) {
        Vec::from_iter(self.producers.keys().copied()).into_iter().for_each(|link| self.grant(link));
    }

    fn must_pause(&self, target: Target) -> bool {
        match target {
            // Qpid JMS completes a commit only when its next transaction is declared.
            Target::Coordinator => false,
            Target::Any => self.is_stopping,
            Target::Fixed(id, kind) => {
                let partition = (kind != Some(Kind::Topic)).then_some(0);
                let destination = self.destinations.get(&id);
                self.is_stopping
                    || destination.is_some_and(|it| self.outages.affects(&it.record.topic, partition))
            }
        }
    }

    /// How many more messages a destination takes, up to the credit of one producer.
    pub(super) fn room(&self, id: DestinationId, kind: Kind) -> u32 {
        let queue = self.destinations.get(&id).and_then(|it| it.queue).filter(|_| kind == Kind::Queue);
        queue.map_or(CREDIT, |queue| {
            (self.limits.queue_messages - self.backlog(queue)).clamp(0, CREDIT.into()) as u32
        })
    }
}
