//! The node of a windowed aggregate, for all kinds of windows and any number of inputs.

use std::rc::Rc;

use super::session::{Merge, timed_by_end};
use super::shape::{Division, Kind, Rules};
use super::totals::{Arrival, Totals};
use crate::aggregate::{Addend, Fold, Inputs};
use crate::codec::Item;
use crate::engine::{Context, DropReason};
use crate::error::Flow;
use crate::graph::Lineage;
use crate::store::Store;
use crate::table::Table;
use crate::windowed_store::WindowKey;

impl<K: Clone + 'static, A: Item> Inputs<K, A> {
    /// Keeps one aggregate for each key and window. Sessions need `merge`.
    #[track_caller]
    pub(super) fn by_window<W: WindowKey<Key = K>>(
        self,
        Division { shape, rules }: Division,
        mut store: Store<K, A>,
        merge: Option<Merge<K, A>>,
    ) -> Table<W, A> {
        if let Some(mistake) = shape.mistake() {
            self.plan.graph().mistake(mistake);
        }
        // The default is Java's, because it shows in the changelog.
        store
            .options
            .is_cached
            .get_or_insert(!shape.emits_on_close || matches!(shape.kind, Kind::Hopping { .. }));
        let end = rules.as_ref().map(|rules| rules.end.clone());
        let (store, key) = store.declare_windowed(&self.plan, shape.layout(), end, self.key, self.value);
        let table = Table::add(
            &self.plan,
            "window",
            &self.nodes,
            key,
            Lineage::Stored,
            move |wiring, writer| -> Fold<K, A> {
                let (totals, merge) = (Rc::new(Totals::<W, A>::new(wiring, shape, writer)), merge.clone());
                let rules = rules.clone();
                wiring.hook(totals.clone());
                Rc::new(move |cx, key, addend| {
                    totals.add(cx, W::from_parts(key, 0, 0), addend, merge.as_ref(), rules.as_ref())
                })
            },
        );
        self.plan.graph().nodes[table.node()].table.closes_after_ms = Some(shape.closes_after());
        self.plan.graph().stores[store.id.0].windows = shape.outline();
        let table = table.stored_in(&store);
        if let Kind::Sessions { .. } = shape.kind { timed_by_end(&table) } else { table }
    }
}

impl<W: WindowKey, A: Item> Totals<W, A> {
    fn add(
        &self,
        cx: &mut Context<'_>,
        key: W,
        addend: Addend<'_, W::Key, A>,
        merge: Option<&Merge<W::Key, A>>,
        rules: Option<&Rules>,
    ) -> Flow {
        if self.store.key.is_null(&key) {
            return cx.drop_record(DropReason::NullKey);
        }
        if addend.is_null && matches!(self.shape.kind, Kind::Sliding { .. }) {
            return cx.drop_record(DropReason::NullValue);
        }
        let open_from = self.observe(cx, cx.timestamp())?;
        let mut arrival =
            Arrival { totals: self, key, addend, open_from, is_taken: false, has_missed: false };
        let added = cx.catch(|cx| match self.shape.kind {
            Kind::Hopping { size, advance } => arrival.add_to_hopping(cx, size, advance),
            Kind::Unlimited { start } => arrival.add_to_unlimited(cx, start),
            Kind::Custom { size } => {
                arrival.add_to_custom(cx, size, rules.expect("custom windows have rules"))
            }
            Kind::Sliding { size } => arrival.add_to_sliding(cx, size),
            Kind::Sessions { gap } => arrival.add_to_session(cx, gap, merge.expect("sessions can be merged")),
        });
        // A skipped record has moved the time, too, and the closed windows expire at the next commit.
        cx.alive()?;
        self.emit_closed(cx)?;
        added?;
        cx.task.was_late = !arrival.is_taken;
        if arrival.is_taken && !arrival.has_missed {
            return Ok(());
        }
        // The closure of custom windows may give a record no window.
        let is_excluded = matches!(self.shape.kind, Kind::Custom { .. }) && !arrival.has_missed;
        cx.reject_late(self.shape.drops_late || is_excluded)
    }
}
