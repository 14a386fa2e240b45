//! Keys whose results may have missed their tombstones.
//!
//! They are settled before each commit. The caches are empty then, a busy key is settled only once, and nothing has to be
//! stored: a crash also takes back the record that has raised the doubt.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

use crate::engine::{Context, Hooks, Wiring};
use crate::error::Flow;

/// Above this estimate of their memory, the task asks for a commit.
const BYTES_MAX: usize = 4 << 20;
const ENTRY_BYTES: usize = 96;

/// Gets a key, at the time of the record that has raised the doubt.
type Settle<K> = Box<dyn Fn(&mut Context<'_>, K) -> Flow>;

pub(super) struct Doubts<K> {
    keys: RefCell<BTreeMap<Vec<u8>, (K, i64)>>,
    bytes: Cell<usize>,
    settle: Settle<K>,
}

impl<K: 'static> Doubts<K> {
    pub fn new(wiring: &mut Wiring<'_>, settle: Settle<K>) -> Rc<Self> {
        let doubts = Rc::new(Self { keys: RefCell::default(), bytes: Cell::new(0), settle });
        wiring.hook(doubts.clone());
        doubts
    }

    pub fn raise(&self, cx: &mut Context<'_>, encoded: Vec<u8>, key: K) {
        let bytes = ENTRY_BYTES + 2 * encoded.len();
        if self.keys.borrow_mut().insert(encoded, (key, cx.timestamp())).is_none() {
            self.bytes.update(|total| total + bytes);
        }
        if self.bytes.get() > BYTES_MAX {
            cx.request_commit();
        }
    }
}

impl<K> Hooks for Doubts<K> {
    fn before_commit(&self, cx: &mut Context<'_>) -> Flow {
        self.bytes.set(0);
        let mut keys = self.keys.take().into_values();
        keys.try_for_each(|(key, time)| cx.at(time, |cx| cx.contain(|cx| (self.settle)(cx, key))))
    }
}
