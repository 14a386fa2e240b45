//! The parameters of a search, and the loop that runs the search.

use std::collections::BTreeMap;

use client::admin::OffsetSpec;
use record_formats::filter::{Conditions, Filter};
use record_loops::console::{ChosenFields, Matcher, Order, Ranges, Search};
use terminal::failure::Failure;

use super::Reader;
use crate::query::{Query, number};

const LIMIT: usize = 50;
const LIMIT_MAX: usize = 200;

/// The parameters of a search: which records match, and where the search looks.
#[derive(Debug)]
pub(crate) struct SearchRequest {
    pub(crate) matcher: Matcher,
    /// Whether it depends on the decoding which records match.
    pub(crate) reads_content: bool,
    pub(crate) order: Order,
    pub(crate) limit: usize,
    /// The partitions to search; empty means all partitions.
    partitions: Vec<i32>,
    offset: Option<i64>,
    from: Option<i64>,
    /// The offset at which the previous page ended, for each partition that has more records; `None` on the first page.
    pub(crate) next: Option<BTreeMap<i32, i64>>,
    /// Whether a live tail continues at the ends of the ranges.
    is_live: bool,
}

impl SearchRequest {
    pub(crate) fn of(query: &Query, topic: &str) -> Result<Self, Failure> {
        let offset = query.number("offset")?;
        let from = query.time("from")?;
        let order = match query.get("order") {
            Some("oldest") => Order::Oldest,
            None if offset.is_some() || from.is_some() => Order::Oldest,
            None | Some("newest") => Order::Newest,
            Some(other) => {
                return Err(Failure::unparsed(format!("order: expected newest or oldest, not {other:?}")));
            }
        };
        let position = |text: &str| {
            let (partition, offset) = text.split_once('.').unwrap_or((text, ""));
            Ok((number("next", partition)?, number("next", offset)?))
        };
        let partitions = query.text("partition").split(',').filter(|it| !it.trim().is_empty());
        let filter = Filter::new(Conditions {
            text: query.get("text"),
            key: query.get("key"),
            header: query.get("header"),
            times: from.unwrap_or(i64::MIN)..query.time("until")?.unwrap_or(i64::MAX),
            expression: query.get("expression"),
            topic,
        })?;
        Ok(Self {
            matcher: Matcher::new(filter, ChosenFields::parse(query.text("show"))?, query.get("key")),
            reads_content: ["text", "key", "expression"].iter().any(|name| query.has(name)),
            order,
            limit: query.number("limit")?.unwrap_or(LIMIT).clamp(1, LIMIT_MAX),
            partitions: partitions.map(|text| number("partition", text)).collect::<Result<_, _>>()?,
            offset,
            from,
            is_live: false,
            next: query
                .get("next")
                .map(|it| it.split('_').map(position).collect::<Result<_, Failure>>())
                .transpose()?,
        })
    }

    /// The search for the records that a live tail shows first: the newest ones, up to the ends of the logs.
    pub(crate) fn before_tail(self) -> Self {
        Self { order: Order::Newest, next: None, is_live: true, ..self }
    }

    /// Encodes pairs of partition and offset as the value of the URL parameter `next`.
    pub(crate) fn next_of(positions: impl Iterator<Item = (i32, i64)>) -> String {
        positions.map(|(partition, offset)| format!("{partition}.{offset}")).collect::<Vec<_>>().join("_")
    }

    /// The URL parameter `next`, which tells the next page where to continue `search`; empty after the last page. The leaderless partitions
    /// in `offline` keep their position, because they may get a leader again.
    pub(crate) fn next_after(&self, search: &Search, offline: &[i32]) -> String {
        let position =
            |range: std::ops::Range<i64>| if self.order == Order::Oldest { range.start } else { range.end };
        let before = |index: &i32| self.next.as_ref().and_then(|next| next.get(index)).copied();
        let offline = offline.iter().map(|index| (*index, before(index).unwrap_or(position(0..i64::MAX))));
        Self::next_of(search.rest().into_iter().map(|(index, range)| (index, position(range))).chain(offline))
    }

    /// Limits the reader to the requested partitions, and returns the offset ranges that can contain matching records. The end time (URL
    /// parameter `until`) does not shorten a range, because timestamps need not rise with the offsets.
    pub(crate) fn ranges(&self, reader: &mut Reader<'_>) -> Result<Ranges, Failure> {
        let is_missing = |index: &&i32| !reader.online.contains(index) && !reader.offline.contains(index);
        if let Some(index) = self.partitions.iter().find(is_missing) {
            return Err(Failure::not_found("partition", format!("the topic has no partition {index}")));
        }
        let is_wanted = |index: &i32| {
            (self.partitions.is_empty() || self.partitions.contains(index))
                && self.next.as_ref().is_none_or(|next| next.contains_key(index))
        };
        reader.online.retain(is_wanted);
        reader.offline.retain(is_wanted);
        let mut ranges = reader.ranges()?;
        let at_time = self.from.map(|ms| reader.offsets(OffsetSpec::Timestamp(ms.max(0)))).transpose()?;
        for (index, range) in &mut ranges {
            if let Some(at_time) = &at_time {
                range.start = range.start.max(at_time.get(index).copied().unwrap_or(range.end));
            }
            let next = self.next.as_ref().and_then(|next| next.get(index)).copied();
            match self.order {
                Order::Oldest => {
                    range.start = next.into_iter().chain(self.offset).fold(range.start, i64::max)
                }
                Order::Newest if self.is_live => range.start = range.start.max(self.offset.unwrap_or(0)),
                Order::Newest => {
                    let after = self.offset.map(|offset| offset.saturating_add(1));
                    range.end = next.into_iter().chain(after).fold(range.end, i64::min);
                }
            }
        }
        Ok(ranges)
    }

    /// Searches until the page is complete, or until `goes_on` returns false. `goes_on` is called four times a second.
    pub(crate) fn run(
        &self,
        reader: &mut Reader<'_>,
        search: &mut Search,
        goes_on: &mut dyn FnMut(&Search) -> bool,
    ) -> Result<(), Failure> {
        while !search.is_complete() && self.step(reader, search, goes_on)? {}
        Ok(())
    }

    /// Reads the next windows of the search. Returns false if `goes_on` has stopped that.
    pub(crate) fn step(
        &self,
        reader: &mut Reader<'_>,
        search: &mut Search,
        goes_on: &mut dyn FnMut(&Search) -> bool,
    ) -> Result<bool, Failure> {
        let windows = search.windows();
        reader.read(&windows, &mut *self.matcher.listener(search, goes_on))
    }
}
