//! `attach`. Each one is answered, because Qpid JMS waits for ever: a refusal is an `attach` without a node, and a `detach` with the error.

use super::Server;
use super::delivering::Consumer;
use super::parts::{Channel, HANDLE_MAX, Right, Stop, Target, no_xa};
use super::receiving::Producer;
use crate::address::{self, Kind};
use crate::codec::{Fields, Writer, codes};
use crate::error::Condition;
use crate::store::LinkId;

const LINKS_MAX: usize = 100_000;
const SETTLED: u32 = 1;

/// The positions of `attach`.
pub(super) mod field {
    pub(crate) const NAME: usize = 0;
    pub(crate) const SOURCE: usize = 5;
    pub(crate) const TARGET: usize = 6;
    pub(crate) const DESIRED_CAPABILITIES: usize = 12;
}

/// The positions that sources and targets share.
pub(super) const ADDRESS: usize = 0;
pub(super) const DYNAMIC: usize = 4;
const TARGET_CAPABILITIES: usize = 6;

/// A link in the making.
#[derive(Clone, Copy)]
pub(super) struct Attach<'a> {
    pub(super) link: LinkId,
    pub(super) channel: Channel,
    pub(super) fields: &'a Fields<'a>,
}

impl Server {
    pub(super) fn attach(&mut self, channel: Channel, fields: &Fields<'_>) -> Result<(), Stop> {
        let (handle, is_consumer) = (fields.required_number(1)?, fields.flag(2)?);
        let (is_settled, delivery_count) =
            (fields.number(3)? == Some(SETTLED), fields.number(9)?.unwrap_or(0));
        if handle > HANDLE_MAX || self.link(channel, handle).is_ok() {
            return Err(Condition::FramingError
                .because(format!("handle {handle} is in use, or too high"))
                .into());
        }
        let attach = Attach { link: LinkId(self.new_id()), channel, fields };
        let node = if self.producers.len() + self.consumers.len() >= LINKS_MAX {
            Err(Condition::ResourceLimitExceeded
                .because("the server has 100,000 producers and consumers")
                .into())
        } else if is_consumer {
            self.subscribe(attach).map(|(subscription, source)| {
                self.consumers.insert(attach.link, Consumer::new(channel, handle, subscription, is_settled));
                source
            })
        } else {
            self.aim(attach).map(|(target, encoded)| {
                self.producers.insert(attach.link, Producer::new(channel, handle, target, delivery_count));
                encoded
            })
        };
        let (node, refusal) = match node {
            Ok(node) => (node, None),
            Err(Stop::Close(error)) => (Vec::new(), Some(error)),
            Err(need) => return Err(need),
        };
        self.connection(channel.connection).answer = None;
        let message_bytes = self.limits.message_bytes as u64;
        self.write(channel, codes::ATTACH, &|it| {
            it.encoded(fields.encoded(field::NAME)).uint(handle).flag(!is_consumer);
            it.encoded(fields.encoded(3)).encoded(fields.encoded(4));
            match is_consumer {
                true => it
                    .encoded(&node)
                    .encoded(fields.encoded(field::TARGET))
                    .nulls(2)
                    .uint(0)
                    .nulls(1)
                    .symbols(&["SHARED-SUBS"]),
                false => it
                    .encoded(fields.encoded(field::SOURCE))
                    .encoded(&node)
                    .nulls(3)
                    .ulong(message_bytes)
                    .symbols(&["DELAYED_DELIVERY"]),
            };
        });
        self.session(channel)
            .map(|session| session.links.insert(handle, refusal.is_none().then_some(attach.link)));
        match refusal {
            Some(error) => {
                let own = self.destinations.last_key_value().filter(|(_, it)| it.owner == Some(attach.link));
                own.map(|it| *it.0).into_iter().for_each(|temporary| self.remove_destination(temporary));
                self.write_detach(channel, handle, true, Some(&error));
            }
            None => self.grant(attach.link),
        }
        Ok(())
    }

    /// Where the messages of a producer go, and the target for the answer.
    fn aim(&mut self, attach: Attach<'_>) -> Result<(Target, Vec<u8>), Stop> {
        let missing = || Condition::InvalidField.because("a producer needs a target");
        let target = attach.fields.inner(field::TARGET)?.ok_or_else(missing)?;
        let (mut encoded, capabilities) = (Vec::new(), target.value(TARGET_CAPABILITIES));
        if target.descriptor == codes::COORDINATOR {
            if target.value(0).has("amqp:distributed-transactions") {
                return Err(no_xa().into());
            }
            let offered = ["amqp:local-transactions", "amqp:multi-txns-per-ssn", "amqp:multi-ssns-per-txn"];
            Writer::new(&mut encoded).composite(codes::COORDINATOR, &|it| _ = it.symbols(&offered));
            return Ok((Target::Coordinator, encoded));
        }
        if target.flag(DYNAMIC)? {
            let kind = Kind::of_capabilities(capabilities).unwrap_or(Kind::Queue);
            let (id, name) = self.create_temporary(kind, attach.link)?;
            return Ok((Target::Fixed(id, Some(kind)), with_address(&target, &name)));
        }
        let aim = match target.text(ADDRESS)?.map(address::split) {
            None => Target::Any,
            Some((name, prefixed)) => {
                let id = self.resolve(attach.channel.connection, name, Right::Write)?;
                let said = Kind::of_capabilities(capabilities).or(prefixed);
                self.use_as(id, said)?;
                Target::Fixed(id, said)
            }
        };
        Ok((aim, attach.fields.encoded(field::TARGET).to_vec()))
    }
}

/// A source or a target, with the address that the server has chosen.
pub(super) fn with_address(node: &Fields<'_>, address: &str) -> Vec<u8> {
    let (mut encoded, count) = (Vec::new(), if node.descriptor == codes::TARGET { 7 } else { 11 });
    Writer::new(&mut encoded).composite(node.descriptor, &|it| {
        _ = (1..count).fold(it.text(address), |it, at| it.encoded(node.encoded(at)))
    });
    encoded
}
