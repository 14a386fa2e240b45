//! Tumbling, hopping and unlimited windows, which follow from the time of a record alone.

use super::shape::first_start;
use super::totals::Arrival;
use crate::codec::Item;
use crate::engine::Context;
use crate::error::Flow;
use crate::windowed_store::WindowKey;

impl<W: WindowKey, A: Item> Arrival<'_, W, A> {
    pub fn add_to_hopping(&mut self, cx: &mut Context<'_>, size: i64, advance: i64) -> Flow {
        let time = cx.timestamp();
        std::iter::successors(Some(first_start(size, advance, time)), |start| start.checked_add(advance))
            .take_while(|start| *start <= time)
            .try_for_each(|start| self.add_at(cx, start))
    }

    pub fn add_to_unlimited(&mut self, cx: &mut Context<'_>, start: i64) -> Flow {
        if cx.timestamp() < start { Ok(()) } else { self.add_at(cx, start) }
    }

    fn add_at(&mut self, cx: &mut Context<'_>, start: i64) -> Flow {
        let total = self.window(start).get(cx)?;
        self.add_to(cx, total)
    }
}
