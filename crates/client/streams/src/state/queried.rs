//! The keyspace behind a view. It fails once its task is closed, so that an old view neither returns state that no
//! longer changes, nor keeps the state directory locked.

use std::sync::{Arc, Weak};

use topology::StateError;
use topology::runtime::{Direction, Keyspace, Row, Visit};

/// Views work until it is dropped.
pub(super) struct Offer(Arc<Offered>);

struct Offered(Arc<dyn Keyspace>);

struct Queried(Weak<Offered>);

impl Offer {
    pub fn new(keyspace: Arc<dyn Keyspace>) -> Self {
        Self(Arc::new(Offered(keyspace)))
    }

    pub fn view(&self) -> Arc<dyn Keyspace> {
        Arc::new(Queried(Arc::downgrade(&self.0)))
    }
}

impl Queried {
    fn offered(&self) -> Result<Arc<Offered>, StateError> {
        self.0.upgrade().ok_or(StateError::Closed)
    }
}

impl Keyspace for Queried {
    fn get(&self, key: &[u8], value: &mut Vec<u8>) -> Result<bool, StateError> {
        self.offered()?.0.get(key, value)
    }

    fn scan(&self, from: &[u8], to: &[u8], direction: Direction, visit: Visit<'_>) -> Result<(), StateError> {
        self.offered()?.0.scan(from, to, direction, visit)
    }

    fn apply(&self, _: &[Row<'_>]) -> Result<(), StateError> {
        Err(StateError::Storage("a query cannot write".into()))
    }
}
