//! The calls that were open at a commit.
//!
//! The changelog key is a rising number and a part: the call, or its input record if that can become a dead letter. Together
//! they could exceed the size of a record. The value is a version and a held record, with the key as its old value.
//!
//! The number of the last finished call is committed with the offsets, and calls are deleted only after that commit. A call
//! that is missing although the offsets count it as open therefore shows a damaged changelog.

use std::cell::Cell;
use std::rc::Rc;

use super::typed::Call;
use crate::engine::{Context, Current, Wiring};
use crate::error::{Flow, StateError};
use crate::graph::StoreId;
use crate::record::{OwnedRecord, RawRecord, Timestamped};
use crate::state::{Cursor, KeyValueLayout, Layout, Local, split_timestamp};
use crate::store::Held;
use crate::task::{LAST_FINISHED, LAST_SAVED};

const VERSION: u8 = 0;
const SOURCE: u8 = 0;
const CALL: u8 = 1;

/// A key and a value.
type Pair<'a> = [Option<&'a [u8]>; 2];

pub(super) struct Saved {
    store: StoreId,
    last_saved: Rc<Cell<i64>>,
    last_finished: Rc<Cell<i64>>,
    /// The calls that have finished since the last commit.
    finished: Vec<i64>,
    /// The calls whose results are committed when the task next runs.
    committed: Vec<i64>,
}

impl Saved {
    pub fn new(wiring: &mut Wiring<'_>, store: StoreId) -> Self {
        let name = &wiring.graph.stores[store.0].description.name;
        let [last_saved, last_finished] =
            [LAST_SAVED, LAST_FINISHED].map(|suffix| wiring.times.cell(&format!("{name}{suffix}")));
        Self { store, last_saved, last_finished, finished: Vec::new(), committed: Vec::new() }
    }

    /// Visits each unfinished call as the current record, with its number.
    pub fn load(
        &mut self,
        cx: &mut Context<'_>,
        visit: impl Fn(&mut Context<'_>, i64, Pair<'_>) -> Flow,
    ) -> Flow {
        let (mut cursor, mut last_source) = (Cursor::new(Vec::new(), None), None);
        let mut last_saved = self.last_finished.get();
        while let Some((key, stored)) = cx.local(self.store, |local| cursor.next(local))? {
            let (number, part, held, current) =
                cx.check(split_timestamp(&stored).and_then(|stored| decode(&key, stored.value)))?;
            if number <= self.last_finished.get() {
                self.committed.push(number);
            } else if part == SOURCE {
                let source = RawRecord {
                    key: held.old,
                    value: held.new,
                    timestamp: held.time,
                    headers: current.headers,
                };
                last_source = Some((number, Rc::new(OwnedRecord::from(&source))));
            } else {
                last_saved = number;
                let source =
                    last_source.take().filter(|(owner, _)| *owner == number).map(|(_, source)| source);
                cx.with(Current { source, ..current }, |cx| visit(cx, number, [held.old, held.new]))?;
            }
        }
        if self.last_saved.replace(last_saved) > last_saved {
            let message =
                "a changelog lacks open calls; reset the offsets of the group, which also forgets them";
            return cx.check(Err(StateError::Corrupt(message.into())));
        }
        Ok(())
    }

    /// Saves the call of the current record, and returns its number.
    pub fn save(&mut self, cx: &mut Context<'_>, call: &dyn Call) -> Flow<i64> {
        let number = cx.check(self.last_saved.get().checked_add(1).ok_or_else(corrupt))?;
        let source = cx.task.current.source.as_ref().map(|source| {
            let current = Current { headers: source.headers.clone(), ..Current::default() };
            encode(&current, [source.key.as_deref(), source.value.as_deref()], source.timestamp)
        });
        self.write(cx, number, SOURCE, source.as_deref())?;
        let [key, value] = call.encode(cx)?;
        let bytes = encode(&cx.task.current, [key.as_deref(), value.as_deref()], 0);
        self.write(cx, number, CALL, Some(&bytes))?;
        self.last_saved.set(number);
        Ok(number)
    }

    pub fn finish(&mut self, number: i64) {
        self.last_finished.set(number);
        self.finished.push(number);
    }

    pub fn prepare_commit(&mut self) {
        self.committed.append(&mut self.finished);
    }

    pub fn delete_committed(&mut self, cx: &mut Context<'_>) -> Flow {
        for number in std::mem::take(&mut self.committed) {
            self.write(cx, number, CALL, None)?;
            self.write(cx, number, SOURCE, None)?;
        }
        Ok(())
    }

    fn write(&self, cx: &mut Context<'_>, number: i64, part: u8, value: Option<&[u8]>) -> Flow {
        let mut key = [part; 9];
        key[..8].copy_from_slice(&number.to_be_bytes());
        match value {
            Some(_) => cx.write(self.store, &RawRecord::new(Some(&key), value, cx.now_ms)),
            None if cx.local(self.store, |local| Ok(local.get(&key)?.is_none()))? => Ok(()),
            None => cx.forget(self.store, &key, cx.now_ms),
        }
    }
}

fn encode(current: &Current, [old, new]: Pair<'_>, time: i64) -> Vec<u8> {
    let mut bytes = vec![VERSION];
    Held { prior: None, old, new, time }.encode(current, &mut bytes);
    bytes
}

/// The number, the part, and the record.
fn decode<'a>(key: &[u8], value: &'a [u8]) -> Result<(i64, u8, Held<'a>, Current), StateError> {
    let key = key.split_first_chunk().map(|(number, part)| (i64::from_be_bytes(*number), part));
    let (Some((number @ 0.., &[part @ (SOURCE | CALL)])), [VERSION, value @ ..]) = (key, value) else {
        return Err(corrupt());
    };
    let (held, context) = Held::decode(value).map_err(|_| corrupt())?;
    Ok((number, part, held, context.current()))
}

fn corrupt() -> StateError {
    StateError::Corrupt("a saved call has a wrong number or format".into())
}

/// A key-value store that takes only saved calls, and that queries do not find.
#[derive(Debug)]
pub(super) struct CallsLayout;

impl Layout for CallsLayout {
    fn kind(&self) -> &'static str {
        "calls"
    }

    fn parts<'a>(&self, _: &'a [u8], _: Option<&'a [u8]>) -> Option<(&'a [u8], Option<&'a [u8]>)> {
        None
    }

    fn apply(&self, local: &mut Local, key: &[u8], record: &RawRecord<'_>) -> Result<(), StateError> {
        record.value.map(|value| decode(key, value)).transpose()?;
        KeyValueLayout.apply(local, key, record)
    }

    fn get<'a>(&self, local: &'a mut Local, key: &[u8]) -> Result<Option<Timestamped<&'a [u8]>>, StateError> {
        KeyValueLayout.get(local, key)
    }
}
