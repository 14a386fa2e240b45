//! The left side of a foreign-key join: it subscribes to right rows, and joins the answers that are still current.

use std::sync::Arc;

use super::doubts::Doubts;
use super::messages::{Answer, Encoder, Instruction, Subscription};
use super::murmur3::murmur3;
use crate::codec::Item;
use crate::engine::{Context, DropReason, Handler, Next, handler};
use crate::error::Flow;
use crate::graph::NodeId;
use crate::join::{JoinKind, Joiner};
use crate::record::Timestamped;
use crate::store::TypedStore;
use crate::stream::{Rekeyed, Stream};
use crate::table::{Change, Table};
use crate::topic::Topic;

/// Finds the foreign key of a row.
pub(super) type Select<K, V, F> = Box<dyn Fn(&K, &V) -> Option<F> + Send + Sync>;

pub(super) struct Left<K, V, F> {
    pub table: NodeId,
    pub kind: JoinKind,
    pub repairs: bool,
    pub select: Select<K, V, F>,
    pub primary_key: Encoder<K>,
    pub foreign_key: Encoder<F>,
    pub value: Encoder<V>,
}

impl<K: Clone + 'static, V: Item, F: 'static> Left<K, V, F> {
    /// Sends the subscriptions for an update of a row.
    pub fn subscribe(
        &self,
        cx: &mut Context<'_>,
        key: K,
        change: Change<V>,
        next: &Next<Option<F>, Subscription>,
    ) -> Flow {
        if !change.is_latest {
            return cx.drop_record(DropReason::Outdated);
        }
        if change.new.is_none() && change.old.is_none() {
            return Ok(());
        }
        let [old, new] = [&change.old, &change.new].map(|row| self.foreign_key_of(&key, row.as_ref()));
        let has_left_old = match (&old, &new) {
            (Some(old), Some(new)) => self.differ(cx, old, new)?,
            (old, _) => old.is_some(),
        };
        let hash = self.hash(cx, &key, change.new.as_ref())?;
        let send = |cx: &mut Context<'_>, foreign, instruction| {
            let subscription = self.subscription(cx, &key, hash, instruction)?;
            next.forward(cx, foreign, subscription)
        };
        if self.kind == JoinKind::Inner && new.is_none() {
            if change.new.is_some() {
                cx.drop_record(DropReason::NullKey)?;
            }
            return if has_left_old { send(cx, old, Instruction::UnsubscribeAndAnswer) } else { Ok(()) };
        }
        if has_left_old {
            send(cx, old, Instruction::Unsubscribe)?;
        }
        let needs_answer = has_left_old || self.kind == JoinKind::Left;
        send(cx, new, if needs_answer { Instruction::AlwaysAnswer } else { Instruction::AnswerIfFound })
    }

    /// Adds the node that turns answers into updates of the result.
    ///
    /// An outdated answer is dropped. If it would have deleted the result, no later one need do so, and the row subscribes again.
    #[track_caller]
    pub fn resolve<W: 'static, R: 'static>(
        self: Arc<Self>,
        table: &Table<K, V>,
        answers: Stream<K, Answer<W>>,
        subscriptions: Topic<Option<F>, Subscription>,
        join: Joiner<V, W, R>,
    ) -> Stream<K, Option<R>> {
        let (plan, lookup) = (table.plan(), table.lookup());
        let node = plan.add("foreign-key-resolve", &[answers.node], move |wiring| {
            let children = &wiring.graph.nodes[wiring.node].children;
            let send: Handler<Option<F>, Subscription> = wiring.entrance(children[0]);
            let emit: Handler<K, Option<R>> = wiring.entrance(children[1]);
            let (left, get) = (self.clone(), lookup(wiring));
            let doubts = Doubts::<K>::new(
                wiring,
                Box::new(move |cx, key| {
                    let (row, time) = Timestamped::split(get(cx, &key)?, cx.timestamp());
                    let hash = left.hash(cx, &key, row.as_ref())?;
                    let subscription = left.subscription(cx, &key, hash, Instruction::AlwaysAnswer)?;
                    cx.at(time, |cx| send(cx, left.foreign_key_of(&key, row.as_ref()), subscription))
                }),
            );
            let (left, get, join) = (self.clone(), lookup(wiring), join.clone());
            handler(move |cx, key: K, answer: Answer<W>| {
                let row = get(cx, &key)?.map(|row| row.value);
                if left.hash(cx, &key, row.as_ref())? == answer.hash {
                    return emit(cx, key, join(row.as_ref(), answer.row.as_ref()));
                }
                let deletes = answer.hash.is_none() || (answer.row.is_none() && left.kind == JoinKind::Inner);
                if deletes && left.repairs {
                    let encoded = left.primary_key.bytes(cx, &key)?;
                    doubts.raise(cx, encoded, key);
                }
                cx.drop_record(DropReason::Outdated)
            })
        });
        plan.graph().look_up(node, table.node());
        plan.graph().declare_sources(node, &[answers.node, table.node()]);
        Rekeyed::of(plan, node).sink(subscriptions);
        Stream::of(plan, node).keys_of(&answers)
    }

    fn foreign_key_of(&self, key: &K, row: Option<&V>) -> Option<F> {
        (self.select)(key, row?).filter(|foreign| !self.foreign_key.codec.is_null(foreign))
    }

    fn subscription(
        &self,
        cx: &mut Context<'_>,
        key: &K,
        hash: Option<u128>,
        instruction: Instruction,
    ) -> Flow<Subscription> {
        let primary_key = self.primary_key.bytes(cx, key)?;
        Ok(Subscription { instruction, hash, primary_key, partition: Some(cx.task.id.partition.0) })
    }

    fn differ(&self, cx: &mut Context<'_>, old: &F, new: &F) -> Flow<bool> {
        cx.with_buffers(|cx, old_bytes, new_bytes| {
            self.foreign_key.write(cx, old, old_bytes)?;
            self.foreign_key.write(cx, new, new_bytes)?;
            Ok(old_bytes != new_bytes)
        })
    }

    /// The hash of the current row of a key. Stored bytes are preferred, because a second encoding can differ from the first.
    fn hash(&self, cx: &mut Context<'_>, key: &K, row: Option<&V>) -> Flow<Option<u128>> {
        let Some(row) = row else { return Ok(None) };
        cx.with_buffers(|cx, key_bytes, bytes| {
            if let Some(store) = cx.graph.nodes[self.table].table.store {
                TypedStore::<K, V>::of(cx, store)?.encode_key(cx, key, key_bytes)?;
                if cx.read(store, key_bytes, bytes)?.is_some() {
                    return Ok(Some(murmur3(bytes)));
                }
            }
            self.value.write(cx, row, bytes)?;
            Ok(Some(murmur3(bytes)))
        })
    }
}
