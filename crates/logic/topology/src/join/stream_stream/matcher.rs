//! The rules of a join of two streams, on bytes.

use std::cell::Cell;
use std::rc::Rc;

use super::options::{JoinWindow, Side};
use super::retained::Retained;
use super::unmatched::Unmatched;
use crate::engine::{Context, DropReason, Hooks};
use crate::error::Flow;
use crate::join::JoinKind;

/// Emits the result of the current record with the value of a partner, or without one.
type Emit<'a> = &'a dyn Fn(&mut Context<'_>, Option<&[u8]>) -> Flow;

/// A join in a task.
pub(super) struct Matcher {
    pub kind: JoinKind,
    pub window: JoinWindow,
    /// The largest time of both sides.
    pub time: Rc<Cell<i64>>,
    /// By [`Side`].
    pub retained: [Retained; 2],
    /// An inner join has none.
    pub unmatched: Option<Unmatched>,
}

impl Matcher {
    pub fn process(
        &self,
        cx: &mut Context<'_>,
        side: Side,
        key: Option<&[u8]>,
        value: Option<&[u8]>,
        emit: Emit<'_>,
    ) -> Flow {
        self.time.update(|time| time.max(cx.timestamp()));
        match (key, value) {
            (Some(key), Some(value)) => self.find_partners(cx, side, key, value, emit)?,
            (None, Some(_)) if self.unmatched_of(side).is_some() => emit(cx, None)?,
            (None, _) => cx.drop_record(DropReason::NullKey)?,
            (_, None) => cx.drop_record(DropReason::NullValue)?,
        }
        key.map_or(Ok(()), |key| self.retained[side as usize].put(cx, key, value))
    }

    fn find_partners(
        &self,
        cx: &mut Context<'_>,
        side: Side,
        key: &[u8],
        value: &[u8],
        emit: Emit<'_>,
    ) -> Flow {
        let time = cx.timestamp();
        if time == self.time.get() {
            self.advance(cx)?;
        }
        let (times, other, mut is_matched) = (self.window.partners(side, time), side.other(), false);
        self.retained[other as usize].each(cx, key, times.clone(), &mut |cx, partner_time, partner| {
            is_matched = true;
            if let Some(unmatched) = self.unmatched_of(other) {
                unmatched.remove(cx, other, key, partner_time)?;
            }
            cx.at(time.max(partner_time), |cx| cx.contain(|cx| emit(cx, Some(partner))))
        })?;
        match self.unmatched_of(side).filter(|_| !is_matched) {
            // As in Java, a record that arrives after the end of its window gets no grace period.
            Some(_) if *times.end() < self.time.get() => cx.contain(|cx| emit(cx, None)),
            Some(unmatched) => unmatched.add(cx, side, key, value),
            None => Ok(()),
        }
    }

    /// Where the records of a side wait, if they give results without a partner.
    fn unmatched_of(&self, side: Side) -> Option<&Unmatched> {
        self.unmatched.as_ref().filter(|_| side == Side::Left || self.kind == JoinKind::Outer)
    }
}

impl Hooks for Matcher {
    fn advance(&self, cx: &mut Context<'_>) -> Flow {
        self.time.update(|time| time.max(cx.timestamp()));
        self.unmatched
            .as_ref()
            .map_or(Ok(()), |unmatched| unmatched.release_closed(cx, self.window, self.time.get()))
    }
}
