//! Sliding windows (KIP-450).
//!
//! The *left* window of a record ends at it, and its *right* window starts 1 ms after it. The store has no records, so a new
//! window copies a neighbour that has the same ones. The timestamp of a window tells the time of its last record. The order of
//! the updates shows in the output, and is Java's.

use std::ops::ControlFlow;

use super::totals::Arrival;
use crate::codec::Item;
use crate::engine::Context;
use crate::error::Flow;
use crate::record::Timestamped;
use crate::windowed_store::WindowKey;

impl<W: WindowKey, A: Item> Arrival<'_, W, A> {
    pub fn add_to_sliding(&mut self, cx: &mut Context<'_>, size: i64) -> Flow {
        let time = cx.timestamp();
        if time < self.open_from {
            return Ok(());
        }
        // The windows from the right one down to the first that ends before the record.
        let (left, mut starts) = (time - size, Vec::new());
        self.visit_backward(cx, left.saturating_sub(size)..=time.saturating_add(1), &mut |slot| {
            starts.push(slot.time);
            if slot.time < left { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        })?;
        if left < 0 { self.add_near_zero(cx, &starts) } else { self.add_with_left(cx, left, &starts) }
    }

    fn add_with_left(&mut self, cx: &mut Context<'_>, left: i64, starts: &[i64]) -> Flow {
        let time = cx.timestamp();
        let (mut latest, mut before, mut previous_time) = (None, None, None);
        for start in starts.iter().copied().filter(|start| *start <= time) {
            let Some(total) = self.window(start).get(cx)? else { continue };
            if start > left {
                latest.get_or_insert_with(|| total.clone());
            } else {
                previous_time = Some(total.timestamp);
            }
            if start >= left {
                self.add_to(cx, Some(total))?;
            } else {
                before = Some(total);
            }
            // An earlier record with the same time has made all windows.
            if previous_time >= Some(time) {
                return Ok(());
            }
        }
        self.open_after_previous(cx, previous_time.filter(|previous| previous + 1 >= left), starts)?;
        if !starts.contains(&left) {
            self.window(left).add_to(cx, before.filter(|before| before.timestamp >= left))?;
        }
        self.open_right(cx, latest, starts)
    }

    /// No window starts before 0, so the window at 0 is the left one of all records in it.
    fn add_near_zero(&mut self, cx: &mut Context<'_>, starts: &[i64]) -> Flow {
        let time = cx.timestamp();
        let first = if starts.contains(&0) { self.window(0).get(cx)? } else { None };
        let mut latest = first.clone();
        for start in starts.iter().rev().filter(|start| (1..=time).contains(start)) {
            latest = self.window(*start).get(cx)?;
            self.add_to(cx, latest.clone())?;
        }
        self.open_right(cx, latest, starts)?;
        let previous_time = first.as_ref().map(|first| first.timestamp).filter(|previous| *previous < time);
        self.open_after_previous(cx, previous_time, starts)?;
        self.window(0).add_to(cx, first)
    }

    /// Makes the right window of the previous record, if this record is the first in it.
    fn open_after_previous(
        &mut self,
        cx: &mut Context<'_>,
        previous_time: Option<i64>,
        starts: &[i64],
    ) -> Flow {
        let start = previous_time.map(|time| time + 1).filter(|start| !starts.contains(start));
        start.map_or(Ok(()), |start| self.window(start).add_to(cx, None))
    }

    /// Makes the right window if later records exist. They are what the `latest` window of this record had before.
    fn open_right(&mut self, cx: &mut Context<'_>, latest: Option<Timestamped<A>>, starts: &[i64]) -> Flow {
        let time = cx.timestamp();
        let latest = latest.filter(|latest| latest.timestamp > time && !starts.contains(&(time + 1)));
        latest.map_or(Ok(()), |latest| self.window(time + 1).put(cx, Some(latest.value), latest.timestamp))
    }
}
