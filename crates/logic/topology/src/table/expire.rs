//! `expire_after`: deletes the rows that are no longer updated.
//!
//! A second store has a time for each key. An update leaves that time alone, and it is corrected when it is due. A busy key
//! therefore costs only one more changelog record in each lifetime.

use std::any::Any;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use super::writer::TableWriter;
use super::{Change, Table};
use crate::builder::Plan;
use crate::codec::{Item, default_codec};
use crate::engine::{Context, Hooks, Wiring, millis};
use crate::error::Flow;
use crate::graph::{NodeId, StoreId};
use crate::record::Headers;
use crate::state::KeyValueLayout;
use crate::store::{StoreOptions, Waiting, WaitingLayout};

impl<K: Clone + 'static, V: Item> Table<K, V> {
    /// Deletes each row from the store, and emits a tombstone, when the stream time of its task is `lifetime` after the time
    /// of the row. That happens before the record that moves the stream time is processed.
    ///
    /// The table needs its own key-value store, and gets another with the suffix `-expiry`. Rows from runs without this option
    /// expire only after their next update.
    ///
    /// ```
    /// # use topology::*;
    /// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
    /// app.stream::<i32, i32>("in").group_by_key().count("counts").expire_after(ms(10)).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// for (key, value, time) in [(7, 0, 0), (7, 0, 9), (7, 0, 19)] {
    ///     driver.send_at("in", key, value, time)?;
    /// }
    /// assert_eq!(driver.read::<i32, Option<i64>>("out")?, [(7, Some(1)), (7, Some(2)), (7, Some(1))]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn expire_after(self, lifetime: Duration) -> Self {
        if let Err(mistake) = declare(self.plan(), self.node(), millis(lifetime)) {
            self.plan().graph().mistake(mistake.into());
        }
        self
    }
}

#[track_caller]
fn declare(plan: &Plan, table: NodeId, lifetime_ms: i64) -> Result<(), &'static str> {
    let facts = plan.graph().nodes[table].table.clone();
    let rows = facts.store.map(|store| plan.graph().stores[store.0].description.clone());
    let rows = rows
        .filter(|rows| <dyn Any>::is::<KeyValueLayout>(&*rows.layout))
        .ok_or("expire_after needs a table with its own store, which has neither windows nor versions")?;
    if rows.source.is_some() {
        return Err("expire_after needs a changelog for its tombstones; remove source_as_changelog");
    }
    if lifetime_ms == 0 {
        return Err("the lifetime of rows must be at least 1 ms");
    }
    let mut options = StoreOptions::new(format!("{}-expiry", rows.name));
    (options.is_cached, options.is_logged) = (Some(false), rows.changelog.is_some());
    let layout = Arc::new(WaitingLayout { check: |_, _| Ok(()) });
    let times = options.declare::<Vec<u8>, i64>(plan, layout, default_codec(), default_codec()).id;
    plan.graph().connect(table, times);
    plan.graph().nodes[table].table.expiry = Some((times, lifetime_ms));
    Ok(())
}

/// Starts the expiry of the table that is being made, if it has one.
pub(super) fn wire<K: 'static, V: Item>(wiring: &mut Wiring<'_>) {
    let Some((times, lifetime_ms)) = wiring.graph.nodes[wiring.node].table.expiry else { return };
    let writer = TableWriter::<K, V>::new(wiring);
    let store = writer.store.clone().expect("a table whose rows expire has a store");
    let rows = store.id;
    let delete: Delete = Box::new(move |cx, key| {
        let key = store.decode_key(cx, key)?;
        writer.write(cx, key, Change::new(None, None), cx.timestamp())
    });
    Rc::new(Expiry { rows, times: Waiting::new(times), lifetime_ms, delete }).subscribe(wiring);
}

type Delete = Box<dyn Fn(&mut Context<'_>, &[u8]) -> Flow>;

struct Expiry {
    rows: StoreId,
    times: Waiting,
    lifetime_ms: i64,
    delete: Delete,
}

impl Expiry {
    fn subscribe(self: Rc<Self>, wiring: &mut Wiring<'_>) {
        wiring.hook(self.clone());
        let rows = wiring.task.stores.get(self.rows);
        rows.on_put = Some(Rc::new(move |cx, key, time| {
            match cx.with_buffers(|cx, bytes, _| cx.read(self.times.id, key, bytes))? {
                Some(known) if known <= time => Ok(()),
                _ => self.times.set(cx, key, Some(&time.to_be_bytes())),
            }
        }));
    }
}

impl Hooks for Expiry {
    fn before_later_record(&self, cx: &mut Context<'_>) -> Flow {
        self.advance(cx)
    }

    fn advance(&self, cx: &mut Context<'_>) -> Flow {
        let time_max = cx.timestamp() - self.lifetime_ms;
        cx.with_buffers(|cx, key, bytes| {
            while self.times.first(cx, time_max, key)? {
                bytes.clear();
                match (cx.read(self.rows, key, bytes)?, cx.read(self.times.id, key, bytes)?) {
                    (Some(time), Some(known)) if time > known => {
                        self.times.set(cx, key, Some(&time.to_be_bytes()))?
                    }
                    (Some(time), _) => {
                        self.times.set(cx, key, None)?;
                        cx.at(time + self.lifetime_ms, |cx| cx.contain(|cx| (self.delete)(cx, key)))?;
                    }
                    (None, _) => self.times.set(cx, key, None)?,
                }
            }
            Ok(())
        })
    }

    fn before_commit(&self, cx: &mut Context<'_>) -> Flow {
        self.times.log(cx, &Headers::default())
    }
}
