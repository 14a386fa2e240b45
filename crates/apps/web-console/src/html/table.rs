//! Tables with sorting and paging. The sort order and the page number are URL parameters, so a table needs no script.

use std::cmp::Ordering;

use maud::{Html, html};
use terminal::output::{Column, Value};

use super::parts::{self, grouped};
use crate::query::Query;
use crate::visit::{Link, Visit, group_path, subject_path, topic_path};

const ROWS: usize = 100;

/// A table with at least this many rows offers the link "Save as CSV".
const SAVED_MIN: usize = 10;

/// The kind of resource that a table's rows name, such as topics or groups. The kind decides to which page a row's `name` links.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Named {
    Nothing,
    Topic,
    Partition,
    Group,
    Transaction,
    Node,
    Subject,
    Connector,
    Plugin,
    Bus,
    Rule,
    Destination,
}

/// The rows and columns of a table, and the options for rendering it.
#[derive(Clone, Copy)]
pub(crate) struct Table<'a> {
    /// The name of the table's field in JSON. The name is also the prefix of the table's URL parameters, `{key}-sort` and `{key}-page`.
    pub(crate) key: &'a str,
    pub(crate) columns: &'a [Column],
    pub(crate) rows: &'a [Value],
    pub(crate) named: Named,
    /// The sentence that is shown if the table has no rows.
    pub(crate) empty: &'a str,
    /// Returns the links to the actions for a row.
    pub(crate) actions: &'a dyn Fn(&Value) -> Vec<Link>,
    /// Whether the table shows all rows in their given order, without paging or sorting. The response to a POST needs such a table, because
    /// a link cannot repeat the POST with another page number or sort order.
    pub(crate) is_fixed: bool,
    /// The total number of rows on all pages, if `rows` holds only the current page (see [`Self::shown`]). `None` if `rows` holds the whole
    /// table.
    pub(crate) count: Option<usize>,
}

impl<'a> Table<'a> {
    /// Creates a table without columns and rows. The columns and rows come later, from [`Self::of`] or from the report of a command.
    pub(crate) fn new(key: &'a str, named: Named, empty: &'a str) -> Self {
        Self {
            key,
            columns: &[],
            rows: &[],
            named,
            empty,
            actions: &|_| Vec::new(),
            is_fixed: false,
            count: None,
        }
    }

    pub(crate) fn of(self, columns: &'a [Column], rows: &'a [Value]) -> Self {
        Self { columns, rows, ..self }
    }

    pub(crate) fn with(self, actions: &'a dyn Fn(&Value) -> Vec<Link>) -> Self {
        Self { actions, ..self }
    }

    pub(crate) fn fixed(self) -> Self {
        Self { is_fixed: true, ..self }
    }

    /// Sorts the table's `count` rows, and returns the indexes of the rows on the current page. The URL parameters choose the sort order and
    /// the page. `field(index, key)` returns the field `key` of row `index`.
    pub(crate) fn shown(
        &self,
        visit: &Visit,
        count: usize,
        field: &dyn Fn(usize, &str) -> Option<Value>,
    ) -> Vec<usize> {
        let (number, _) = self.pages(visit, count);
        let all = sorted(count, visit.query.text(&format!("{}-sort", self.key)), field);
        all.into_iter().skip((number - 1) * ROWS).take(if self.is_fixed { count } else { ROWS }).collect()
    }

    /// The number of the chosen page, from 1, and the number of pages.
    fn pages(&self, visit: &Visit, count: usize) -> (usize, usize) {
        let pages = if self.is_fixed { 1 } else { count.div_ceil(ROWS).max(1) };
        (visit.query.number(&format!("{}-page", self.key)).ok().flatten().unwrap_or(1).clamp(1, pages), pages)
    }

    /// All rows of the table as CSV. Numbers are unformatted, as in the JSON API.
    pub(super) fn csv(&self) -> Vec<u8> {
        let cells = |row: &Value| -> Vec<_> {
            self.columns
                .iter()
                .map(|it| parts::inert(&row.at(it.key).map(Value::plain).unwrap_or_default()))
                .collect()
        };
        let head = self.columns.iter().map(|column| column.key.to_owned()).collect();
        let mut table = csv::Writer::from_writer(Vec::from("\u{feff}"));
        for row in [head].into_iter().chain(self.rows.iter().map(cells)) {
            table.write_record(row).expect("all rows have one length, and memory cannot fail");
        }
        table.into_inner().unwrap_or_default()
    }

    /// Renders one page of the table, and returns the HTML and the rows on that page. The URL parameters choose the page and the sort
    /// order.
    pub(super) fn render(&self, visit: &Visit) -> (Html, Vec<&'a Value>) {
        if self.rows.is_empty() {
            return (html! { @if !self.empty.is_empty() { p.empty { (self.empty) } } }, Vec::new());
        }
        let sort = format!("{}-sort", self.key);
        let page = format!("{}-page", self.key);
        let count = self.count.unwrap_or(self.rows.len());
        let (number, pages) = self.pages(visit, count);
        let order = visit.query.text(&sort);
        let field = |at: usize, key: &str| self.rows[at].at(key).cloned();
        let rows: Vec<_> = match self.count {
            Some(_) => self.rows.iter().collect(),
            None => self.shown(visit, count, &field).into_iter().map(|at| &self.rows[at]).collect(),
        };
        let is_number = |column: &Column| {
            let mut values =
                rows.iter().filter_map(|row| row.at(column.key)).filter(|it| **it != Value::Null);
            // The first column identifies the row, so that column is never treated as a column of numbers.
            column.key != self.columns[0].key && values.all(Value::is_number)
        };
        let columns: Vec<_> =
            self.columns.iter().filter(|it| !it.is_wide).map(|it| (it, is_number(it))).collect();
        let actions: Vec<_> = rows.iter().map(|row| (self.actions)(row)).collect();
        let has_actions = actions.iter().any(|links| !links.is_empty());
        let sorting = |key: &str, is_number: bool| {
            // The first click on a column of numbers puts the largest number at the top.
            let is_descending = if order.trim_start_matches('-') == key { order == key } else { is_number };
            let sign = if is_descending { "-" } else { "" };
            visit.here(&visit.query.clone().without(&page).with(&sort, format!("{sign}{key}")))
        };
        let paged = |number: usize| visit.here(&visit.query.clone().with(&page, number));
        let markup = html! {
            div.table tabindex="0" role="group" aria-label=(parts::title(self.key)) {
                table {
                    thead { tr {
                        @for (column, is_number) in &columns {
                            @let direction = match order.strip_prefix('-') {
                                Some(key) => (key == column.key).then_some("descending"),
                                None => (order == column.key).then_some("ascending"),
                            };
                            th.number[*is_number] scope="col" aria-sort=[direction] {
                                @let title = parts::title(column.title);
                                @if self.is_fixed { (title) } @else { a href=(sorting(column.key, *is_number)) { (title) } }
                            }
                        }
                        @if has_actions { th scope="col" { span.unseen { "Actions" } } }
                    } }
                    tbody {
                        @for (row, actions) in rows.iter().zip(&actions) {
                            tr {
                                @for (column, is_number) in &columns {
                                    td.number[*is_number] { (parts::cell(Some(visit), self.named, row, column.key))
                                        @if let (true, Some(Value::Text(meaning))) = (column.key == "name", row.at("meaning")) {
                                            small.meaning { (parts::with_code(meaning)) }
                                        }
                                    }
                                }
                                @if has_actions {
                                    td.row-actions { @for link in actions { a href=(link.href) { (link.text) } } }
                                }
                            }
                        }
                    }
                }
            }
            @if pages > 1 || count >= SAVED_MIN && !self.is_fixed {
                nav.pages aria-label={ "Pages of " (self.key) } {
                    @let first = (number - 1) * ROWS;
                    span { (grouped(first + 1)) "–" (grouped(first + rows.len())) " of " (grouped(count)) }
                    a href=(visit.here(&visit.query.clone().with("csv", self.key))) { "Save as CSV" }
                    @if number > 1 { a.button href=(paged(number - 1)) rel="prev" { "Previous" } }
                    @if number < pages { a.button href=(paged(number + 1)) rel="next" { "Next" } }
                }
            }
        };
        (markup, rows)
    }
}

impl Named {
    /// The path of the page about the resource with this name, which `row` describes.
    pub(super) fn path(self, name: &str, row: &Value) -> Option<String> {
        let in_connect =
            || Some(Query::of("name", row.at("name")?.plain()).with("connect", row.at("connect")?.plain()));
        let in_bus =
            || Some(Query::of("bus", row.at("bus")?.plain()).with("connect", row.at("connect")?.plain()));
        match self {
            Self::Nothing => None,
            Self::Topic => Some(topic_path(name) + "/records"),
            Self::Partition => name
                .rsplit_once('-')
                .map(|(topic, index)| format!("{}/partitions/{index}", topic_path(topic))),
            Self::Group => Some(group_path(name)),
            Self::Transaction => Some(format!("/transaction{}", Query::of("name", name))),
            Self::Subject => Some(subject_path(name)),
            Self::Connector => Some(format!("/connector{}", in_connect()?)),
            Self::Plugin => Some(format!("/connector-plugin{}", in_connect()?)),
            Self::Bus => Some(format!("/bus{}", in_bus()?)),
            Self::Rule => Some(format!("/rule{}", in_bus()?.with("rule", name))),
            Self::Destination => Some(format!("/jms/destination{}", Query::of("name", name))),
            Self::Node => Some(format!("/nodes/{name}")),
        }
    }
}

/// Sorts the indexes of rows by the field that `order` names; `-` before the name puts the largest first. Rows without a value come last
/// in both directions.
fn sorted(count: usize, order: &str, field: &dyn Fn(usize, &str) -> Option<Value>) -> Vec<usize> {
    let key = order.trim_start_matches('-');
    if key.is_empty() {
        return (0..count).collect();
    }
    let field = |at| field(at, key).map(bare).filter(|value| *value != Value::Null);
    let mut keyed: Vec<_> = (0..count).map(|at| (field(at), at)).collect();
    keyed.sort_by(|(one, _), (other, _)| match (one, other) {
        (Some(one), Some(other)) if key == order => compare(one, other),
        (Some(one), Some(other)) => compare(other, one),
        _ => one.is_none().cmp(&other.is_none()),
    });
    keyed.into_iter().map(|(_, row)| row).collect()
}

fn bare(value: Value) -> Value {
    if let Value::InWords(inner, _) = value { *inner } else { value }
}

/// Compares two cells. Numbers come before texts.
fn compare(one: &Value, other: &Value) -> Ordering {
    let number = |value: &Value| match value {
        Value::Integer(number) => Some(*number as f64),
        Value::Float(number) => Some(*number),
        _ => None,
    };
    match (number(one), number(other), one, other) {
        (Some(one), Some(other), ..) => one.total_cmp(&other),
        (None, None, Value::Text(one), Value::Text(other)) => one.cmp(other),
        (None, None, ..) => one.plain().cmp(&other.plain()),
        (one, other, ..) => one.is_none().cmp(&other.is_none()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_are_sorted_by_their_bytes_and_unknown_ones_come_last() {
        let rows =
            [Value::bytes(2000), Value::Null, Value::bytes(900)].map(|it| Value::object([("size", it)]));
        let order = |order| {
            sorted(3, order, &|at, key| rows[at].at(key).cloned())
                .iter()
                .map(|at| rows[*at].cell())
                .collect::<Vec<_>>()
                .join(" ")
        };
        assert_eq!(order("size"), "size=900 B size=2.0 kB size=");
        assert_eq!(order("-size"), "size=2.0 kB size=900 B size=");
        assert_eq!(order("other"), "size=2.0 kB size= size=900 B");
    }
}
