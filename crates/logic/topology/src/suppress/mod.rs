//! `suppress`: holds back the updates of a table (KIP-328).

mod buffer;
mod until;

use std::cell::Cell;
use std::rc::Rc;
use std::sync::Arc;

use buffer::{Buffer, Emit};
pub use until::Until;
use until::{Release, Size};

use crate::codec::Item;
use crate::engine::{Context, NO_TIME, handler};
use crate::error::Flow;
use crate::graph::{Graph, Lineage, NodeId};
use crate::record::Timestamped;
use crate::store::{Held, Store, TypedStore, Waiting};
use crate::table::{Change, Lookup, Table, TableWriter};

impl<K: Clone + 'static, V: Item> Table<K, V> {
    /// Holds back the updates of each key, and then emits the last one (KIP-328). Lookups see what was last emitted.
    ///
    /// The time is the largest one of the updates in the task, so a quiet topic needs
    /// [`advance_when_idle`](crate::Builder::advance_when_idle). As in Java, `-store` is appended to the name of the store,
    /// unless it is one that Java has generated (`KTABLE-SUPPRESS-STATE-STORE-…`).
    ///
    /// ```
    /// # use topology::*;
    /// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
    /// let counts = app.stream::<i32, i32>("in").group_by_key().window(Tumbling::of(ms(10))).count("counts");
    /// counts.suppress("final", Until::window_closes()).to_stream().select_key(|window, _| window.start).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// for (key, value, time) in [(7, 0, 1), (7, 0, 2), (7, 0, 10)] {
    ///     driver.send_at("in", key, value, time)?;
    /// }
    /// assert_eq!(driver.read::<i64, i64>("out")?, [(0, 2)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn suppress(&self, store: impl Into<Store<K, V>>, until: Until<K>) -> Self {
        let (plan, parent, key, mut store) =
            (self.plan(), self.node(), self.changes.key_codec(), store.into());
        let wait_ms = until.wait_ms(&plan.graph(), parent);
        if let Err(mistake) = wait_ms {
            plan.graph().mistake(mistake.into());
        }
        if store.options.is_cached.replace(false).is_some() {
            plan.graph()
                .mistake("with_cache and without_cache have no effect on the buffer of suppress".into());
        }
        if !store.options.name.starts_with("KTABLE-SUPPRESS-STATE-STORE-") {
            store.options.name.push_str("-store");
        }
        let time = format!("{}:time", store.options.name);
        let store = store.declare(plan, Arc::new(buffer::LAYOUT), key.clone(), self.value.clone());
        let typed = store.clone();
        let table =
            Self::add(plan, "suppress", &[parent], key, Lineage::Derived(parent), move |wiring, writer| {
                let (store, release) = (typed.clone(), until.release.clone());
                let writer = Rc::new(writer);
                let buffer = Rc::new(Buffer {
                    waiting: Waiting::new(store.id),
                    headers: buffer::changelog_headers(),
                    wait_ms: wait_ms.expect("a topology has no mistakes"),
                    limit: until.limit,
                    emits_early: until.emits_early,
                    emit: emitter(store.clone(), writer.clone(), &release),
                    time: wiring.times.cell(&time),
                    size: Cell::new(None),
                });
                wiring.hook(buffer.clone());
                handler(move |cx, key: K, change: Change<V>| {
                    let time =
                        if let Release::WindowCloses { end } = release { end(&key) } else { cx.timestamp() };
                    cx.with_buffers(|cx, bytes, _| {
                        store.encode_key(cx, &key, bytes)?;
                        let hold = |cx: &mut Context<'_>, before| {
                            cx.with_buffers(|cx, old, new| {
                                let old = encode(cx, &store, before, old)?;
                                let new = encode(cx, &store, change.new.as_ref(), new)?;
                                buffer.hold(cx, bytes, Held { prior: old, old, new, time })
                            })
                        };
                        match release {
                            _ if cx.is_taken(|cx| hold(cx, change.old.as_ref()))? => Ok(()),
                            // No operator has seen the old value of an open window.
                            Release::WindowCloses { .. } => cx.contain(|cx| hold(cx, None)),
                            // Without this update, an aggregate would later subtract a value that it has not added.
                            Release::TimeLimit { .. } => {
                                if buffer.has(cx, bytes)? {
                                    buffer.emit_key(cx, bytes)?;
                                }
                                cx.contain(|cx| writer.write(cx, key, change, cx.timestamp()))
                            }
                        }
                    })?;
                    buffer.emit_due(cx)
                })
            });
        plan.graph().send_old(parent);
        plan.graph().declare_sources(table.node(), &[]);
        plan.graph().connect(table.node(), store.id);
        Self { value: Some(store.value.clone()), computed: Some(last_emitted(store, self.lookup())), ..table }
    }
}

impl<K> Until<K> {
    /// How long the keys of a table wait, or a mistake.
    fn wait_ms(&self, graph: &Graph, table: NodeId) -> Result<i64, &'static str> {
        match self.release {
            _ if graph.versions(table).is_some() => Err("a versioned table cannot be suppressed"),
            Release::WindowCloses { .. } if self.emits_early => Err("final results cannot be emitted early"),
            Release::WindowCloses { .. } => closes_after_ms(graph, table)
                .ok_or("Until::window_closes needs a windowed aggregate before it, for all inputs"),
            Release::TimeLimit { .. } if self.emits_early && self.limit == Size::UNLIMITED => {
                Err("emit_early_when_full has no effect without records_max or bytes_max")
            }
            Release::TimeLimit { wait_ms } => Ok(wait_ms),
        }
    }
}

/// The longest time that the nearest windows above a table stay open after their ends, also across repartition topics.
fn closes_after_ms(graph: &Graph, table: NodeId) -> Option<i64> {
    let mut found: Vec<Option<i64>> = Vec::new();
    for node in &graph.nodes[..=table] {
        let topic = node.source.as_ref().and_then(|source| Some(&source.repartition.as_ref()?.name));
        let sinks = (0..found.len())
            .filter(|sink| topic.is_some() && graph.nodes[*sink].sink_topic.as_ref() == topic);
        let above = node.parents.iter().copied().chain(sinks).map(|parent| found[parent]);
        let inherited = above.reduce(|first, second| Some(first?.max(second?))).flatten();
        found.push(node.table.closes_after_ms.or(inherited));
    }
    found[table]
}

fn encode<'a, K: 'static, V: 'static>(
    cx: &mut Context<'_>,
    store: &TypedStore<K, V>,
    value: Option<&V>,
    out: &'a mut Vec<u8>,
) -> Flow<Option<&'a [u8]>> {
    Ok(value.map_or(Ok(false), |value| store.encode_value(cx, value, out))?.then_some(out))
}

fn emitter<K: 'static, V: Item>(
    store: Arc<TypedStore<K, V>>,
    writer: Rc<TableWriter<K, V>>,
    release: &Release<K>,
) -> Emit {
    let omits_tombstones = matches!(release, Release::WindowCloses { .. });
    Box::new(move |cx, key, held| {
        if omits_tombstones && held.new.is_none() {
            return Ok(());
        }
        let key = store.decode_key(cx, key)?;
        let new = held.new.map(|bytes| store.decode_value(cx, bytes)).transpose()?;
        // The following operators have never seen `held.old`, so an aggregate must not subtract it.
        let change = Change::new(new, store.decode_optional(cx, held.prior.filter(|_| writer.needs_old()))?);
        writer.write(cx, key, change, cx.timestamp())
    })
}

/// The buffer does not know the times of prior values.
fn last_emitted<K: 'static, V: 'static>(store: Arc<TypedStore<K, V>>, parent: Lookup<K, V>) -> Lookup<K, V> {
    Arc::new(move |wiring| {
        let (store, parent) = (store.clone(), parent(wiring));
        Rc::new(move |cx, key| {
            if store.key.is_null(key) {
                return Ok(None);
            }
            cx.with_buffers(|cx, key_bytes, bytes| {
                store.encode_key(cx, key, key_bytes)?;
                if cx.read(store.id, key_bytes, bytes)?.is_none() {
                    return parent(cx, key);
                }
                let Some(prior) = cx.check(Held::decode(bytes))?.0.prior else { return Ok(None) };
                cx.unless_skipped(|cx| {
                    Ok(Timestamped { value: store.decode_value(cx, prior)?, timestamp: NO_TIME })
                })
            })
        })
    })
}
