//! Where the source is in the pages of its service. An item is left out only if it is known to have been sent.

use connect_model::converters::JsonFormat;
use connect_model::{Map, Value};
use connector::{Fault, Notices};

use super::pointer::Pointer;

const UNREPEATABLE: &str = "the service gives other items for the same cursor, so a page that is lost in a crash or on the network \
                            cannot be fetched again";
const TIED: &str = "a whole page has one offset, so further items with that offset cannot be fetched; ask for larger pages, or \
                    use a unique member";

/// Where the next offset comes from.
#[derive(Clone)]
pub(super) enum Paging {
    Count,
    LastItem(Pointer),
    /// Without a pointer, the header `Link` has the cursor.
    Cursor(Option<Pointer>),
}

#[derive(Clone, Default)]
pub(super) struct Position {
    pub(super) offset: String,
    /// How many of the first items of the page at `offset` were sent already.
    sent: usize,
    /// That of those items; `None` if the stored offset has none.
    fingerprint: Option<i64>,
    /// The items of the longest page so far. A shorter page was not cut by the service's limit.
    page_length_max: usize,
    /// Whether a whole answer has been an array. An answer that looks like a message then does not count as an item.
    pub(super) lists: bool,
}

impl Position {
    pub(super) fn at(offset: String) -> Self {
        Self { offset, ..Self::default() }
    }

    pub(super) fn of_stored(stored: &Map) -> Result<Self, Fault> {
        let invalid =
            || Fault::lasting("an offset is invalid", r#"set one such as {"offset":"17","sent":0}"#);
        let offset = stored.get("offset").and_then(Value::as_str).ok_or_else(invalid)?;
        let sent = stored.get("sent").map_or(Some(0), |sent| sent.as_i64()?.try_into().ok());
        let fingerprint = stored.get("fingerprint").and_then(Value::as_i64);
        Ok(Self {
            sent: sent.ok_or_else(invalid)?,
            fingerprint,
            lists: stored.get("lists").is_some(),
            ..Self::at(offset.into())
        })
    }

    pub(super) fn stored(&self) -> Map {
        let members = [("offset", Value::from(&*self.offset)), ("sent", (self.sent as i64).into())];
        members
            .into_iter()
            .chain(self.fingerprint.map(|sum| ("fingerprint", sum.into())))
            .chain(self.lists.then_some(("lists", Value::Boolean(true))))
            .collect()
    }

    /// Returns the new ones of the `items` of a page, and moves behind them. `cursor` is the next one, if the page has any.
    pub(super) fn advance<'a>(
        &mut self,
        paging: &Paging,
        cursor: Option<String>,
        items: &'a [Value],
        notices: &Notices,
    ) -> Result<&'a [Value], &'static str> {
        let known = items
            .get(..self.sent)
            .filter(|known| self.fingerprint.is_none_or(|sum| sum == fingerprint(known)));
        self.page_length_max = self.page_length_max.max(items.len());
        let (next, overlap) = match paging {
            Paging::Count => {
                let count = self.offset.parse::<u64>().map_err(|_| "the stored offset is no count")?;
                (Some(count.saturating_add(items.len() as u64).to_string()), 0)
            }
            Paging::LastItem(pointer) => self.after_items(pointer, items, notices)?,
            Paging::Cursor(_) => {
                if known.is_none() && !items.is_empty() && cursor.as_ref() == Some(&self.offset) {
                    notices.warn("http.next.page.json.pointer", UNREPEATABLE);
                }
                (cursor, 0)
            }
        };
        let sent = match next.filter(|next| *next != self.offset) {
            Some(next) => {
                self.offset = next;
                &items[items.len() - overlap..]
            }
            None if items.is_empty() => return Ok(items),
            None => items,
        };
        self.sent = sent.len();
        self.fingerprint = (!sent.is_empty()).then(|| fingerprint(sent));
        Ok(&items[known.map_or(0, <[Value]>::len)..])
    }

    /// The next offset, and how many of the last items its page will repeat. A page can end among items with equal offsets, such as
    /// times, so the next one begins before these.
    fn after_items(
        &self,
        pointer: &Pointer,
        items: &[Value],
        notices: &Notices,
    ) -> Result<(Option<String>, usize), &'static str> {
        let Some(last) = items.last() else { return Ok((None, 0)) };
        let last = pointer.text(last).ok_or("an item has nothing at http.offset.json.pointer")?;
        let mut offsets = items.iter().rev().map(|item| pointer.text(item)).zip(0..);
        let before = offsets.find(|(offset, _)| offset.as_ref().is_some_and(|offset| *offset != last));
        if before.is_none() && items.len() >= self.page_length_max.max(2) {
            notices.warn("http.offset.json.pointer", TIED);
        }
        // A service that answers with the items at the offset, too, repeats the last ones by itself.
        let is_inclusive = items.iter().any(|item| pointer.text(item).as_ref() == Some(&self.offset));
        Ok(match before {
            Some((_, overlap)) if is_inclusive => (Some(last), overlap),
            before => before.unwrap_or((Some(last), 0)),
        })
    }
}

pub(super) fn fingerprint(items: &[Value]) -> i64 {
    let mut json = Vec::new();
    for item in items {
        JsonFormat::default().write(None, item, &mut json).expect("the item was read from JSON");
        json.push(b',');
    }
    types::murmur2(&json).into()
}

#[cfg(test)]
#[path = "paging_test.rs"]
mod tests;
