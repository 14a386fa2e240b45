//! Queries of the committed content of window stores and session stores.

use std::any::Any;
use std::ops::{RangeBounds, RangeInclusive};
use std::sync::Arc;

use types::ColdSort;

use super::cursor::{Row, WindowCursor, inclusive, retained};
use super::key::{Session, WindowKey, Windowed};
use super::layout::WindowLayout;
use crate::codec::Part;
use crate::error::StateError;
use crate::graph::StoreNode;
use crate::state::{Keyspace, Local, split_timestamp};
use crate::store::TypedStore;
use crate::test_driver::TestDriver;
use crate::topology::Topology;

/// Reads what some tasks have committed to a store whose keys are [`Windowed`] or [`Session`], from any thread.
///
/// The time of a row is the start of its window or the end of its session, in milliseconds since 1970. Rows come in the order
/// of their times, and can be from different commits. Reads fail if the storage or a codec does.
///
/// ```
/// # use topology::*;
/// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
/// app.stream::<i32, i32>("in").group_by_key().window(Tumbling::of(ms(10)).retention(ms(100))).count("counts");
/// let mut driver = TestDriver::new(&app.build()?);
/// for (key, value, time) in [(7, 0, 1), (8, 0, 2), (7, 0, 35)] {
///     driver.send_at("in", key, value, time)?;
/// }
/// let counts = driver.window_store::<i32, i64>("counts")?;
/// assert_eq!(counts.fetch(&7, .., 100)?, [(Windowed::new(7, 0, 10), 1), (Windowed::new(7, 30, 40), 1)]);
/// assert_eq!(counts.fetch_all(..10, 100)?, [(Windowed::new(7, 0, 10), 1), (Windowed::new(8, 0, 10), 1)]);
/// # Ok::<(), BoxError>(())
/// ```
pub struct WindowView<W, V> {
    store: StoreNode,
    typed: Arc<TypedStore<W, V>>,
    keyspaces: Vec<Arc<dyn Keyspace>>,
}

impl<W: WindowKey, V: 'static> WindowView<W, V> {
    /// For runtimes: opens a store in the keyspaces of some tasks. Fails unless its kind and its types are the right ones.
    #[doc(hidden)]
    pub fn open(
        topology: &Topology,
        name: &str,
        keyspaces: Vec<Arc<dyn Keyspace>>,
    ) -> Result<Self, StateError> {
        let (store, typed) = topology.find_store::<WindowLayout, W, V>(name)?;
        Ok(Self { store: store.clone(), typed, keyspaces })
    }

    /// The first `rows_max` rows of a key in a range of times.
    pub fn fetch(
        &self,
        key: &W::Key,
        times: impl RangeBounds<i64>,
        rows_max: usize,
    ) -> Result<Vec<(W, V)>, StateError> {
        let key = W::from_parts(key.clone(), 0, 0);
        let Some(bytes) = self.store.code(Part::Key, |place| self.typed.key.to_vec(&key, place))? else {
            return Ok(Vec::new());
        };
        let key = Some(self.typed.key.partition_bytes(&bytes));
        self.decode(&read(&self.store, &self.keyspaces, key, &inclusive(times), rows_max)?)
    }

    /// The first `rows_max` rows of all keys in a range of times.
    pub fn fetch_all(
        &self,
        times: impl RangeBounds<i64>,
        rows_max: usize,
    ) -> Result<Vec<(W, V)>, StateError> {
        self.decode(&read(&self.store, &self.keyspaces, None, &inclusive(times), rows_max)?)
    }

    fn decode(&self, rows: &[Row]) -> Result<Vec<(W, V)>, StateError> {
        let decode = |row: &Row| {
            let key = self.store.code(Part::Key, |place| self.typed.key.decode(&row.key, place))?;
            let value = split_timestamp(&row.stored)?.value;
            Ok((key, self.store.code(Part::Value, |place| self.typed.value.decode(value, place))?))
        };
        rows.iter().map(decode).collect()
    }
}

fn read(
    store: &StoreNode,
    keyspaces: &[Arc<dyn Keyspace>],
    key: Option<&[u8]>,
    times: &RangeInclusive<i64>,
    rows_max: usize,
) -> Result<Vec<Row>, StateError> {
    let layout = <dyn Any>::downcast_ref(&*store.description.layout).expect("`open` has checked the layout");
    let mut rows = Vec::new();
    for keyspace in keyspaces {
        let local = &mut Local::new(&store.description.name, keyspace.clone());
        let mut cursor = WindowCursor::new(*layout, key, &retained(local, times)?);
        for row in std::iter::from_fn(|| cursor.next(local).transpose()).take(rows_max) {
            rows.push(row?);
        }
        rows.cold_sort();
        rows.truncate(rows_max);
    }
    Ok(rows)
}

impl TestDriver {
    /// A window store in all partitions, until the next crash. Fails unless it exists with these types.
    pub fn window_store<K: Clone + 'static, V: 'static>(
        &self,
        name: &str,
    ) -> Result<WindowView<Windowed<K>, V>, StateError> {
        WindowView::open(&self.topology, name, self.keyspaces())
    }

    /// A session store in all partitions, until the next crash. Fails unless it exists with these types.
    pub fn session_store<K: Clone + 'static, V: 'static>(
        &self,
        name: &str,
    ) -> Result<WindowView<Session<K>, V>, StateError> {
        WindowView::open(&self.topology, name, self.keyspaces())
    }
}
