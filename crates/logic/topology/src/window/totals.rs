//! A windowed aggregate in a task: its time, its store, and when it emits.

use std::cell::Cell;
use std::ops::{ControlFlow, RangeInclusive};
use std::rc::Rc;
use std::sync::Arc;

use super::shape::Shape;
use crate::aggregate::Addend;
use crate::codec::{Item, non_null};
use crate::engine::{Context, Hooks, Wiring};
use crate::error::Flow;
use crate::record::Timestamped;
use crate::store::TypedStore;
use crate::table::{Change, TableWriter};
use crate::windowed_store::{Keys, Slot, WindowKey, WindowLayout, WindowRows, raise_floor};

pub(super) struct Totals<W, A> {
    pub shape: Shape,
    layout: WindowLayout,
    pub store: Arc<TypedStore<W, A>>,
    writer: TableWriter<W, A>,
    /// Whether neither a cache nor an emit on close delays the updates.
    pub forwards_at_once: bool,
    /// The largest time of the records of all inputs.
    time: Rc<Cell<i64>>,
    /// The close time up to which results are emitted, under Java's name.
    emitted: Rc<Cell<i64>>,
    /// The first position that takes records, once the operator has run.
    open_from: Cell<Option<i64>>,
}

impl<W: WindowKey, A: Item> Totals<W, A> {
    pub fn new(wiring: &mut Wiring<'_>, shape: Shape, writer: TableWriter<W, A>) -> Self {
        let store = writer.store.clone().expect("an aggregate has a store");
        let node = &wiring.graph.stores[store.id.0];
        if shape.emits_on_close {
            wiring.task.stores.get(store.id).listener = None;
        }
        Self {
            shape,
            layout: shape.layout(),
            store,
            writer,
            forwards_at_once: !wiring.task.has_cache(node) && !shape.emits_on_close,
            time: wiring.times.cell(&format!("{}:time", node.description.name)),
            emitted: wiring.times.cell(&node.description.name),
            open_from: Cell::new(None),
        }
    }

    /// Moves the time forward, which closes windows and lets others expire. Returns the first position that takes records.
    pub fn observe(&self, cx: &mut Context<'_>, time: i64) -> Flow<i64> {
        if let Some(open_from) = self.open_from.get().filter(|_| time <= self.time.get()) {
            return Ok(open_from);
        }
        self.time.update(|known| known.max(time));
        let floor = self.layout.floor_at(self.shape.newest(self.time.get()));
        let floor = cx.local(self.store.id, |local| raise_floor(local, floor))?;
        let open_from = self.shape.open_from(self.close_time()).max(floor);
        self.open_from.set(Some(open_from));
        Ok(open_from)
    }

    /// With emits on close, forwards the windows that have closed since the last call.
    pub fn emit_closed(&self, cx: &mut Context<'_>) -> Flow {
        if !self.shape.emits_on_close {
            return Ok(());
        }
        let closed = self.shape.open_from(self.emitted.get())..=self.shape.open_from(self.close_time()) - 1;
        if closed.is_empty() {
            return Ok(());
        }
        self.emitted.set(self.close_time());
        let mut rows = WindowRows::new(self.store.id, self.layout, Keys::ALL, &closed);
        while let Some(row) = rows.next(cx)? {
            cx.task.needs_commit = true;
            cx.at(row.timestamp, |cx| {
                self.writer.next.forward(cx, row.key, Change::new(Some(row.value), None))
            })?;
        }
        Ok(())
    }

    pub fn close_time(&self) -> i64 {
        self.shape.close_time(self.time.get()).max(self.emitted.get())
    }
}

impl<W: WindowKey, A: Item> Hooks for Totals<W, A> {
    /// A restore keeps more rows than the committed time needs.
    fn start(&self, cx: &mut Context<'_>) -> Flow {
        self.observe(cx, self.time.get()).map(drop)
    }

    fn advance(&self, cx: &mut Context<'_>) -> Flow {
        self.observe(cx, cx.timestamp())?;
        self.emit_closed(cx)
    }
}

/// A record on its way into its windows. Each kind of windows has its own file with a method for that.
pub(super) struct Arrival<'a, W: WindowKey, A> {
    pub totals: &'a Totals<W, A>,
    /// The key of the record, with the window that is being worked on.
    pub key: W,
    pub addend: Addend<'a, W::Key, A>,
    pub open_from: i64,
    /// Whether any window has taken the record.
    pub is_taken: bool,
    /// Whether any of its windows was closed.
    pub has_missed: bool,
}

impl<W: WindowKey, A: Item> Arrival<'_, W, A> {
    /// Turns to the window with this start.
    pub fn window(&mut self, start: i64) -> &mut Self {
        self.key.set_bounds(start, start.saturating_add(self.totals.layout.size_ms.unwrap_or(0)));
        self
    }

    pub fn get(&self, cx: &mut Context<'_>) -> Flow<Option<Timestamped<A>>> {
        self.totals.store.get(cx, &self.key)
    }

    /// Sets the window to `total` plus the record, unless it is closed.
    pub fn add_to(&mut self, cx: &mut Context<'_>, total: Option<Timestamped<A>>) -> Flow {
        if self.key.bounds().0 < self.open_from {
            self.has_missed = true;
            return Ok(());
        }
        self.is_taken = true;
        let (total, time) = Timestamped::split(total, cx.timestamp());
        self.put(cx, Some((self.addend.add)(self.key.inner(), total)), time)
    }

    pub fn put(&self, cx: &mut Context<'_>, total: Option<A>, time: i64) -> Flow {
        if self.totals.forwards_at_once {
            return self.totals.writer.write(cx, self.key.clone(), Change::new(total, None), time);
        }
        self.totals.store.put(cx, &self.key, total.and_then(non_null).as_ref(), time)
    }

    /// Visits the windows of the key in a range of positions, the latest first.
    pub fn visit_backward(
        &self,
        cx: &mut Context<'_>,
        positions: RangeInclusive<i64>,
        visit: &mut dyn FnMut(Slot<'_>) -> ControlFlow<()>,
    ) -> Flow {
        let Totals { store, layout, .. } = self.totals;
        cx.with_buffers(|cx, bytes, _| {
            store.encode_key(cx, &self.key, bytes)?;
            cx.local(store.id, |local| {
                layout.visit_backward(local, layout.slot(bytes)?.key, positions, visit)
            })
        })
    }
}
