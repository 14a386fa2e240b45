//! The buffer of `suppress` in a task, as bytes.

use std::cell::Cell;
use std::ops::ControlFlow;
use std::rc::Rc;

use super::until::Size;
use crate::engine::{Context, Hooks};
use crate::error::{Flow, Stage, StateError};
use crate::record::{Headers, RawRecord};
use crate::store::{Held, Waiting, WaitingLayout};

const VERSION_HEADER: &str = "v";
const VERSION: &[u8] = &[3];

pub(super) const LAYOUT: WaitingLayout = WaitingLayout {
    check: |value, headers| match headers.get(VERSION_HEADER) {
        Some(VERSION) => Held::decode(value).map(drop),
        other => Err(StateError::Corrupt(format!(
            "a suppressed record has the version {other:?}, but only 3 can be read"
        ))),
    },
};

pub(super) fn changelog_headers() -> Headers {
    let mut headers = Headers::default();
    headers.push(VERSION_HEADER, VERSION);
    headers
}

/// Decodes and forwards a key with its values.
pub(super) type Emit = Box<dyn Fn(&mut Context<'_>, &[u8], &Held<'_>) -> Flow>;

pub(super) struct Buffer {
    pub waiting: Waiting,
    /// Those of its changelog records.
    pub headers: Headers,
    pub wait_ms: i64,
    pub limit: Size,
    pub emits_early: bool,
    pub emit: Emit,
    /// The largest time of the updates.
    pub time: Rc<Cell<i64>>,
    /// It is known only if there is a limit, from its first check on.
    pub size: Cell<Option<Size>>,
}

impl Buffer {
    pub fn has(&self, cx: &mut Context<'_>, key: &[u8]) -> Flow<bool> {
        cx.with_buffers(|cx, value, _| Ok(cx.read(self.waiting.id, key, value)?.is_some()))
    }

    /// Takes an update. A key that is already held keeps its time and its prior value.
    pub fn hold(&self, cx: &mut Context<'_>, key: &[u8], update: Held<'_>) -> Flow {
        cx.with_buffers(|cx, before, after| {
            let mut held = update;
            let was_held = cx.read(self.waiting.id, key, before)?.is_some();
            if was_held {
                let (Held { prior, time, .. }, _) = cx.check(Held::decode(before))?;
                held = Held { prior, time, ..update };
            }
            held.encode(&cx.task.current, after);
            let logged = RawRecord {
                headers: self.headers.clone(),
                ..RawRecord::new(Some(key), Some(after), cx.now_ms)
            };
            cx.admit(self.waiting.id, &logged)?;
            if was_held {
                self.count(key, before, usize::saturating_sub);
            }
            self.count(key, after, usize::saturating_add);
            self.waiting.set(cx, key, Some(after))
        })
    }

    /// Emits the keys that have waited long enough, and enforces the limit.
    pub fn emit_due(&self, cx: &mut Context<'_>) -> Flow {
        self.advance(cx)?;
        if self.limit != Size::UNLIMITED && self.size.get().is_none() {
            self.size.set(Some(Size::default()));
            self.waiting.visit(cx, &mut |key, value| {
                self.count(key, value, usize::saturating_add);
                ControlFlow::Continue(())
            })?;
        }
        while let Some(Size { records, bytes }) = self.size.get()
            && (records > self.limit.records || bytes > self.limit.bytes)
        {
            if !self.emits_early || !self.emit_first(cx, i64::MAX)? {
                let name = &cx.graph.stores[self.waiting.id.0].description.name;
                let limit = if records > self.limit.records { "records_max" } else { "bytes_max" };
                let message = format!(
                    "the buffer {name} has {records} records with {bytes} bytes; raise or remove its {limit}"
                );
                return Err(cx.halt(Stage::State, message.into()));
            }
        }
        Ok(())
    }

    /// Emits the oldest key. Returns `false` if no time is at most `time_max`.
    fn emit_first(&self, cx: &mut Context<'_>, time_max: i64) -> Flow<bool> {
        cx.with_buffers(|cx, key, _| {
            if !self.waiting.first(cx, time_max, key)? {
                return Ok(false);
            }
            self.emit_key(cx, key).map(|()| true)
        })
    }

    /// Emits a held key with the context of its last update.
    pub fn emit_key(&self, cx: &mut Context<'_>, key: &[u8]) -> Flow {
        cx.with_buffers(|cx, value, _| {
            cx.read(self.waiting.id, key, value)?;
            let (held, context) = cx.check(Held::decode(value))?;
            cx.with(context.current(), |cx| cx.contain(|cx| (self.emit)(cx, key, &held)))?;
            self.count(key, value, usize::saturating_sub);
            self.waiting.set(cx, key, None)
        })
    }

    /// Adds a record to the size, or subtracts it. A damaged record stops the task when it is emitted.
    fn count(&self, key: &[u8], value: &[u8], apply: fn(usize, usize) -> usize) {
        let Some(Size { records, bytes }) = self.size.get() else { return };
        let weight = Held::decode(value).map_or(0, |(held, context)| held.weight(&context));
        self.size.set(Some(Size { records: apply(records, 1), bytes: apply(bytes, key.len() + weight) }));
    }
}

impl Hooks for Buffer {
    fn advance(&self, cx: &mut Context<'_>) -> Flow {
        self.time.update(|time| time.max(cx.timestamp()));
        while self.emit_first(cx, self.time.get() - self.wait_ms)? {}
        Ok(())
    }

    fn before_commit(&self, cx: &mut Context<'_>) -> Flow {
        self.waiting.log(cx, &self.headers)
    }
}
