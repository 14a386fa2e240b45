//! Opens views of stores in the keyspaces that a query selects.

use std::sync::Arc;

use topology::runtime::{Keyspace, TaskId};
use topology::{KeyValueView, VersionedView, WindowKey, WindowView};

use super::{Query, QueryError};
use crate::instance::Instance;
use crate::rules::lifecycle::Role;

impl Instance {
    /// A view of a table or a key-value store, local or global.
    ///
    /// It reads committed state, which is up to `commit.interval.ms` old, and only the keys of this instance. Reads
    /// may wait for the disk. A view is cheap and does not follow rebalances, so take one for each request.
    ///
    /// # Errors
    /// If the store has another kind or other types, or its tasks are not here or not ready.
    pub fn store<K: 'static, V: 'static>(
        &self,
        query: impl Into<Query>,
    ) -> Result<KeyValueView<K, V>, QueryError> {
        let query = query.into();
        Ok(KeyValueView::open(&self.shared().topology, &query.store, self.keyspaces(&query)?)?)
    }

    /// As [`Self::store`], for a store of windows or sessions.
    pub fn window_store<W: WindowKey, V: 'static>(
        &self,
        query: impl Into<Query>,
    ) -> Result<WindowView<W, V>, QueryError> {
        let query = query.into();
        Ok(WindowView::open(&self.shared().topology, &query.store, self.keyspaces(&query)?)?)
    }

    /// As [`Self::store`], for a versioned store.
    pub fn versioned_store<K: 'static, V: 'static>(
        &self,
        query: impl Into<Query>,
    ) -> Result<VersionedView<K, V>, QueryError> {
        let query = query.into();
        Ok(VersionedView::open(&self.shared().topology, &query.store, self.keyspaces(&query)?)?)
    }

    fn keyspaces(&self, query: &Query) -> Result<Vec<Arc<dyn Keyspace>>, QueryError> {
        let (shared, store) = (self.shared(), &query.store);
        let Some(subtopology) = shared.owner_of(store)? else {
            if query.partition.is_some() || !query.bounds.is_empty() {
                return Err(QueryError::Invalid(format!("the global store {store} is queried as a whole")));
            }
            return Ok(vec![shared.states.queryable_global().ok_or(QueryError::NotReady)?]);
        };
        let mut stores = shared.topology.describe().subtopologies.iter().flat_map(|part| &part.stores);
        if query.with_standbys && stores.any(|it| it.name == *store && it.changelog.is_none()) {
            return Err(QueryError::Invalid(format!(
                "the store {store} has no changelog, and so no standbys"
            )));
        }
        let was_ready = shared.is_ready();
        let mut tasks = shared.states.queryable(subtopology);
        tasks.retain(|(id, role, _)| {
            query.partition.is_none_or(|wanted| wanted == id.partition)
                && (query.with_standbys || *role == Role::Active)
        });
        // Without a task that is restoring, its keys would seem not to exist.
        if (query.partition.is_none() || tasks.is_empty()) && !(was_ready && shared.is_ready()) {
            return Err(QueryError::NotReady);
        }
        for (input, offset) in &query.bounds {
            let id = TaskId { subtopology, partition: input.partition };
            if shared.topology.source_of(&input.topic).is_none_or(|(reader, _)| reader != subtopology) {
                return Err(QueryError::Invalid(format!(
                    "the tasks of the store {store} do not read {}",
                    input.topic
                )));
            }
            if tasks.iter().all(|(task, ..)| *task != id) {
                return Err(QueryError::NotHere(store.clone()));
            }
            if shared.states.progress(id).inputs.get(input).is_none_or(|next| next <= offset) {
                return Err(QueryError::Behind(input.clone(), *offset));
            }
        }
        if tasks.is_empty() {
            return Err(QueryError::NotHere(store.clone()));
        }
        Ok(tasks.into_iter().map(|(.., keyspace)| keyspace).collect())
    }
}
