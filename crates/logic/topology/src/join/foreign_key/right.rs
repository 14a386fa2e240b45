//! The right side of a foreign-key join: it keeps the subscriptions, and answers them again whenever their row changes.
//!
//! A key of its store consists of the foreign key with its length, and the primary key.

use std::sync::Arc;

use bytes::Bytes;

use super::doubts::Doubts;
use super::messages::{Answer, Encoder, Instruction, Subscription};
use crate::codec::{Item, put_sized};
use crate::engine::{Context, DropReason, Next, handler};
use crate::error::Flow;
use crate::record::{RawRecord, Timestamped};
use crate::state::{Cursor, after_prefix, split_timestamp};
use crate::store::TypedStore;
use crate::stream::{Rekeyed, Stream};
use crate::table::{Change, Getter, Table};

/// Takes answers with their primary keys. A row is encoded once for all its subscribers.
type Answers = Next<Vec<u8>, Answer<Bytes>>;

pub(super) struct Right<F, W> {
    pub store: Arc<TypedStore<Vec<u8>, Subscription>>,
    pub foreign_key: Encoder<F>,
    pub value: Encoder<W>,
    pub repairs: bool,
}

impl<F: Clone + 'static, W: Item> Right<F, W> {
    /// Adds the nodes of this side.
    pub fn answers(
        self,
        table: &Table<F, W>,
        subscriptions: Stream<Option<F>, Subscription>,
    ) -> Rekeyed<Vec<u8>, Answer<Bytes>> {
        let (store, lookup, right) = (self.store.id, table.lookup(), Arc::new(self));
        let receiver = right.clone();
        let first: Rekeyed<_, _> = subscriptions.operator("foreign-key-receive", move |wiring, next| {
            let (right, get, answers) = (receiver.clone(), lookup(wiring), wiring.next());
            let doubts = Doubts::<F>::new(
                wiring,
                Box::new(move |cx, key| match get(cx, &key)? {
                    Some(_) => Ok(()),
                    None => right.notify(cx, &key, Change::new(None, None), &answers),
                }),
            );
            let (right, get) = (receiver.clone(), lookup(wiring));
            handler(move |cx, key, subscription| right.receive(cx, key, subscription, &get, &doubts, &next))
        });
        let again: Rekeyed<_, _> = table
            .changes
            .then("foreign-key-notify", move |cx, key, change, next| right.notify(cx, &key, change, next));
        table.plan().graph().look_up(first.node, table.node());
        table.plan().graph().connect(first.node, store);
        table.plan().graph().connect(again.node, store);
        first.merge(again)
    }

    fn receive(
        &self,
        cx: &mut Context<'_>,
        key: Option<F>,
        subscription: Subscription,
        get: &Getter<F, W>,
        doubts: &Doubts<F>,
        next: &Answers,
    ) -> Flow {
        let instruction = subscription.instruction;
        let Some(key) = key else {
            return match instruction {
                Instruction::AlwaysAnswer => answer(cx, subscription, None, next),
                _ => cx.drop_record(DropReason::NullKey),
            };
        };
        let stays = matches!(instruction, Instruction::AlwaysAnswer | Instruction::AnswerIfFound);
        cx.with_buffers(|cx, entry, bytes| {
            self.put_prefix(cx, &key, entry)?;
            entry.extend_from_slice(&subscription.primary_key);
            let value = (stays && self.store.encode_value(cx, &subscription, bytes)?).then_some(&bytes[..]);
            let (timestamp, headers) = (cx.timestamp(), cx.headers().clone());
            cx.write(self.store.id, &RawRecord { key: Some(entry), value, timestamp, headers })
        })?;
        if instruction == Instruction::Unsubscribe {
            return Ok(());
        }
        let (row, time) = Timestamped::split(get(cx, &key)?, cx.timestamp());
        if row.is_none() && instruction == Instruction::AnswerIfFound {
            return Ok(());
        }
        let row = row.filter(|_| stays).map(|row| self.encode(cx, &row)).transpose()?;
        // A row that comes and goes within a cache causes no update.
        if row.is_some() && self.repairs && cx.task.stores.cache_bytes() > 0 {
            let encoded = self.foreign_key.bytes(cx, &key)?;
            cx.at(time, |cx| doubts.raise(cx, encoded, key));
        }
        cx.at(time, |cx| answer(cx, subscription, row, next))
    }

    fn notify(&self, cx: &mut Context<'_>, key: &F, mut change: Change<W>, next: &Answers) -> Flow {
        if !change.is_latest {
            return cx.drop_record(DropReason::Outdated);
        }
        let (mut prefix, mut row) = (Vec::new(), None);
        self.put_prefix(cx, key, &mut prefix)?;
        let end = after_prefix(&prefix);
        let mut cursor = Cursor::new(prefix, end);
        while let Some((_, stored)) = cx.local(self.store.id, |local| cursor.next(local))? {
            if let Some(new) = change.new.take() {
                row = Some(self.encode(cx, &new)?);
            }
            let stored = cx.check(split_timestamp(&stored))?.value;
            let Some(subscription) = self.store.decode_optional(cx, Some(stored))? else { continue };
            answer(cx, subscription, row.clone(), next)?;
        }
        Ok(())
    }

    fn put_prefix(&self, cx: &mut Context<'_>, key: &F, out: &mut Vec<u8>) -> Flow {
        cx.with_buffers(|cx, bytes, _| self.foreign_key.write(cx, key, bytes).map(|()| put_sized(out, bytes)))
    }

    fn encode(&self, cx: &mut Context<'_>, row: &W) -> Flow<Bytes> {
        let bytes = self.value.bytes(cx, row)?;
        // The left side will read it as no row.
        if bytes.is_empty() {
            cx.drop_record(DropReason::NullValue)?;
        }
        Ok(bytes.into())
    }
}

fn answer(cx: &mut Context<'_>, to: Subscription, row: Option<Bytes>, next: &Answers) -> Flow {
    next.forward(cx, to.primary_key, Answer { hash: to.hash, row, partition: to.partition })
}
