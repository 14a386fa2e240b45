//! Queries of the committed content of window stores and session stores.

use std::any::Any;
use std::ops::{RangeBounds, RangeInclusive};
use std::sync::Arc;

use super::cursor::{Keys, Row, WindowCursor, inclusive, retained};
use super::key::{Session, WindowKey, Windowed};
use super::layout::WindowLayout;
use crate::codec::Part;
use crate::error::StateError;
use crate::graph::StoreNode;
use crate::state::{Direction, Keyspace, Local, split_timestamp};
use crate::store::{TypedStore, byte_range, null_key};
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
/// assert_eq!(counts.range(8.., .., 100)?, [(Windowed::new(8, 0, 10), 1)]);
/// assert_eq!(counts.backward().fetch(&7, .., 1)?, [(Windowed::new(7, 30, 40), 1)]);
/// # Ok::<(), BoxError>(())
/// ```
pub struct WindowView<W, V> {
    store: StoreNode,
    typed: Arc<TypedStore<W, V>>,
    keyspaces: Vec<Arc<dyn Keyspace>>,
    direction: Direction,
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
        Ok(Self { store: store.clone(), typed, keyspaces, direction: Direction::Forward })
    }

    /// The same view, whose reads begin with the latest row (KIP-617).
    #[must_use]
    pub fn backward(self) -> Self {
        Self { direction: Direction::Backward, ..self }
    }

    /// The first `rows_max` rows of a key in a range of times.
    pub fn fetch(
        &self,
        key: &W::Key,
        times: impl RangeBounds<i64>,
        rows_max: usize,
    ) -> Result<Vec<(W, V)>, StateError> {
        let mut bytes = Vec::new();
        if !self.encode(key, &mut bytes)? {
            return Ok(Vec::new());
        }
        self.rows(&Keys::One(bytes), &inclusive(times), rows_max)
    }

    /// The first `rows_max` rows in a range of keys, which are compared by their bytes, and in a range of times (KIP-155).
    pub fn range(
        &self,
        keys: impl RangeBounds<W::Key>,
        times: impl RangeBounds<i64>,
        rows_max: usize,
    ) -> Result<Vec<(W, V)>, StateError> {
        let (from, to) = byte_range(keys, |key, out| {
            self.encode(key, out)?.then_some(()).ok_or_else(|| self.store.codec_error(null_key()))
        })?;
        self.rows(&Keys::Range(from, to), &inclusive(times), rows_max)
    }

    /// The first `rows_max` rows of all keys in a range of times.
    pub fn fetch_all(
        &self,
        times: impl RangeBounds<i64>,
        rows_max: usize,
    ) -> Result<Vec<(W, V)>, StateError> {
        self.rows(&Keys::ALL, &inclusive(times), rows_max)
    }

    /// Writes a key without a window. Returns `false` for null.
    fn encode(&self, key: &W::Key, out: &mut Vec<u8>) -> Result<bool, StateError> {
        let key = W::from_parts(key.clone(), 0, 0);
        let has_key = self.store.code(Part::Key, |place| self.typed.key.write(&key, out, place))?;
        out.truncate(self.typed.key.partition_bytes(out).len());
        Ok(has_key)
    }

    fn rows(
        &self,
        keys: &Keys,
        times: &RangeInclusive<i64>,
        rows_max: usize,
    ) -> Result<Vec<(W, V)>, StateError> {
        let decode = |row: &Row| {
            let key = self.store.code(Part::Key, |place| self.typed.key.decode(&row.key, place))?;
            let value = split_timestamp(&row.stored)?.value;
            Ok((key, self.store.code(Part::Value, |place| self.typed.value.decode(value, place))?))
        };
        read(&self.store, &self.keyspaces, self.direction, keys, times, rows_max)?
            .iter()
            .map(decode)
            .collect()
    }
}

fn read(
    store: &StoreNode,
    keyspaces: &[Arc<dyn Keyspace>],
    direction: Direction,
    keys: &Keys,
    times: &RangeInclusive<i64>,
    rows_max: usize,
) -> Result<Vec<Row>, StateError> {
    let layout = <dyn Any>::downcast_ref(&*store.description.layout).expect("`open` has checked the layout");
    let mut rows = Vec::new();
    for keyspace in keyspaces {
        let local = &mut Local::new(&store.description.name, keyspace.clone());
        let mut cursor = WindowCursor::new(*layout, keys.clone(), &retained(local, times)?);
        cursor.entries.direction = direction;
        for row in std::iter::from_fn(|| cursor.next(local).transpose()).take(rows_max) {
            rows.push(row?);
        }
        rows.sort();
        if direction == Direction::Backward {
            rows.reverse();
        }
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
