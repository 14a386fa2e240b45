//! Wraps the content of a page in the HTML document, with the header and the navigation, and builds the response.

use maud::{DOCTYPE, Html, html};
use terminal::failure::{Failure, FailureClass};
use terminal::output::Value;
use web_api::{Response, StatusCode};

use super::{Page, Place, assets};
use crate::Console;
use crate::access::Session;
use crate::response::{self, HTML};
use crate::visit::{Link, Visit, cluster_href};

/// The context in which a page is rendered: the console, the session, and the format (HTML or JSON).
#[derive(Clone, Copy)]
pub(crate) struct Frame<'a> {
    pub(crate) console: &'a std::sync::Arc<Console>,
    pub(crate) session: &'a Session,
    /// The request for a cluster's page; `None` on pages that belong to no cluster.
    pub(crate) visit: Option<&'a Visit>,
    pub(crate) is_json: bool,
}

impl Frame<'_> {
    pub(crate) fn page(&self, mut page: Page) -> Response {
        if let Some(visit) = self.visit.filter(|visit| visit.query.has("csv")) {
            match page.csv.take() {
                Some(table) if !page.is_partial || visit.query.has("partial") => {
                    let name = format!(
                        "{}{}.csv",
                        page.title.to_lowercase(),
                        if page.is_partial { "-incomplete" } else { "" }
                    );
                    return response::download(
                        response::whole(page.status, "text/csv; charset=utf-8", table),
                        &name,
                    );
                }
                // A CSV file has no place for a warning.
                table if page.status.is_success() => {
                    let anyway = table.map(|_| visit.here(&visit.query.clone().with("partial", "on")));
                    (page.status, page.is_live) = (StatusCode::CONFLICT, false);
                    page.body.insert(0, html! {
                        p.finding.bad role="alert" {
                            @if let Some(anyway) = anyway { "The list was not saved, because it is incomplete. " a href=(anyway) { "Save it anyway" } }
                            @else { "The list was not saved, because the page does not have it." }
                        }
                    });
                }
                _ => {}
            }
        }
        if !self.is_json {
            return response::whole(page.status, HTML, self.document(&page).into_string());
        }
        page.data("is_partial", page.is_partial || !page.errors.is_empty());
        page.data.push(("errors".to_owned(), Value::List(page.errors)));
        response::json(page.status, Value::Object(page.data))
    }

    pub(crate) fn failure(&self, failure: &Failure) -> Response {
        let mut page = Page::titled(match failure.class() {
            FailureClass::NotFound => "Not found",
            FailureClass::Denied => "Not allowed",
            FailureClass::Unreachable | FailureClass::Unanswered => match failure.code() {
                "connect" => "The Connect worker is down or unreachable",
                "schema-registry" => "The schema registry is down or unreachable",
                "jms" => "The JMS server is down or unreachable",
                _ => "No response from the cluster",
            },
            _ => "This did not work",
        });
        page.failure(failure);
        page.status = response::status_of(failure);
        self.page(page)
    }

    fn document(&self, page: &Page) -> Html {
        let base = self.console.address.base();
        let here = self.visit.map(|visit| visit.href(&visit.path));
        let is_here = |tab: &Link| tab.href.split('?').next() == here.as_deref();
        let tab = page.tabs.iter().find(|tab| is_here(tab));
        html! {
            (DOCTYPE)
            html lang="en" {
                head {
                    meta charset="utf-8";
                    meta name="viewport" content="width=device-width, initial-scale=1";
                    title { @if let Some(tab) = tab { (tab.text) " · " } (page.title) " · Milena" }
                    link rel="stylesheet" href=(assets::href(base, "console.css"));
                    link rel="icon" href=(assets::href(base, "icon.svg"));
                    script src=(assets::href(base, "console.js")) {}
                }
                body {
                    (self.header(page.place))
                    main #main tabindex="-1" {
                        (self.title(page))
                        @if let Some(notice) = self.session.notice.lock().take() {
                            section.notice role="status" { (notice) }
                        }
                        @if !page.tabs.is_empty() {
                            nav.tabs aria-label="Parts" {
                                @for tab in &page.tabs {
                                    a href=(tab.href) aria-current=[is_here(tab).then_some("page")] {
                                        (tab.text)
                                    }
                                }
                            }
                        }
                        div #content data-live[page.is_live] { (page.markup()) }
                    }
                }
            }
        }
    }

    fn header(&self, place: Option<Place>) -> Html {
        let console = self.console;
        let base = self.console.address.base();
        html! {
            header.site {
                a.skip href="#main" { "Skip to the content" }
                a.brand href={ (base) "/" } { img src=(assets::href(base, "icon.svg")) alt="" width="24" height="24"; "Milena" }
                @if let Some(visit) = self.visit {
                    @if console.clusters.len() == 1 {
                        span.cluster { (visit.cluster.name()) }
                    } @else {
                        details.menu.cluster {
                            summary { (visit.cluster.name()) }
                            div {
                                @for cluster in &console.clusters {
                                    a href=(cluster_href(console, cluster)) { (cluster.name()) }
                                }
                            }
                        }
                    }
                    nav aria-label="Cluster" {
                        @for entry in Place::ALL.into_iter().filter(|place| place.exists(visit)) {
                            @let link = entry.link(visit);
                            a href=(link.href) aria-current=[(place == Some(entry)).then_some("true")] { (link.text) }
                        }
                    }
                }
                div.own {
                    @if console.is_read_only { span.badge { "read-only" } }
                    @if let Some(user) = self.visit.and_then(|visit| visit.login.user.as_ref()) { span.user { (user) } }
                    button.plain #theme type="button" hidden { "Theme" }
                    @if !self.session.logins.is_empty() {
                        form method="post" action={ (base) "/logout" } { button.plain { "Log out" } }
                    }
                }
            }
        }
    }

    fn title(&self, page: &Page) -> Html {
        let place = self.visit.zip(page.place).map(|(visit, place)| place.link(visit));
        let trail: Vec<_> =
            place.iter().filter(|place| place.text != page.title).chain(&page.trail).collect();
        html! {
            div.title {
                div {
                    @if !trail.is_empty() {
                        nav.trail aria-label="Above this page" {
                            @for link in trail { a href=(link.href) { (link.text) } }
                        }
                    }
                    h1 { (page.title) }
                }
                div.actions {
                    @if page.is_live { button.plain #pause type="button" hidden { "Pause updates" } }
                    @for action in &page.actions { a.button href=(action.href) { (action.text) } }
                    @if !page.more_actions.is_empty() {
                        details.menu {
                            summary.button { "Change" }
                            div { @for action in &page.more_actions { a href=(action.href) { (action.text) } } }
                        }
                    }
                }
            }
        }
    }
}
