//! Signs that the settings do not fit the pages of a service. None is a proof, so they lead to warnings.

use connect_model::Value;
use types::rfc3339;

use super::paging::fingerprint;
use super::pointer::Pointer;

pub(super) const CIRCLE: &str = "new offsets bring pages that were copied before; compare the URL, the mode and the pointers with the service";
pub(super) const NEWEST_FIRST: &str =
    "the newest items come first, so older ones can be skipped; ask for ascending order";
pub(super) const PAGE_NUMBER: &str =
    "the offset counts items, so it skips pages if the service takes it for the number of a page";
pub(super) const UNUSED_LINK: &str = "the service has further pages, which CURSOR_PAGINATION would follow";
pub(super) const OUTDATED_LINK: &str = "a parameter of the URL has changed since the link to the next page was stored; the source starts again at the first page";
pub(super) const FOREIGN_LINK: &str =
    "the next page is on another host, so its link is only used as a cursor";
pub(super) const NO_CURSOR: &str =
    "no response has had one; if the service has further pages, correct http.next.page.json.pointer";
pub(super) const LINK_AS_CURSOR: &str =
    "the cursor is a link, and brings no further page; to follow links, remove ${offset} from the URL";
pub(super) const MESSAGE: &str =
    "a response that may be an error message was copied as an item, so a real one can be skipped";
pub(super) const ENVELOPE: &str =
    "a whole response counts as one item, although it contains an array; if that has the items, point to it";
pub(super) const IGNORED_OFFSET: &str =
    "a page has items before its offset; if the service ignores ${offset}, further pages are not copied";

/// Whether an answer reports an error, or has nothing but the usual members of such a report, as those of RFC 9457.
pub(super) fn is_message(body: &Value) -> bool {
    const USUAL: [&str; 11] = [
        "code",
        "detail",
        "documentation_url",
        "instance",
        "message",
        "msg",
        "ok",
        "status",
        "success",
        "title",
        "type",
    ];
    let Value::Map(members) = body else { return false };
    let has_error =
        ["error", "errors"].into_iter().filter_map(|name| members.get(name)).any(|error| match error {
            Value::Null | Value::Boolean(false) => false,
            Value::Array(errors) => !errors.is_empty(),
            other => other.as_i64() != Some(0) && other.as_str() != Some(""),
        });
    has_error || USUAL.into_iter().filter_map(|name| members.get(name)).count() == members.len()
}

/// Whether a member of an answer is an array of objects.
pub(super) fn is_envelope(body: &Value) -> bool {
    let Value::Map(members) = body else { return false };
    members.iter().any(
        |(_, member)| matches!(member, Value::Array(items) if matches!(items.first(), Some(Value::Map(_)))),
    )
}

/// Whether other items precede the first one with the offset that was asked for.
pub(super) fn begins_before(pointer: &Pointer, offset: &str, items: &[Value]) -> bool {
    items.iter().position(|item| pointer.text(item).as_deref() == Some(offset)).is_some_and(|at| at > 0)
}

/// Finds pages that recur, in constant memory (Brent's algorithm).
#[derive(Clone, Default)]
pub(super) struct Circle {
    pages: u64,
    landmark: Option<[i64; 2]>,
}

impl Circle {
    /// Whether this page ends a round. Its first and its last item stand for it.
    pub(super) fn closes_with(&mut self, items: &[Value]) -> bool {
        let Some(last) = items.len().checked_sub(1) else { return false };
        let mark = Some([&items[..1], &items[last..]].map(fingerprint));
        if mark == self.landmark {
            return true;
        }
        self.pages += 1;
        if self.pages.is_power_of_two() {
            self.landmark = mark;
        }
        false
    }
}

/// Whether the offsets of the items fall towards the one that was asked for. Only numbers and times have a known order.
pub(super) fn is_newest_first(pointer: &Pointer, offset: &str, items: &[Value]) -> bool {
    let of = |item: Option<&Value>| item.and_then(|item| pointer.text(item)).unwrap_or_default();
    let texts = [of(items.first()), of(items.last()), offset.into()];
    let texts = texts.each_ref().map(String::as_str);
    falls(texts.map(|text| text.parse::<f64>().ok()))
        || falls(texts.map(|text| rfc3339::instant(text).map(|time| (time.seconds, time.nanos))))
}

fn falls<T: PartialOrd>([first, last, asked]: [Option<T>; 3]) -> bool {
    first > last && last > asked && asked.is_some()
}
