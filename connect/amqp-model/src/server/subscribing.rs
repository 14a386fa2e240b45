//! The source of a consumer, by the conventions of Qpid JMS, and the life of subscriptions.

use super::Server;
use super::attaching::{ADDRESS, Attach, DYNAMIC, field, with_address};
use super::parts::{Right, Stop, short};
use crate::address::{self, Kind};
use crate::codec::{Fields, Value, Writer, codes};
use crate::error::{Condition, Error};
use crate::selector::Selector;
use crate::store::records::{Definition, Key, SubscriptionName};
use crate::store::{DestinationId, Progress, Role, Subscription, SubscriptionId};

const DURABLE: usize = 1;
const EXPIRY_POLICY: usize = 2;
const DISTRIBUTION_MODE: usize = 6;
const FILTER: usize = 7;
const CAPABILITIES: usize = 10;
const NAMED_MAX: usize = 100_000;

impl Server {
    /// Adds a consumer to its subscription. Returns that, and the source for the answer.
    pub(super) fn subscribe(&mut self, attach: Attach<'_>) -> Result<(SubscriptionId, Vec<u8>), Stop> {
        let Some(source) = attach.fields.inner(field::SOURCE)? else { return self.look_up(attach) };
        let (connection, capabilities) = (attach.channel.connection, source.value(CAPABILITIES));
        let (selector, is_no_local) = filters(&source)?;
        let mut kind = Kind::of_capabilities(capabilities);
        let (destination, encoded) = match source.text(ADDRESS)?.map(address::split) {
            _ if source.flag(DYNAMIC)? => {
                let (id, name) = self.create_temporary(kind.unwrap_or(Kind::Queue), attach.link)?;
                (id, with_address(&source, &name))
            }
            None => return Err(Condition::InvalidField.because("a consumer needs an address").into()),
            Some((name, prefixed)) => {
                kind = kind.or(prefixed);
                (self.resolve(connection, name, Right::Read)?, attach.fields.encoded(field::SOURCE).to_vec())
            }
        };
        let id = match self.use_as(destination, kind)? {
            Kind::Queue if source.text(DISTRIBUTION_MODE)? == Some("copy") => {
                self.require_ends(destination, "a browser")?;
                self.browser(destination)
            }
            Kind::Queue => self.queue(destination),
            Kind::Topic => {
                let is_durable =
                    source.number(DURABLE)? > Some(0) || source.text(EXPIRY_POLICY)? == Some("never");
                if is_durable {
                    self.require_retention(destination)?;
                }
                let is_shared = capabilities.has("shared");
                let name = (is_durable || is_shared)
                    .then(|| self.subscription_name(attach, capabilities, is_durable));
                let definition = Definition {
                    destination: self.destinations[&destination].name.clone(),
                    name: name.transpose()?,
                    is_shared,
                    selector: selector.as_ref().map(|it| it.text.clone()),
                    no_local: is_no_local.then(|| address::hash(&self.connection(connection).container)),
                };
                self.subscriber(attach, destination, definition)?
            }
        };
        self.join(id, attach, selector);
        Ok((id, encoded))
    }

    /// A link without a source asks for a durable subscription by its name. Qpid JMS then closes the link to unsubscribe.
    fn look_up(&mut self, attach: Attach<'_>) -> Result<(SubscriptionId, Vec<u8>), Stop> {
        let name = self.subscription_name(attach, attach.fields.value(field::DESIRED_CAPABILITIES), true)?;
        let missing =
            || Condition::NotFound.because(format!("there is no durable subscription {}", name.name));
        let id = *self.subscription_names.get(&name).ok_or_else(missing)?;
        let definition = self.subscriptions[&id].definition.clone();
        let destination = self.resolve(attach.channel.connection, &definition.destination, Right::Read)?;
        let id = self.subscriber(attach, destination, definition.clone())?;
        self.join(id, attach, Selector::parse(definition.selector.as_deref().unwrap_or_default())?);
        let mut source = Vec::new();
        Writer::new(&mut source).composite(codes::SOURCE, &|it| {
            it.text(&definition.destination)
                .uint(2)
                .symbol("never")
                .nulls(3)
                .symbol("copy")
                .nulls(3)
                .symbols(&["topic"]);
        });
        Ok((id, source))
    }

    /// Further links of a shared subscription have a `|` and more behind its name.
    fn subscription_name(
        &self,
        attach: Attach<'_>,
        capabilities: Value<'_>,
        is_durable: bool,
    ) -> Result<SubscriptionName, Error> {
        let link = short(attach.fields.text(field::NAME)?.unwrap_or_default())?;
        let name =
            link.split_once('|').filter(|_| capabilities.has("shared")).map_or(link, |it| it.0).to_owned();
        let client_id = (!capabilities.has("global"))
            .then(|| self.connections[&attach.channel.connection].container.clone());
        Ok(SubscriptionName { client_id, name, is_durable })
    }

    fn require_ends(&self, id: DestinationId, user: &str) -> Result<(), Error> {
        let destination = &self.destinations[&id];
        if !destination.has_pending_logs() {
            return Ok(());
        }
        let text =
            format!("{user} needs the end of the topic {}, which is unavailable", destination.record.topic);
        Err(Condition::InternalError.because(text))
    }

    fn join(&mut self, id: SubscriptionId, attach: Attach<'_>, selector: Option<Selector>) {
        let Some(subscription) = self.subscriptions.get_mut(&id) else { return };
        let view = subscription.view(selector, self.now_ms);
        view.consumers.push_back(attach.link);
        std::mem::take(&mut view.parked).into_iter().for_each(|span| view.read_again(span));
        self.stirred.insert(id);
    }

    /// The subscription of a topic with this definition. One of the same name with another definition starts anew, if it is not in use.
    fn subscriber(
        &mut self,
        attach: Attach<'_>,
        destination: DestinationId,
        definition: Definition,
    ) -> Result<SubscriptionId, Error> {
        let is_stored = definition.name.as_ref().is_some_and(|it| it.is_durable);
        let known = definition.name.as_ref().and_then(|name| self.subscription_names.get(name));
        if is_stored && known.is_none_or(|id| self.subscriptions[id].definition != definition) {
            self.require_ends(destination, "a new durable subscription")?;
        }
        if let Some((name, &id)) =
            definition.name.as_ref().and_then(|it| Some((&it.name, self.subscription_names.get(it)?)))
        {
            let known = &self.subscriptions[&id];
            let (is_same, is_used) = (known.definition == definition, known.consumers().next().is_some());
            let locked =
                |reason| Err(Condition::ResourceLocked.because(format!("the subscription {name} {reason}")));
            if known.definition.is_shared != definition.is_shared {
                return locked(if definition.is_shared {
                    "exists, and is not shared"
                } else {
                    "exists, and is shared"
                });
            } else if is_used && !(is_same && definition.is_shared) {
                return locked(if is_same {
                    "has a consumer"
                } else {
                    "has a consumer with another topic or selector"
                });
            } else if is_same {
                return Ok(id);
            } else if self.limits.has_logins && known.destination != destination && self.backlog(id) > 0 {
                // The user may have no right to the messages that this would delete.
                return locked("has messages of another topic; unsubscribe first");
            }
            self.notices.push(format!(
                "the subscription {name} starts anew with another topic or selector, and leaves up to {} messages",
                self.backlog(id)
            ));
            self.remove_subscription(id);
        }
        if is_stored && self.destinations[&destination].owner.is_some() {
            return Err(Condition::NotFound.because("a temporary topic has no durable subscriptions"));
        } else if definition.name.is_some() && self.subscription_names.len() >= NAMED_MAX {
            return Err(
                Condition::ResourceLimitExceeded.because("the server has 100,000 subscriptions with names")
            );
        }
        let partitions =
            Vec::from_iter(self.destinations[&destination].logs.iter().map(|log| done_before(log.end)));
        let id = self.add_subscription(Subscription {
            destination,
            definition,
            role: Role::Subscriber,
            is_stored,
            partitions,
            ..Default::default()
        });
        if is_stored {
            self.hold(attach.channel.connection);
        }
        Ok(id)
    }

    /// The subscription that the consumers of a queue share. It begins with the oldest record.
    pub(super) fn queue(&mut self, id: DestinationId) -> SubscriptionId {
        let destination = &self.destinations[&id];
        if let Some(queue) = destination.queue {
            return queue;
        }
        self.add_subscription(Subscription {
            destination: id,
            definition: Definition { destination: destination.name.clone(), ..Definition::default() },
            is_stored: destination.owner.is_none(),
            partitions: destination.logs.iter().map(|log| done_before(log.start)).collect(),
            ..Subscription::default()
        })
    }

    fn browser(&mut self, destination: DestinationId) -> SubscriptionId {
        let queue = self.queue(destination);
        let mut partitions = self.subscriptions[&queue].partitions.clone();
        for progress in &mut partitions {
            progress.correlations = None;
            std::mem::take(&mut progress.taken)
                .within(0..i64::MAX)
                .for_each(|taken| progress.done.add(taken));
        }
        self.add_subscription(Subscription {
            destination,
            role: Role::Browser,
            partitions,
            ..Subscription::default()
        })
    }

    pub(super) fn add_subscription(&mut self, subscription: Subscription) -> SubscriptionId {
        let id = SubscriptionId(self.new_id());
        if subscription.is_stored {
            self.commits.records.push(Key::Subscription(id).with(&subscription.definition));
            self.commits.changed.insert(id);
        }
        self.insert_subscription(id, subscription);
        id
    }

    pub(super) fn insert_subscription(&mut self, id: SubscriptionId, subscription: Subscription) {
        if let Some(destination) = self.destinations.get_mut(&subscription.destination) {
            destination.subscriptions.insert(id);
            destination.queue = destination.queue.or((subscription.role == Role::Queue).then_some(id));
        }
        self.subscription_names.extend(subscription.definition.name.clone().map(|name| (name, id)));
        self.subscriptions.insert(id, Box::new(subscription));
    }

    /// Its consumers must have ended.
    pub(super) fn remove_subscription(&mut self, id: SubscriptionId) -> Option<Box<Subscription>> {
        let subscription = self.subscriptions.remove(&id)?;
        subscription.definition.name.as_ref().map(|name| self.subscription_names.remove(name));
        let destination = self.destinations.get_mut(&subscription.destination)?;
        destination.subscriptions.remove(&id);
        destination.queue.take_if(|queue| *queue == id);
        if subscription.is_stored {
            self.commits.records.push(Key::Subscription(id).deleted());
            for (at, progress) in subscription.partitions.iter().enumerate() {
                self.commits.records.push(Key::Position(id, at).deleted());
                self.commits
                    .records
                    .extend(progress.stored_pages().map(|page| Key::Page(id, at, page).deleted()));
            }
        }
        Some(subscription)
    }

    pub(super) fn backlog(&self, id: SubscriptionId) -> i64 {
        self.subscriptions.get(&id).map_or(0, |it| it.backlog(&self.destinations[&it.destination].logs))
    }
}

fn done_before(offset: i64) -> Progress {
    let mut progress = Progress::default();
    progress.finish(0..offset);
    progress
}

/// The selector, and whether messages of the client's own connection are skipped. Another filter is refused: ignoring it would
/// give the consumer messages that are meant for others.
fn filters(source: &Fields<'_>) -> Result<(Option<Selector>, bool), Error> {
    let (mut selector, mut is_no_local) = (None, false);
    for (name, filter) in source.value(FILTER).entries() {
        match filter {
            Value::Described(codes::SELECTOR, text) if let Value::Text(text) = Value::of(text)? => {
                selector = Selector::parse(text)?;
                selector.iter().try_for_each(Selector::check_names)?;
            }
            Value::Described(codes::NO_LOCAL, _) => is_no_local = true,
            Value::Null => {}
            _ => {
                return Err(
                    Condition::NotImplemented.because(format!("this server does not know the filter {name}"))
                );
            }
        }
    }
    Ok((selector, is_no_local))
}
