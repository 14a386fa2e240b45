//! Stores with types: how applications declare, use and query them.

mod held;
mod key_value;
mod queue;
mod rows;
mod typed;
mod versioned;
mod versioned_view;
mod view;
mod waiting;

use std::any::type_name;
use std::collections::BTreeMap;
use std::panic::Location;
use std::sync::Arc;

pub(crate) use held::Held;
pub use key_value::{AnyStore, KeyValueStore};
pub(crate) use queue::Queue;
pub use rows::Rows;
pub(crate) use rows::byte_range;
pub(crate) use typed::{TypedStore, null_key};
pub use versioned::VersionedStore;
pub use versioned_view::VersionedView;
pub use view::KeyValueView;
pub(crate) use waiting::{Waiting, WaitingLayout};

use crate::builder::Plan;
use crate::codec::{Choice, Codec, Data, Formats, SharedCodec, default_codec};
use crate::graph::{Graph, StoreDescription, StoreId, StoreNode};
use crate::state::{KeyValueLayout, Layout, VersionedLayout, prefix_of};

/// The name and the options of a store: Java's `Materialized` and `StoreBuilder`. A `&str` converts to one.
///
/// Its changelog is the topic `<application>-<name>-changelog`.
///
/// ```
/// # use topology::*;
/// # let app = Builder::new("app");
/// app.stream::<i32, i32>("in").group_by_key().count(Store::with_codec("counts", Json).without_cache()).to("out");
/// let mut driver = TestDriver::new(&app.build()?);
/// driver.send_all("in", [(1, 7)])?;
/// assert_eq!(driver.read::<i32, String>("app-counts-changelog")?, [(1, "1".into())]);
/// assert_eq!(driver.read::<i32, i64>("out")?, [(1, 1)]);
/// # Ok::<(), BoxError>(())
/// ```
#[must_use]
pub struct Store<K, V> {
    pub(crate) options: StoreOptions,
    pub(crate) key: Option<SharedCodec<K>>,
    pub(crate) value: Choice<V>,
}

impl<K: 'static, V: 'static> Store<K, V> {
    /// A store with the codecs with which its keys and values were read, or else with the defaults of their types.
    pub fn new(name: impl Into<String>) -> Self
    where
        V: Data,
    {
        Self { options: StoreOptions::new(name.into()), key: None, value: Choice::Default(default_codec()) }
    }

    /// A store with this codec for its values.
    pub fn with_codec(name: impl Into<String>, value: impl Codec<V>) -> Self {
        Self { options: StoreOptions::new(name.into()), key: None, value: Choice::Explicit(Arc::new(value)) }
    }

    /// Sets the codec of the keys.
    pub fn key_codec(self, key: impl Codec<K>) -> Self {
        Self { key: Some(Arc::new(key)), ..self }
    }

    /// Merges the updates of a key until the next commit, or until the cache is full (KIP-63). It is the default for tables.
    pub fn with_cache(mut self) -> Self {
        self.options.is_cached = Some(true);
        self
    }

    /// Logs and forwards each update at once. It is the default for the stores of processors.
    pub fn without_cache(mut self) -> Self {
        self.options.is_cached = Some(false);
        self
    }

    /// Writes no changelog. The store outlives a clean restart. It begins empty, with a warning, if its task continues at other
    /// input offsets than it has last committed here: after a move, a reset of offsets, or a crash during a commit.
    pub fn without_changelog(mut self) -> Self {
        self.options.is_logged = false;
        self
    }

    /// Sets a topic setting with which the changelog is created.
    pub fn changelog_config(mut self, key: impl Into<String>, value: impl Into<String>) -> Self {
        self.options.configs.insert(key.into(), value.into());
        self
    }

    /// For `table` and `to_table`: omits the store unless an operator needs it, as Java does for a table without a name.
    pub fn only_if_needed(mut self) -> Self {
        self.options.is_on_demand = true;
        self
    }

    /// Adds the store to the topology. `key` and `value` are the codecs that it can inherit.
    #[track_caller]
    pub(crate) fn declare(
        self,
        plan: &Plan,
        layout: Arc<dyn Layout>,
        key: SharedCodec<K>,
        value: Option<SharedCodec<V>>,
    ) -> Arc<TypedStore<K, V>> {
        self.options.declare(plan, layout, self.key.unwrap_or(key), self.value.resolve(value))
    }
}

impl<K: 'static, V: Data> From<&str> for Store<K, V> {
    fn from(name: &str) -> Self {
        Self::new(name)
    }
}

/// The part of a [`Store`] that has no types.
pub(crate) struct StoreOptions {
    pub name: String,
    /// A store has a cache unless the application or the operator says otherwise.
    pub is_cached: Option<bool>,
    pub is_logged: bool,
    pub is_on_demand: bool,
    pub reuses_source: bool,
    /// Replaces the layout of a key-value store.
    pub versions: Option<VersionedLayout>,
    pub configs: BTreeMap<String, String>,
}

impl StoreOptions {
    pub fn new(name: String) -> Self {
        Self {
            name,
            is_cached: None,
            is_logged: true,
            is_on_demand: false,
            reuses_source: false,
            versions: None,
            configs: BTreeMap::new(),
        }
    }

    /// Adds a store to the topology. The codecs give the keys and values of its changelog.
    #[track_caller]
    pub fn declare<K: 'static, V: 'static>(
        self,
        plan: &Plan,
        layout: Arc<dyn Layout>,
        key: SharedCodec<K>,
        value: SharedCodec<V>,
    ) -> Arc<TypedStore<K, V>> {
        let mut graph = plan.graph();
        let formats = Formats::of(&key, &value);
        let typed = Arc::new(TypedStore { id: StoreId(graph.stores.len()), key, value });
        self.add(&mut graph, layout, typed.clone(), formats, [type_name::<K>(), type_name::<V>()]);
        typed
    }

    #[track_caller]
    fn add(
        self,
        graph: &mut Graph,
        mut layout: Arc<dyn Layout>,
        typed: Arc<dyn std::any::Any + Send + Sync>,
        formats: Formats,
        types: [&'static str; 2],
    ) {
        let Self { name, versions, mut is_cached, is_logged, is_on_demand, reuses_source, configs } = self;
        graph.claim("store", &name);
        let mut others = graph.stores.iter().map(|store| &store.description.name);
        if let Some(other) = others.find(|other| **other != name && prefix_of(other) == prefix_of(&name)) {
            graph.mistake(format!(
                "the names of the stores {name:?} and {other:?} have the same hash; change one"
            ));
        }
        if let Some(versions) = versions {
            if is_cached.replace(false) == Some(true) {
                graph.mistake(format!("with_cache has no effect: the store {name:?} is versioned"));
            }
            if !<dyn std::any::Any>::is::<KeyValueLayout>(&*layout) {
                graph
                    .mistake(format!("versioned has no effect: the store {name:?} is not a key-value store"));
            }
            layout = Arc::new(versions);
        }
        if is_on_demand {
            graph.mistake(format!("only_if_needed has no effect: the store {name:?} is always needed"));
        }
        if reuses_source {
            graph.mistake(format!(
                "source_as_changelog has no effect: the store {name:?} is not from Builder::table"
            ));
        }
        if !is_logged && !configs.is_empty() {
            graph.mistake(format!("changelog_config has no effect: the store {name:?} has no changelog"));
        }
        let changelog = graph.internal_topic(&format!("{name}-changelog"), layout.topic_configs(), configs);
        let topic = graph.destination(&changelog.name);
        let description =
            StoreDescription { name, changelog: is_logged.then_some(changelog), source: None, layout };
        graph.stores.push(StoreNode {
            description,
            own_topic: None,
            topic,
            is_cached: is_cached.unwrap_or(true),
            typed,
            formats,
            types,
            windows: String::new(),
            line: Location::caller(),
        });
    }
}
