//! What operators see of a server, and what they can change.

use serde::Serialize;

use super::Server;
use super::parts::Target;
use crate::address::Kind;
use crate::error::{Condition, Error};
use crate::store::{Role, Subscription, SubscriptionId};

/// The numbers of a whole server.
#[derive(Clone, Copy, Debug, Default, Serialize)]
#[allow(missing_docs, reason = "the names say it")]
pub struct Totals {
    pub connections: usize,
    pub producers: usize,
    pub consumers: usize,
    pub open_transactions: usize,
    pub temporary_destinations: usize,
}

/// A queue, a topic, or both. Counts of messages are since the server became active.
#[derive(Clone, Debug, Serialize)]
pub struct DestinationReport {
    /// As clients write it.
    pub name: String,
    /// Kafka's topic.
    pub topic: String,
    /// Whether the server has created that topic, and deletes its finished records.
    pub is_trimmed: bool,
    /// Whether a client has used it as a topic.
    pub is_topic: bool,
    /// Producers that name it in their links.
    pub producers: usize,
    /// Messages from producers.
    pub accepted: u64,
    /// Subscribers that end with their connections.
    pub other_subscribers: usize,
    /// Its queue, and its durable and shared subscriptions.
    pub subscriptions: Vec<SubscriptionReport>,
}

/// A queue, or a subscription with a name.
#[derive(Clone, Debug, Serialize)]
pub struct SubscriptionReport {
    /// Its name in commands. With the server's prefix, it is also the consumer group that shows its position.
    pub id: String,
    /// Whether it is the queue, or belongs to the topic.
    pub kind: Kind,
    /// The selector of a subscription.
    pub selector: Option<String>,
    /// Offsets that are not done. Besides messages, they can be markers of transactions that nobody has read yet.
    pub backlog: i64,
    /// The part of the backlog that is with consumers, or in their transactions.
    pub unacknowledged: i64,
    /// Deliveries, also repeated ones.
    pub delivered: u64,
    /// Messages that consumers have finished.
    pub acknowledged: u64,
    /// Messages whose time to live was over.
    pub expired: u64,
    /// Messages that have moved to the dead letters.
    pub dead: u64,
    /// Offsets that were deleted from the topic before they were done.
    pub lost: u64,
    /// Whether its producers get no credit.
    pub is_full: bool,
    /// Its consumers.
    pub consumers: Vec<ConsumerReport>,
    /// Why its backlog waits; `None` if there is none.
    pub why: Option<String>,
    /// What ends that wait.
    pub freed_by: Option<&'static str>,
}

/// A consumer.
#[derive(Clone, Debug, Serialize)]
pub struct ConsumerReport {
    address: String,
    client_id: String,
    user: Option<String>,
    selector: Option<String>,
    credit: u32,
    unacknowledged: usize,
}

impl Server {
    /// See [`Totals`].
    pub fn totals(&self) -> Totals {
        Totals {
            connections: self.connections.len(),
            producers: self.producers.values().filter(|it| it.target != Target::Coordinator).count(),
            consumers: self.consumers.len(),
            open_transactions: self.connections.values().map(|it| it.transactions.len()).sum(),
            temporary_destinations: self.destinations.values().filter(|it| it.owner.is_some()).count(),
        }
    }

    /// All destinations but the temporary ones, by name.
    pub fn report(&self) -> Vec<DestinationReport> {
        let mut producers = std::collections::BTreeMap::new();
        for producer in self.producers.values() {
            if let Target::Fixed(id, _) = producer.target {
                *producers.entry(id).or_insert(0) += 1;
            }
        }
        let mut reports = Vec::new();
        for (id, destination) in
            self.names.values().map(|id| (id, &self.destinations[id])).filter(|it| it.1.owner.is_none())
        {
            let subscriptions = destination.subscriptions.iter().map(|id| &self.subscriptions[id]);
            let (named, others): (Vec<_>, Vec<_>) =
                subscriptions.partition(|it| it.role == Role::Queue || it.definition.name.is_some());
            reports.push(DestinationReport {
                name: destination.name.to_string(),
                topic: destination.record.topic.to_string(),
                is_trimmed: destination.record.is_own,
                is_topic: destination.record.is_topic,
                producers: producers.get(id).copied().unwrap_or(0),
                accepted: destination.accepted,
                other_subscribers: others.iter().filter(|it| it.role == Role::Subscriber).count(),
                subscriptions: named.into_iter().map(|it| self.report_on(it)).collect(),
            });
        }
        reports
    }

    fn report_on(&self, subscription: &Subscription) -> SubscriptionReport {
        let (destination, counts) = (&self.destinations[&subscription.destination], subscription.counts);
        let mut consumers = Vec::new();
        for view in &subscription.views {
            consumers.extend(view.consumers.iter().map(|link| &self.consumers[link]).map(|consumer| {
                let connection = &self.connections[&consumer.channel.connection];
                ConsumerReport {
                    address: connection.peer.clone(),
                    client_id: connection.container.clone(),
                    user: connection.user.clone(),
                    selector: view.selector.as_ref().map(|it| it.text.clone()),
                    credit: consumer.credit,
                    unacknowledged: consumer.unsettled,
                }
            }));
        }
        let backlog = subscription.backlog(&destination.logs);
        let unacknowledged = subscription.partitions.iter().map(|it| it.taken.count()).sum();
        let kind = if subscription.role == Role::Queue { Kind::Queue } else { Kind::Topic };
        let (why, freed_by) = match backlog {
            _ if !destination.is_known() => Some((
                format!("its topic {} is missing, or its brokers do not respond", destination.record.topic),
                "the brokers, the next client, or milena jms delete",
            )),
            0 => None,
            _ => Some(self.why(subscription, &consumers, backlog <= unacknowledged)),
        }
        .unzip();
        SubscriptionReport {
            id: subscription.group(&destination.record.topic),
            kind,
            selector: subscription.definition.selector.clone(),
            backlog,
            unacknowledged,
            delivered: counts.delivered,
            acknowledged: counts.acknowledged,
            expired: counts.expired,
            dead: counts.dead,
            lost: counts.lost,
            is_full: self.room(subscription.destination, kind) == 0,
            consumers,
            why,
            freed_by,
        }
    }

    /// The cause, and what ends the wait.
    fn why(
        &self,
        subscription: &Subscription,
        consumers: &[ConsumerReport],
        is_all_taken: bool,
    ) -> (String, &'static str) {
        let views = || subscription.views.iter().filter(|view| !view.consumers.is_empty());
        let logs = &self.destinations[&subscription.destination].logs;
        let (cause, remedy) = match consumers.iter().max_by_key(|it| it.unacknowledged) {
            _ if self.is_paused => {
                ("the server delivers nothing until its group confirms that it is active", "the brokers")
            }
            _ if let Some(failure) = &subscription.burial_failure => {
                return (
                    format!("a dead letter cannot move: {failure}"),
                    "a queue of dead letters that takes it",
                );
            }
            None => ("it has no consumer", "a consumer"),
            Some(most) if is_all_taken && most.unacknowledged > 0 => {
                let cause = format!(
                    "all its messages are with consumers; {} has {} of them",
                    most.address, most.unacknowledged
                );
                return (cause, "their acknowledgements; a smaller prefetch leaves more for other consumers");
            }
            Some(_) if is_all_taken => ("all its messages are in open transactions", "their commits"),
            Some(_) if subscription.consumers().all(|link| self.consumers[&link].trial.is_some()) => (
                "each consumer has a message in its last delivery, which no other one follows",
                "the acknowledgement of that message, or half a minute",
            ),
            Some(_) if consumers.iter().all(|it| it.credit == 0) => {
                ("its consumers ask for no more", "their work, a call of receive, or Connection.start")
            }
            Some(_) if logs.iter().any(|log| log.is_stalled) => (
                "its topic cannot be read further",
                "its broker, or the end of a Kafka producer's transaction: milena txn list",
            ),
            Some(_) if views().any(|view| !view.window.is_empty() || view.groups.has_aside()) => (
                "the next messages wait for busy consumers, which have their group or their selector",
                "the work or the end of those",
            ),
            Some(_) if let Some(due_ms) = views().filter_map(|view| view.next_due_ms()).min() => {
                return (
                    format!(
                        "its messages are delayed, and the next one is due in {} s",
                        (due_ms - self.now_ms) / 1000 + 1
                    ),
                    "time",
                );
            }
            Some(_) if views().any(|view| !view.parked.is_empty()) => {
                ("all its consumers have called some messages undeliverable", "a new consumer")
            }
            Some(_) if subscription.role == Role::Queue && views().all(|view| view.selector.is_some()) => (
                "no selector of its consumers matches the remaining messages",
                "a consumer with another selector, or milena jms purge",
            ),
            Some(_) => ("its messages are being read", "the work of the server"),
        };
        (cause.to_owned(), remedy)
    }

    fn find(&self, id: &str) -> Result<SubscriptionId, Error> {
        let is_it = |it: &Subscription| {
            it.is_stored && it.group(&self.destinations[&it.destination].record.topic) == id
        };
        let found = self.subscriptions.iter().find(|(_, it)| is_it(it)).map(|it| *it.0);
        found.ok_or_else(|| {
            Condition::NotFound.because(format!("there is no queue or durable subscription {id}"))
        })
    }

    /// Finishes all messages of a subscription that no consumer has. Its records stay for other readers. Returns the number of offsets.
    ///
    /// # Errors
    /// If no stored subscription has this [`SubscriptionReport::id`], or if the ends of its topic are not known.
    pub fn purge(&mut self, id: &str) -> Result<i64, Error> {
        let id = self.find(id)?;
        let destination = &self.destinations[&self.subscriptions[&id].destination];
        if !destination.is_known() {
            let text = format!(
                "nothing is purged: the topic {} is missing, or its brokers do not respond",
                destination.record.topic
            );
            return Err(Condition::IllegalState.because(text));
        }
        let before = self.backlog(id);
        let Some(subscription) = self.subscriptions.get_mut(&id) else { return Ok(0) };
        for (progress, log) in
            subscription.partitions.iter_mut().zip(&self.destinations[&subscription.destination].logs)
        {
            progress.finish_untaken(0..log.end);
        }
        self.commits.changed.insert(id);
        self.stirred.insert(id);
        Ok(before - self.backlog(id))
    }

    /// Deletes a durable subscription.
    ///
    /// # Errors
    /// If no stored subscription has this [`SubscriptionReport::id`], if it is a queue, or if it has a consumer.
    pub fn unsubscribe(&mut self, name: &str) -> Result<(), Error> {
        let id = self.find(name)?;
        match &self.subscriptions[&id] {
            it if it.role == Role::Queue => {
                Err(Condition::NotAllowed
                    .because(format!("{name} is a queue: purge it, or delete its topic")))
            }
            it if it.consumers().next().is_some() => {
                Err(Condition::ResourceLocked.because(format!("{name} has a consumer")))
            }
            _ => {
                self.remove_subscription(id);
                Ok(())
            }
        }
    }

    /// Forgets a destination with all its subscriptions, after its topic has been deleted.
    ///
    /// # Errors
    /// If there is no such destination.
    pub fn forget(&mut self, name: &str) -> Result<(), Error> {
        let id = self
            .names
            .get(name)
            .copied()
            .ok_or_else(|| Condition::NotFound.because(format!("there is no destination {name}")))?;
        self.remove_destination(id);
        Ok(())
    }
}
