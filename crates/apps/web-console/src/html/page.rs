//! The content of a page, as HTML and as JSON data. Each part of a page adds both, so the JSON API has the same content as the HTML.

use connection::services::{AMQP, CONNECT, REGISTRY};
use maud::{Html, html};
use terminal::failure::Failure;
use terminal::output::{Column, Value, View};
use web_api::StatusCode;

use super::{Named, Table, parts};
use crate::command::CommandResult;
use crate::visit::{Link, Visit};

/// The entries of the navigation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Place {
    Overview,
    Flow,
    Topics,
    Schemas,
    Groups,
    Connectors,
    Buses,
    Jms,
    Transactions,
    Nodes,
    Access,
}

impl Place {
    pub(super) const ALL: [Self; 11] = [
        Self::Overview,
        Self::Flow,
        Self::Topics,
        Self::Schemas,
        Self::Groups,
        Self::Connectors,
        Self::Buses,
        Self::Jms,
        Self::Transactions,
        Self::Nodes,
        Self::Access,
    ];

    /// Whether the cluster has this place, even if its service is down.
    pub(crate) fn exists(self, visit: &Visit) -> bool {
        self.is_served(visit) || !self.outages(visit).is_empty()
    }

    /// The services behind this place that are down. With several Connect clusters, others may still run.
    pub(crate) fn outages(self, visit: &Visit) -> Vec<Failure> {
        visit.cluster.services.outages(match self {
            Self::Schemas => REGISTRY,
            Self::Connectors | Self::Buses => CONNECT,
            Self::Jms => AMQP,
            _ => return Vec::new(),
        })
    }

    /// Fails if all services behind this place are down.
    pub(crate) fn expect_served(self, visit: &Visit) -> Result<(), Failure> {
        if self.is_served(visit) { Ok(()) } else { Failure::of_all(self.outages(visit)) }
    }

    fn is_served(self, visit: &Visit) -> bool {
        match self {
            Self::Schemas => visit.services.registry.is_some(),
            Self::Connectors | Self::Buses => !visit.services.workers.is_empty(),
            Self::Jms => !visit.services.amqp.is_empty(),
            _ => true,
        }
    }

    pub(super) fn link(self, visit: &Visit) -> Link {
        match self {
            Self::Overview => visit.link("Overview", ""),
            Self::Flow => visit.link("Flow", "/flow"),
            Self::Topics => visit.link("Topics", "/topics"),
            Self::Schemas => visit.link("Schemas", "/subjects"),
            Self::Groups => visit.link("Groups", "/groups"),
            Self::Connectors => visit.link("Connectors", "/connectors"),
            Self::Buses => visit.link("Buses", "/buses"),
            Self::Jms => visit.link("JMS", "/jms"),
            Self::Transactions => visit.link("Transactions", "/transactions"),
            Self::Nodes => visit.link("Nodes", "/nodes"),
            Self::Access => visit.link("Access", "/acls"),
        }
    }
}

/// The content of a page.
#[derive(Default)]
pub(crate) struct Page {
    pub(crate) title: String,
    pub(crate) place: Option<Place>,
    /// The breadcrumbs: links to the parent pages. The frame puts the page's navigation entry before these links.
    pub(crate) trail: Vec<Link>,
    pub(crate) tabs: Vec<Link>,
    /// Buttons beside the title.
    pub(crate) actions: Vec<Link>,
    /// Links to rarer actions, in a menu.
    pub(crate) more_actions: Vec<Link>,
    /// Whether the console's JavaScript reloads the content every few seconds.
    pub(super) is_live: bool,
    pub(crate) status: StatusCode,
    pub(super) body: Vec<Html>,
    pub(super) data: Vec<(String, Value)>,
    pub(super) errors: Vec<Value>,
    /// Whether rows or figures are missing from the page.
    pub(crate) is_partial: bool,
    /// The CSV that is sent in place of the page, if the URL parameter `csv` names a table of the page.
    pub(super) csv: Option<Vec<u8>>,
}

impl Page {
    pub(crate) fn new(place: Place, title: impl Into<String>) -> Self {
        Self { place: Some(place), ..Self::titled(title) }
    }

    /// A page that belongs to no navigation entry.
    pub(crate) fn titled(title: impl Into<String>) -> Self {
        Self { title: title.into(), ..Self::default() }
    }

    pub(crate) fn live(self) -> Self {
        Self { is_live: true, ..self }
    }

    /// Adds HTML that has no counterpart in the JSON API.
    pub(crate) fn html(&mut self, markup: Html) {
        self.body.push(markup);
    }

    pub(crate) fn html_at_top(&mut self, markup: Html) {
        self.body.insert(0, markup);
    }

    /// Adds a field that only the JSON API has.
    pub(crate) fn data(&mut self, key: impl Into<String>, value: impl Into<Value>) {
        self.data.push((key.into(), value.into()));
    }

    /// Adds the JSON fields of another page.
    pub(crate) fn data_of(&mut self, other: Self) {
        self.data.extend(other.data);
        self.is_partial |= other.is_partial;
    }

    pub(crate) fn heading(&mut self, text: &str) {
        self.html(html! { h2 { (text) } });
    }

    pub(crate) fn failure(&mut self, failure: &Failure) {
        let error =
            |(code, text): (&str, &str)| Value::object([("code", code.into()), ("message", text.into())]);
        self.errors.extend(failure.each().into_iter().map(error));
        self.html(parts::failure(failure));
    }

    /// Warns that rows or figures are missing, for this reason.
    pub(crate) fn partial(&mut self, reason: &str) {
        self.is_partial = true;
        self.html(html! { p.finding { (reason) } });
    }

    /// If the command failed, wholly or partly, adds the failure and marks the page as partial.
    pub(crate) fn failure_of(&mut self, result: &CommandResult) {
        if let Some(failure) = &result.failure {
            self.is_partial = true;
            self.failure(failure);
        }
    }

    /// Adds `item` to the page. The HTML shows the fields in `columns`. The JSON gets, under `key`, all fields that are not lists.
    pub(crate) fn facts(&mut self, visit: &Visit, key: &str, columns: &[Column], item: &Value) {
        self.html(parts::facts(Some(visit), columns, item));
        let Value::Object(fields) = item else { return };
        let plain = fields.iter().filter(|(_, value)| !matches!(value, Value::List(_)));
        self.data(key, Value::Object(plain.cloned().collect()));
    }

    pub(crate) fn table(&mut self, visit: &Visit, table: &Table<'_>) {
        if visit.query.text("csv") == table.key {
            self.csv = Some(table.csv());
        }
        let (markup, shown) = table.render(visit);
        self.html(markup);
        self.data(table.key, Value::list(shown.into_iter().cloned()));
        self.data(format!("{}_count", table.key), table.count.unwrap_or(table.rows.len()));
    }

    /// Adds a table with `count` rows, but builds only the rows that are shown. `row(index)` builds a whole row. `field(index, name)`
    /// returns a single field, so that the table can be sorted without building its rows.
    pub(crate) fn long_table(
        &mut self,
        visit: &Visit,
        table: Table<'_>,
        count: usize,
        row: &dyn Fn(usize) -> Value,
        field: &dyn Fn(usize, &str) -> Option<Value>,
    ) {
        let (shown, count) = match visit.query.text("csv") == table.key {
            true => ((0..count).collect(), None),
            false => (table.shown(visit, count, field), Some(count)),
        };
        let rows: Vec<_> = shown.into_iter().map(row).collect();
        self.table(visit, &Table { rows: &rows, count, ..table });
    }

    /// Adds a command's report, in the layout that the command has chosen, and also the command's failure, if any. `table` supplies the
    /// options for the report's tables, such as the row actions.
    pub(crate) fn result(&mut self, visit: &Visit, result: &CommandResult, table: Table<'_>) {
        self.result_with_headings(visit, result, table, &[]);
    }

    /// Like [`Self::result`]. `headings` are for the tables below an item's facts, by their keys. An empty table gets none.
    pub(crate) fn result_with_headings(
        &mut self,
        visit: &Visit,
        result: &CommandResult,
        table: Table<'_>,
        headings: &[(&str, &str)],
    ) {
        let Table { key, .. } = table;
        match result.report.as_ref().map(|report| report.view()) {
            Some(_) if result.failure.is_some() && result.items().is_empty() => {}
            Some(View::Table(columns)) => {
                self.table(visit, &Table { columns, rows: result.items(), ..table })
            }
            Some(View::Pages { facts, tables }) => {
                for item in result.items() {
                    self.facts(visit, key, facts, item);
                    for (key, columns) in *tables {
                        let rows = item.at(key).map_or(&[][..], Value::items);
                        if let Some((_, text)) = headings.iter().find(|it| it.0 == *key && !rows.is_empty()) {
                            self.heading(text);
                        }
                        self.table(visit, &Table { key, columns, rows, named: Named::Nothing, ..table });
                    }
                }
            }
            Some(View::Sentences(_) | View::Texts(_)) => {
                self.html(parts::sentences(result));
                self.data(key, Value::List(result.items().to_vec()));
            }
            None => {}
        }
        self.failure_of(result);
    }

    /// Adds the answer of `milena why`.
    pub(crate) fn why(&mut self, result: &CommandResult) {
        match (result.items(), &result.failure) {
            ([answer], _) => {
                self.html(parts::why(answer));
                self.data("why", answer.clone());
            }
            (_, Some(failure)) if failure.is_unsupported() => {
                self.html(html! { p.quiet { "Only Milena brokers can report what something waits for." } });
            }
            (_, failure) => failure.iter().for_each(|failure| self.failure(failure)),
        }
    }

    /// Adds only the reasons for waiting in an answer of `milena why`, and of very many the first.
    pub(crate) fn waits(&mut self, result: &CommandResult) {
        const WAITS_MAX: usize = 20;
        self.failure_of(result);
        for answer in result.items() {
            let waits = answer.at("waits").map_or(&[][..], Value::items);
            let (first, rest) = waits.split_at(waits.len().min(WAITS_MAX));
            self.html(html! {
                @if !first.is_empty() { (parts::why(&Value::object([("waits", Value::List(first.to_vec()))]))) }
                @if !rest.is_empty() { p.finding { code { "milena why" } " shows " (rest.len()) " more." } }
            });
            self.data("why", answer.clone());
        }
    }

    /// The content of the page without the frame.
    pub(crate) fn markup(&self) -> Html {
        html! { @for part in &self.body { (part) } }
    }
}
