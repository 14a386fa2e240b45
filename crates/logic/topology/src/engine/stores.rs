//! The path of a write, for all kinds of stores: the layout, then the cache or the changelog.

use std::rc::Rc;
use std::sync::Arc;

use super::Context;
use super::cache::Cache;
use super::recency::Recency;
use super::unsent::Unsent;
use crate::error::{Flow, Stage, StateError};
use crate::graph::{Graph, StoreId};
use crate::record::{RawRecord, Timestamped};
use crate::state::{Keyspace, Local};

/// Gets the changelog key, the new value and the old value of each update that leaves a cache.
type Listener = Rc<dyn Fn(&mut Context<'_>, &[u8], Option<&[u8]>, Option<&[u8]>) -> Flow>;

/// Gets the changelog key and the time of each value that is written.
type OnPut = Rc<dyn Fn(&mut Context<'_>, &[u8], i64) -> Flow>;

/// A store in a task.
pub(crate) struct OpenStore {
    pub id: StoreId,
    pub local: Local,
    pub listener: Option<Listener>,
    pub on_put: Option<OnPut>,
    pub unsent: Unsent,
    cache: Cache,
    recency: Option<Recency>,
}

impl OpenStore {
    fn new(id: StoreId, local: Local) -> Self {
        Self {
            id,
            local,
            listener: None,
            on_put: None,
            unsent: Unsent::default(),
            cache: Cache::default(),
            recency: None,
        }
    }

    /// The order of use in an LRU store, which is loaded at the first call.
    pub fn recency(&mut self) -> Result<&mut Recency, StateError> {
        match &mut self.recency {
            Some(recency) => Ok(recency),
            empty => Ok(empty.insert(Recency::load(&mut self.local)?)),
        }
    }
}

/// The stores of a task.
#[derive(Default)]
pub(crate) struct Stores {
    /// In topological order.
    pub open: Vec<OpenStore>,
    /// The index in `open` for each store of the topology.
    places: Vec<Option<usize>>,
}

impl Stores {
    pub fn new(graph: &Graph, ids: &[StoreId], keyspace: &Arc<dyn Keyspace>) -> Self {
        let open = |id: &StoreId| {
            let local = Local::new(&graph.stores[id.0].description.name, keyspace.clone());
            OpenStore::new(*id, local)
        };
        let places = (0..graph.stores.len()).map(|store| ids.iter().position(|id| id.0 == store)).collect();
        Self { open: ids.iter().map(open).collect(), places }
    }

    /// Opens the global stores for reading.
    pub fn add_globals(&mut self, graph: &Graph, keyspace: &Arc<dyn Keyspace>) {
        for id in graph.globals.iter().map(|global| global.store) {
            let mut local = Local::new(&graph.stores[id.0].description.name, keyspace.clone());
            local.is_foreign = true;
            self.places[id.0] = Some(self.open.len());
            self.open.push(OpenStore::new(id, local));
        }
    }

    pub fn contains(&self, id: StoreId) -> bool {
        matches!(self.places.get(id.0), Some(Some(_)))
    }

    #[inline]
    pub fn get(&mut self, id: StoreId) -> &mut OpenStore {
        &mut self.open[self.places[id.0].expect("a node is connected to its stores")]
    }

    pub fn cache_bytes(&self) -> usize {
        self.open.iter().map(|store| store.cache.bytes).sum()
    }
}

impl Context<'_> {
    /// Works with the local bytes of a store. Writes in `work` are not logged, which suits expiry.
    pub(crate) fn local<T>(
        &mut self,
        id: StoreId,
        work: impl FnOnce(&mut Local) -> Result<T, StateError>,
    ) -> Flow<T> {
        let local = &mut self.task.stores.get(id).local;
        let result = work(local).and_then(|result| local.check_keys().map(|()| result));
        self.check(result)
    }

    /// Lets `work` read tables without the updates that are still in their caches.
    ///
    /// A join that saw an update before it is forwarded would count it twice, or miss a tombstone. The updates of a single
    /// input record are seen together, as in Java.
    pub(crate) fn as_forwarded<T>(&mut self, work: impl FnOnce(&mut Self) -> T) -> T {
        self.task.reads_forwarded = self.task.unflushed_records > 1;
        let result = work(self);
        self.task.reads_forwarded = false;
        result
    }

    /// Appends the value of a changelog key to `out`, and returns its time.
    pub(crate) fn read(&mut self, id: StoreId, key: &[u8], out: &mut Vec<u8>) -> Flow<Option<i64>> {
        if self.task.reads_forwarded
            && let OpenStore { cache, listener: Some(_), .. } = self.task.stores.get(id)
            && let Some(dirty) = cache.get(key)
        {
            let old = dirty.old.as_ref().inspect(|old| out.extend_from_slice(old));
            return Ok(old.is_some().then_some(dirty.old_time));
        }
        let layout = &self.graph.stores[id.0].description.layout;
        self.local(id, |local| {
            let Some(Timestamped { value, timestamp }) = layout.get(local, key)? else { return Ok(None) };
            out.extend_from_slice(value);
            Ok(Some(timestamp))
        })
    }

    /// Applies a changelog record to a store, and logs it now or when it leaves the cache. A cache keeps no headers of it.
    pub(crate) fn write(&mut self, id: StoreId, record: &RawRecord<'_>) -> Flow {
        self.admit(id, record)?;
        self.apply(id, record)
    }

    /// Deletes a record that has left the buffer of an operator. That is never refused, or the record would leave again.
    pub(crate) fn forget(&mut self, id: StoreId, key: &[u8], timestamp: i64) -> Flow {
        self.apply(id, &RawRecord::new(Some(key), None, timestamp))
    }

    fn apply(&mut self, id: StoreId, record: &RawRecord<'_>) -> Flow {
        let key = record.key.expect("operators write no null keys to stores");
        let node = &self.graph.stores[id.0];
        let is_cached = self.task.has_cache(node);
        self.task.needs_commit = true;
        let store = self.task.stores.get(id);
        if store.local.is_foreign {
            let message = format!("the global store {} can only be read here", node.description.name);
            return Err(self.halt(Stage::State, message.into()));
        }
        if is_cached && !store.cache.update(key, &self.task.current) {
            let mut old = Vec::new();
            let time = if store.listener.is_some() { self.read(id, key, &mut old)? } else { None };
            self.task.stores.get(id).cache.insert(
                key,
                time.map(|_| old),
                time.unwrap_or_default(),
                &self.task.current,
            );
        }
        self.local(id, |local| node.description.layout.apply(local, key, record))?;
        if let Some(on_put) = record.value.and(self.task.stores.get(id).on_put.clone()) {
            on_put(self, key, record.timestamp)?;
        }
        if is_cached { Ok(()) } else { self.log(id, record) }
    }

    /// Sends a record to the changelog of a store, if it has one.
    pub(crate) fn log(&mut self, id: StoreId, record: &RawRecord<'_>) -> Flow {
        if !self.is_logged(id) {
            return Ok(());
        }
        if self.task.settings.is_transactional {
            return self.send_to_changelog(id, record);
        }
        self.task.needs_commit = true;
        self.task.stores.get(id).unsent.push(record);
        Ok(())
    }

    pub(super) fn is_logged(&self, id: StoreId) -> bool {
        let store = &self.graph.stores[id.0].description;
        store.changelog.is_some() && store.source.is_none()
    }

    /// Sends the waiting changelog records of the last store that has some. Returns whether there was one.
    pub(crate) fn send_last_changelog(&mut self) -> Flow<bool> {
        let Some(store) = self.task.stores.open.iter_mut().rfind(|store| store.unsent.bytes() > 0) else {
            return Ok(false);
        };
        let (id, unsent) = (store.id, std::mem::take(&mut store.unsent));
        unsent.try_for_each(|record| self.send_to_changelog(id, record)).map(|()| true)
    }

    fn send_to_changelog(&mut self, id: StoreId, record: &RawRecord<'_>) -> Flow {
        let sent = self.output.send(&self.graph.stores[id.0].topic, Some(self.task.id.partition), record);
        self.require_sent(sent)
    }

    /// Lets all stores delete expired rows.
    pub(crate) fn sweep_stores(&mut self) -> Flow {
        let mut stores = self.task.stores.open.iter_mut().filter(|store| !store.local.is_foreign);
        let swept = stores
            .try_for_each(|store| self.graph.stores[store.id.0].description.layout.sweep(&mut store.local));
        self.check(swept)
    }

    /// Empties all caches. A flush can fill other caches, through a shared store even earlier ones.
    pub(crate) fn flush_caches(&mut self) -> Flow {
        while let Some(store) = self.task.stores.open.iter().find(|store| store.cache.bytes > 0) {
            self.flush_cache(store.id)?;
        }
        self.task.unflushed_records = 0;
        Ok(())
    }

    pub(crate) fn flush_cache(&mut self, id: StoreId) -> Flow {
        let store = self.task.stores.get(id);
        let (listener, mut bytes) = (store.listener.clone(), Vec::new());
        for (key, mut dirty) in store.cache.take() {
            bytes.clear();
            let time = self.read(id, &key, &mut bytes)?;
            let (new, old) = (time.map(|_| &bytes[..]), dirty.old.as_deref());
            // Nobody has seen a row that came and went between two flushes.
            if listener.is_some() && new.is_none() && old.is_none() {
                continue;
            }
            dirty.current.timestamp = time.unwrap_or(dirty.current.timestamp);
            self.with(dirty.current, |cx| {
                cx.log(id, &RawRecord::new(Some(&key), new, cx.timestamp()))?;
                listener.as_ref().map_or(Ok(()), |listener| cx.contain(|cx| listener(cx, &key, new, old)))
            })?;
        }
        Ok(())
    }
}
