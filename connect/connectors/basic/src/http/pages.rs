//! What the source asks for next, and what it makes of an answer.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use connect_model::converters::JsonFormat;
use connect_model::settings::{Problems, Settings};
use connect_model::{Map, Value};
use connector::{Fault, Notices};
use web::client::{HttpAddress, Response, StatusCode};

use super::doubts::{self, Circle};
use super::endpoint::Endpoint;
use super::links;
use super::paging::{Paging, Position};
use super::pointer::Pointer;

const OFFSET: &str = "${offset}";
const ITEMS: &str = "http.response.data.json.pointer";
const NEXT: &str = "http.next.page.json.pointer";

#[derive(Clone)]
pub(super) struct Pages {
    pub(super) endpoint: Arc<Endpoint>,
    pub(super) interval: Duration,
    pub(super) position: Position,
    pub(super) notices: Notices,
    /// Whether an answer has fitted the settings. One that does not is then taken for an outage, such as a page about maintenance.
    pub(super) has_fitted: bool,
    items: Pointer,
    paging: Paging,
    first_offset: String,
    circle: Circle,
}

/// What an answer has brought.
#[derive(Debug, Default)]
pub(super) struct Page {
    pub(super) new: Vec<Value>,
    pub(super) has_moved: bool,
    /// Whether the next request needs no pause.
    pub(super) has_more: bool,
}

impl Pages {
    pub(super) fn read(settings: &Settings) -> Result<Self, Problems> {
        let endpoint = Arc::new(Endpoint::read(settings, "url", &[OFFSET])?);
        let initial = "http.initial.offset";
        let (paging, first_offset) = match settings.text("http.offset.mode") {
            Some("SIMPLE_INCREMENTING") => {
                (Paging::Count, settings.optional::<u64>(initial)?.unwrap_or(0).to_string())
            }
            Some("CHAINING") if !endpoint.uses(OFFSET) => {
                return Err(Problems::of("url", "needs ${offset} for this http.offset.mode"));
            }
            Some("CHAINING") => {
                (Paging::LastItem(settings.get("http.offset.json.pointer")?), settings.get(initial)?)
            }
            _ => (Paging::Cursor(settings.optional(NEXT)?), settings.get(initial)?),
        };
        Ok(Self {
            endpoint,
            interval: Duration::from_millis(settings.get("request.interval.ms")?),
            position: Position::at(first_offset.clone()),
            notices: Notices::default(),
            has_fitted: false,
            items: settings.get(ITEMS)?,
            paging,
            first_offset,
            circle: Circle::default(),
        })
    }

    /// The path and the query of the next request.
    pub(super) fn path(&self) -> Result<String, Fault> {
        let mut offset = &self.position.offset;
        if self.follows_links() && self.endpoint.is_outdated(offset) {
            self.notices.warn("link", doubts::OUTDATED_LINK);
            offset = &self.first_offset;
        }
        if self.follows_links() && !offset.is_empty() {
            if let Some(path) = self.endpoint.linked(offset) {
                return Ok(path);
            }
            if !self.endpoint.uses(OFFSET) {
                return Err(misfit("the cursor is no link to the same host, and the URL has no ${offset}"));
            }
            if HttpAddress::parse(offset).is_ok() {
                self.notices.warn("link", doubts::FOREIGN_LINK);
            }
        }
        self.endpoint.path(&[(OFFSET, offset)]).ok_or_else(|| misfit("the offset cannot be part of the URL"))
    }

    /// Moves the position behind the items of an answer. After a fault, it has not moved.
    pub(super) fn take(&mut self, answer: &Response<Bytes>) -> Result<Page, Fault> {
        if !answer.status().is_success() && answer.status() != StatusCode::NOT_MODIFIED {
            return Err(self.endpoint.service.refusal_of(answer));
        }
        if answer.body().is_empty() {
            return Ok(Page::default());
        }
        let body = JsonFormat::default()
            .read(None, answer.body())
            .map_err(|error| self.unexpected(&format!("the response cannot be read: {error}")))?;
        let items = self.items_in(&body)?;
        self.has_fitted = true;
        self.position.lists |= matches!(body, Value::Array(_));
        let link = links::next(answer.headers());
        self.warn_of_doubts(&body, link, items);
        let cursor = match &self.paging {
            Paging::Cursor(Some(pointer)) => pointer.text(&body),
            _ => link.map(String::from),
        };
        let cursor = match cursor {
            Some(link) if self.follows_links() && self.is_link(&link) => {
                Some(self.endpoint.storable(&link, &self.path()?))
            }
            opaque => opaque,
        };
        let before = self.position.offset.clone();
        let new = self.position.advance(&self.paging, cursor, items, &self.notices).map_err(misfit)?;
        let has_moved = self.position.offset != before;
        let mut has_more = has_moved && !items.is_empty() && self.is_paged();
        if !has_more {
            self.circle = Circle::default();
            self.notices.clear("url");
        } else if self.circle.closes_with(new) {
            // Items can be equal, so none is left out. The pause spares the service and the topic a flood.
            self.notices.warn("url", doubts::CIRCLE);
            has_more = false;
        }
        Ok(Page { new: new.to_vec(), has_moved, has_more })
    }

    /// A cursor for `${offset}` is opaque, even if it looks like a link.
    fn follows_links(&self) -> bool {
        matches!(&self.paging, Paging::Cursor(pointer) if pointer.is_none() || !self.endpoint.uses(OFFSET))
    }

    /// Otherwise a cursor is a value for `${offset}`.
    fn is_link(&self, cursor: &str) -> bool {
        !self.endpoint.uses(OFFSET) || self.endpoint.linked(cursor).is_some()
    }

    fn is_paged(&self) -> bool {
        self.endpoint.uses(OFFSET) || matches!(self.paging, Paging::Cursor(_))
    }

    fn items_in<'a>(&self, body: &'a Value) -> Result<&'a [Value], Fault> {
        match self.items.find(body) {
            Some(Value::Array(items)) => Ok(items),
            Some(Value::Null) => Ok(&[]),
            // JSON that is made from XML has no array around a single item.
            Some(_)
                if self.position.lists
                    && self.items.is_root()
                    && self.is_paged()
                    && !self.can_be_item(body) =>
            {
                Err(self.unexpected("the response is not an array, unlike earlier ones"))
            }
            Some(item) => Ok(std::slice::from_ref(item)),
            // JSON that is made from Protobuf leaves out empty arrays.
            None if matches!(body, Value::Map(members) if *members == Map::default()) => Ok(&[]),
            None => Err(self.unexpected("the response has nothing at http.response.data.json.pointer")),
        }
    }

    fn can_be_item(&self, body: &Value) -> bool {
        match &self.paging {
            Paging::LastItem(pointer) => pointer.text(body).is_some(),
            _ => matches!(body, Value::Map(_)) && !doubts::is_message(body),
        }
    }

    fn unexpected(&self, cause: &str) -> Fault {
        let fault =
            if self.has_fitted { Fault::temporary(cause).after(Some(self.interval)) } else { misfit(cause) };
        fault.about(self.endpoint.service.name())
    }

    fn warn_of_doubts(&self, body: &Value, link: Option<&str>, items: &[Value]) {
        let offset = &self.position.offset;
        if matches!((&self.paging, body), (Paging::Count, Value::Map(_)))
            && self.items.is_root()
            && self.is_paged()
        {
            if self.position.lists || doubts::is_message(body) {
                self.notices.warn("answer", doubts::MESSAGE);
            } else if doubts::is_envelope(body) {
                self.notices.warn(ITEMS, doubts::ENVELOPE);
            }
        }
        let warn = |text| self.notices.warn("http.offset.mode", text);
        match &self.paging {
            Paging::Count if link.is_some() && !self.is_paged() => warn(doubts::UNUSED_LINK),
            Paging::Count if items.len() > 1 && self.endpoint.uses("page=${offset}") => {
                warn(doubts::PAGE_NUMBER)
            }
            Paging::LastItem(pointer) if doubts::is_newest_first(pointer, offset, items) => {
                warn(doubts::NEWEST_FIRST)
            }
            Paging::LastItem(pointer) if doubts::begins_before(pointer, offset, items) => {
                warn(doubts::IGNORED_OFFSET)
            }
            Paging::Cursor(Some(pointer))
                if !self.follows_links()
                    && !items.is_empty()
                    && pointer.text(body).as_ref() == Some(offset)
                    && self.endpoint.linked(offset).is_some() =>
            {
                warn(doubts::LINK_AS_CURSOR)
            }
            Paging::Cursor(pointer) if *offset == self.first_offset && !items.is_empty() => {
                if pointer.as_ref().map_or(link.is_some(), |pointer| pointer.find(body).is_some()) {
                    self.notices.clear("cursor");
                } else {
                    self.notices.warn("cursor", doubts::NO_CURSOR);
                }
            }
            _ => {}
        }
    }
}

fn misfit(cause: &str) -> Fault {
    Fault::lasting(cause, "compare the URL and the pointers with a response from the service")
}

#[cfg(test)]
#[path = "pages_test.rs"]
mod tests;
