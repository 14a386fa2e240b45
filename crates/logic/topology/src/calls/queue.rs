//! The calls of an operator in a task, in the order of the input.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::rc::Rc;

use super::attempts::{Attempts, Phase};
use super::options::Calls;
use super::saved::Saved;
use super::typed::{Call, Decode, Skipped};
use crate::engine::{Context, Current, Hooks, Wiring};
use crate::error::{Flow, Line, Stage, caught};
use crate::graph::StoreId;

/// While calls run, the task is asked to poll this often. A gap of twice as long means that it was blocked, as by a slow broker.
const TICK_MS: i64 = 100;

struct Entry {
    attempts: Attempts,
    current: Current,
    /// Its number in the store, once a commit has saved it.
    number: Option<i64>,
}

pub(super) struct Queue {
    /// Only the first `calls.open_max` are made. There are more if one input record or one flush of a cache brings many.
    entries: RefCell<VecDeque<Entry>>,
    saved: RefCell<Saved>,
    /// It is taken when the saved calls are loaded.
    decoder: Cell<Option<Rc<dyn Decode>>>,
    polled_ms: Cell<i64>,
    calls: Calls,
    line: Line,
}

impl Queue {
    pub fn new(
        wiring: &mut Wiring<'_>,
        store: StoreId,
        decoder: Rc<dyn Decode>,
        calls: Calls,
        line: Line,
    ) -> Rc<Self> {
        let (saved, decoder) = (RefCell::new(Saved::new(wiring, store)), Cell::new(Some(decoder)));
        let queue = Rc::new(Self {
            entries: RefCell::default(),
            saved,
            decoder,
            polled_ms: Cell::new(0),
            calls,
            line,
        });
        wiring.hook(queue.clone());
        queue
    }

    pub fn push(&self, cx: &mut Context<'_>, call: Box<dyn Call>) -> Flow {
        // A parent can forward while it starts.
        self.start(cx)?;
        cx.task.needs_commit = true;
        let index = self.entries.borrow().len();
        self.append(cx, call, None);
        self.advance(cx, index)
    }

    fn append(&self, cx: &Context<'_>, call: Box<dyn Call>, number: Option<i64>) {
        let attempts = Attempts::new(call, cx.task.waker.clone());
        self.entries.borrow_mut().push_back(Entry { attempts, current: cx.task.current.clone(), number });
    }

    /// Polls the calls that are due from `index` on, and passes on the results at the front.
    fn advance(&self, cx: &mut Context<'_>, mut index: usize) -> Flow {
        // Records never flow back to a node, so the entries can stay borrowed.
        let mut entries = self.entries.borrow_mut();
        let gap_ms = cx.now_ms.saturating_sub(self.polled_ms.replace(cx.now_ms));
        if gap_ms > 2 * TICK_MS {
            entries.iter_mut().for_each(|entry| entry.attempts.excuse(gap_ms));
        }
        while index < self.calls.open_max
            && let Some(Entry { attempts, current, .. }) = entries.get_mut(index)
        {
            if attempts.is_due(cx.now_ms)
                && let Err(cause) = caught(|| attempts.advance(&self.calls, cx.now_ms))
            {
                cx.with(current.clone(), |cx| cx.fail(Stage::Panic, None, cause))?;
                attempts.call = Box::new(Skipped);
                attempts.phase = Phase::Succeeded;
            }
            if index == 0 && attempts.deadline_ms().is_none() {
                self.finish(cx, entries.pop_front().expect("it has just been polled"))?;
            } else {
                index += 1;
            }
        }
        Ok(())
    }

    fn finish(&self, cx: &mut Context<'_>, Entry { attempts, current, number }: Entry) -> Flow {
        cx.task.needs_commit = true;
        if let Some(number) = number {
            self.saved.borrow_mut().finish(number);
        }
        cx.with(current, |cx| match attempts.phase {
            Phase::Failed(cause) => cx.fail(Stage::Processing, Some(self.line), cause),
            _ => attempts.call.forward(cx),
        })
    }
}

impl Hooks for Queue {
    fn start(&self, cx: &mut Context<'_>) -> Flow {
        let Some(decoder) = self.decoder.take() else { return Ok(()) };
        self.saved.borrow_mut().load(cx, |cx, number, record| {
            let call = cx.unless_skipped(|cx| decoder.clone().decode(cx, record))?;
            self.append(cx, call.unwrap_or_else(|| Box::new(Skipped)), Some(number));
            Ok(())
        })?;
        self.advance(cx, 0)
    }

    fn poll(&self, cx: &mut Context<'_>) -> Flow {
        self.saved.borrow_mut().delete_committed(cx)?;
        self.advance(cx, 0)
    }

    fn is_full(&self) -> bool {
        self.entries.borrow().len() >= self.calls.open_max
    }

    fn is_pending(&self) -> bool {
        !self.entries.borrow().is_empty()
    }

    fn open_calls(&self) -> usize {
        self.entries
            .borrow()
            .iter()
            .take(self.calls.open_max)
            .filter(|entry| entry.attempts.is_running())
            .count()
    }

    fn deadline_ms(&self) -> Option<i64> {
        self.entries
            .borrow()
            .iter()
            .take(self.calls.open_max)
            .filter_map(|entry| entry.attempts.deadline_ms())
            .chain((self.open_calls() > 0).then(|| self.polled_ms.get().saturating_add(TICK_MS)))
            .min()
    }

    fn before_commit(&self, cx: &mut Context<'_>) -> Flow {
        let mut saved = self.saved.borrow_mut();
        saved.prepare_commit();
        let mut entries = self.entries.borrow_mut();
        for entry in entries.iter_mut().filter(|entry| entry.number.is_none()) {
            entry.number = cx
                .with(entry.current.clone(), |cx| cx.catch(|cx| saved.save(cx, &*entry.attempts.call)))
                .ok();
            cx.alive()?;
        }
        // The policy has skipped the calls that the store has refused.
        entries.retain(|entry| entry.number.is_some());
        Ok(())
    }

    fn close(&self) {
        self.entries.take();
    }
}
