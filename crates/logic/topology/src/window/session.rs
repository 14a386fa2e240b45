//! Session windows (KIP-94).

use std::ops::ControlFlow;
use std::rc::Rc;
use std::sync::Arc;

use super::totals::Arrival;
use crate::codec::{Fields, Item};
use crate::engine::{Context, handler};
use crate::error::Flow;
use crate::graph::Lineage;
use crate::record::{Headers, Timestamped};
use crate::table::{Change, Table};
use crate::windowed_store::WindowKey;

/// The start and the end of a session.
type Bounds = (i64, i64);

/// Adds the aggregate of a session to that of the earlier ones, or begins one.
pub(super) type Merge<K, A> = Arc<dyn Fn(&K, Option<A>, A) -> A + Send + Sync>;

/// As in Java, the first session is merged into a new aggregate.
pub(super) fn merging<K, A: 'static>(
    init: Arc<dyn Fn() -> A + Send + Sync>,
    merge: impl Fn(&K, A, A) -> A + Send + Sync + 'static,
) -> Merge<K, A> {
    Arc::new(move |key, total, next| merge(key, total.unwrap_or_else(&*init), next))
}

impl<W: WindowKey, A: Item> Arrival<'_, W, A> {
    pub fn add_to_session(&mut self, cx: &mut Context<'_>, gap: i64, merge: &Merge<W::Key, A>) -> Flow {
        let time = cx.timestamp();
        let near = self.sessions_near(cx, gap)?;
        let (start, end) = near.iter().fold((time, time), |all, one| (all.0.min(one.0), all.1.max(one.1)));
        if end < self.open_from {
            return Ok(());
        }
        self.is_taken = true;
        let mut current = cx.task.current.clone();
        if self.totals.forwards_at_once {
            // In Java, these updates have no headers.
            current.headers = Headers::default();
        }
        cx.with(current, |cx| {
            let mut deleted = Vec::new();
            if cx.catch(|cx| self.merge(cx, &near, (start, end), merge, &mut deleted)).is_ok() {
                return Ok(());
            }
            cx.alive()?;
            // A policy has skipped the merged session, so its parts return.
            deleted.into_iter().try_for_each(|((start, end), total)| {
                self.key.set_bounds(start, end);
                self.put(cx, Some(total.value), total.timestamp)
            })
        })
    }

    /// Replaces the sessions `near` with one that also has the record. If that can be skipped, `deleted` gets the old ones.
    fn merge(
        &mut self,
        cx: &mut Context<'_>,
        near: &[Bounds],
        (start, end): Bounds,
        merge: &Merge<W::Key, A>,
        deleted: &mut Vec<(Bounds, Timestamped<A>)>,
    ) -> Flow {
        let mut total = None;
        for session in near.iter().rev() {
            self.key.set_bounds(session.0, session.1);
            if let Some(next) = self.get(cx)? {
                deleted.extend((cx.task.survives_halts() && start != end).then(|| (*session, next.clone())));
                total = Some(merge(self.key.inner(), total, next.value));
            }
            if start != end {
                self.put(cx, None, cx.timestamp())?;
            }
        }
        self.key.set_bounds(start, end);
        self.put(cx, Some((self.addend.add)(self.key.inner(), total)), cx.timestamp())
    }

    /// The starts and ends of the sessions within the gap, the latest first.
    fn sessions_near(&self, cx: &mut Context<'_>, gap: i64) -> Flow<Vec<Bounds>> {
        let (time, mut near) = (cx.timestamp(), Vec::new());
        self.visit_backward(cx, time - gap..=i64::MAX, &mut |slot| {
            let start = Fields(slot.tail).i64().expect("the tail of a session is its start");
            if start <= time.saturating_add(gap) {
                near.push((start, slot.time));
            }
            // Earlier sessions are more than a gap away. The scan would only pass the deleted forms of this one.
            if start <= time { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        })?;
        Ok(near)
    }
}

/// Gives updates and lookups the ends of their sessions as their times. The changelog has the times of the records.
pub(super) fn timed_by_end<W: WindowKey, A: Item>(sessions: &Table<W, A>) -> Table<W, A> {
    let (parent, key, lookup) = (sessions.node(), sessions.changes.key_codec(), sessions.lookup());
    let mut table =
        Table::add(sessions.plan(), "session-time", &[parent], key, Lineage::Derived(parent), |_, writer| {
            handler(move |cx, key: W, change: Change<A>| {
                let (_, end) = key.bounds();
                writer.write(cx, key, change, end)
            })
        });
    table.value = sessions.value.clone();
    table.computed = Some(Arc::new(move |wiring| {
        let get = lookup(wiring);
        Rc::new(move |cx, key| Ok(get(cx, key)?.map(|row| Timestamped { timestamp: key.bounds().1, ..row })))
    }));
    table
}
