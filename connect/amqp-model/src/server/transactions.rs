//! The transactions of clients (AMQP 1.0, part 4). One is only in memory until its commit, so an open one holds up no reader.

use std::collections::BTreeSet;

use super::Server;
use super::parts::{
    Channel, ConnectionId, Ending, Outcome, Outgoing, Settlement, Ticket, Transaction, Unit, accepted, id_in,
    no_xa, stopping, unknown,
};
use crate::codec::{Fields, Value, codes};
use crate::error::{Condition, Error, malformed};
use crate::message::Message;
use crate::store::LinkId;

/// What a transaction costs, and each of its acknowledgements.
const TRANSACTION_BYTES: usize = 256;
const SETTLEMENT_BYTES: usize = 64;

impl Server {
    /// Carries out a message for the coordinator.
    pub(super) fn coordinate(&mut self, channel: Channel, ticket: Ticket, message: &Message) {
        let done = match Fields::of(message.body()) {
            Ok(Some(it)) if it.descriptor == codes::DECLARE && it.value(0) != Value::Null => Err(no_xa()),
            Ok(Some(it)) if it.descriptor == codes::DECLARE => self.declare(channel.connection, ticket),
            Ok(Some(it)) if it.descriptor == codes::DISCHARGE => {
                self.discharge(channel.connection, ticket, &it)
            }
            _ => Err(malformed("a coordinator takes only declare and discharge")),
        };
        done.unwrap_or_else(|error| self.answer(ticket, Err(error)));
    }

    fn declare(&mut self, connection: ConnectionId, ticket: Ticket) -> Result<(), Error> {
        let (id, mut charge) = (self.new_id(), self.budget.charge());
        charge.add(TRANSACTION_BYTES)?;
        let unit = Unit { sends: Vec::new(), settlements: Vec::new(), ticket: None, is_alone: false, charge };
        self.connection(connection).transactions.insert(
            id,
            Transaction {
                coordinator: ticket.link,
                unit,
                failure: None,
                incomplete: BTreeSet::new(),
                full_queues: BTreeSet::new(),
            },
        );
        self.answer_with(ticket, 1, &|state| {
            _ = state.composite(codes::DECLARED, &|it| _ = it.binary(&id.to_be_bytes()))
        });
        Ok(())
    }

    fn discharge(
        &mut self,
        connection: ConnectionId,
        ticket: Ticket,
        discharge: &Fields<'_>,
    ) -> Result<(), Error> {
        let (id, is_rollback) = (id_in(discharge)?, discharge.flag(1)?);
        let transactions = &mut self.connection(connection).transactions;
        let open = transactions.get(&id).is_some_and(|it| it.unit.ticket.is_none());
        let mut transaction = open.then(|| transactions.remove(&id)).flatten().ok_or_else(unknown)?;
        transaction.unit.ticket = Some(ticket);
        if !transaction.incomplete.is_empty() {
            transaction.failure.get_or_insert_with(|| {
                Condition::IllegalState.because("a message has not arrived completely")
            });
        }
        if is_rollback {
            self.roll_back(&transaction.unit, Outcome::Failed);
            self.answer(ticket, Ok(()));
        } else if transaction.failure.is_none() && self.waits_for_room(&transaction) {
            self.connection(connection).transactions.insert(id, transaction);
        } else {
            self.commit_or_fail(transaction);
        }
        Ok(())
    }

    /// Continues the commits for which there is room now. Until then, they end with their connection, as open transactions do.
    pub(super) fn admit_commits(&mut self) {
        let mut ready = Vec::new();
        for (connection, its) in &self.connections {
            let waiting = its.transactions.iter().filter(|(_, it)| it.unit.ticket.is_some());
            ready
                .extend(waiting.filter(|(_, it)| !self.waits_for_room(it)).map(|(id, _)| (*connection, *id)));
        }
        for (connection, id) in ready {
            if let Some(transaction) = self.connection(connection).transactions.remove(&id) {
                self.commit_or_fail(transaction);
            }
        }
    }

    fn commit_or_fail(&mut self, Transaction { unit, failure, .. }: Transaction) {
        let in_memory =
            unit.sends.iter().filter(|it| it.topic.is_empty()).map(|it| it.message.weight()).sum();
        match failure.or_else(|| self.room_in_memory(in_memory).err()) {
            Some(error) => self.fail(&unit, &error),
            None if self.is_stopping => self.abort(&unit, &stopping()),
            None => self.commit(unit),
        }
    }

    /// The open transaction of a connection with this id.
    pub(super) fn transaction(&mut self, channel: Channel, id: Option<u64>) -> Option<&mut Transaction> {
        let id = id?;
        self.connection(channel.connection).transactions.get_mut(&id)
    }

    /// With `must_wait`, the commit waits for room in the queue of this message.
    pub(super) fn send_within(
        &mut self,
        channel: Channel,
        id: u64,
        ticket: Ticket,
        outgoing: Result<Outgoing, Error>,
        must_wait: bool,
    ) {
        let added =
            self.connection(channel.connection).transactions.get_mut(&id).ok_or_else(unknown).and_then(
                |transaction| {
                    let Transaction { unit, failure, full_queues, .. } = transaction;
                    full_queues.extend(outgoing.iter().filter(|_| must_wait).map(|it| it.destination));
                    let added = outgoing
                        .and_then(|it| unit.charge.add(it.message.weight()).map(|()| unit.sends.push(it)));
                    // A client may have sent without waiting, and must not commit only a part.
                    added.inspect_err(|error| _ = failure.get_or_insert_with(|| error.clone()))
                },
            );
        match added {
            Ok(()) => self.answer_with(ticket, 1, &|state| {
                state.composite(codes::TRANSACTIONAL_STATE, &|it| accepted(it.binary(&id.to_be_bytes())));
            }),
            Err(error) => self.answer(ticket, Err(error)),
        }
    }

    pub(super) fn settle_within(&mut self, channel: Channel, id: u64, settlement: Settlement) {
        self.stirred.insert(settlement.subscription);
        if let Some(Transaction { unit, failure, .. }) =
            self.connection(channel.connection).transactions.get_mut(&id)
        {
            match unit.charge.add(SETTLEMENT_BYTES) {
                Ok(()) => return unit.settlements.push(settlement),
                Err(error) => *failure = Some(error),
            }
        }
        self.settle(settlement.subscription, settlement.span, Outcome::Failed);
    }

    /// The link to the coordinator has ended.
    pub(super) fn roll_back_all(&mut self, connection: ConnectionId, coordinator: LinkId, ending: Ending) {
        let open = Vec::from_iter(
            self.connection(connection).transactions.extract_if(.., |_, it| it.coordinator == coordinator),
        );
        for (_, transaction) in open {
            self.roll_back(
                &transaction.unit,
                if ending == Ending::Forced { Outcome::InDoubt } else { Outcome::Failed },
            );
        }
        // After a lost connection, Qpid JMS reports a pending commit as rolled back.
        for unit in self.commits.withdraw(&|ticket| ticket.link == coordinator && ending != Ending::Orderly) {
            self.roll_back(&unit, Outcome::InDoubt);
        }
    }

    pub(super) fn roll_back(&mut self, unit: &Unit, outcome: Outcome) {
        unit.settlements.iter().for_each(|it| self.settle(it.subscription, it.span, outcome));
    }
}
