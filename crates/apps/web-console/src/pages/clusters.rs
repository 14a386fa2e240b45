//! The page that lists all clusters, with a summary of each cluster.

use maud::html;
use terminal::output::{Column, Value, column};
use web_api::Response;

use super::overview;
use crate::html::{Frame, Page, parts};
use crate::response;
use crate::visit::cluster_href;

const FACTS: &[Column] = &[
    column("state", "state"),
    column("brokers", "brokers"),
    column("topics", "topics"),
    column("groups", "groups"),
    column("records per second", "records_per_second"),
    column("lag", "lag"),
    column("size", "bytes"),
];

pub(crate) fn show(frame: &Frame<'_>) -> Response {
    let console = frame.console;
    if let ([only], false) = (&console.clusters[..], frame.is_json) {
        return response::redirect(&cluster_href(console, only));
    }
    let mut page = Page::titled("Clusters").live();
    let mut items = Vec::new();
    for cluster in &console.clusters {
        let summary = frame
            .session
            .login(cluster.name())
            .map(|login| overview::summary(&*login.watch.look()?, frame.is_json));
        page.html(html! {
            h2 { a href=(cluster_href(console, cluster)) { (cluster.name()) } }
            @match &summary {
                Some(Ok(summary)) => (parts::facts(None, FACTS, summary)),
                Some(Err(_)) => {}
                None => p.empty { "You are not logged in here." },
            }
        });
        match &summary {
            Some(Ok(summary)) if super::text(summary, "is_partial") == "true" => {
                page.partial("Some metrics of this cluster are missing.")
            }
            Some(Err(failure)) => page.failure(failure),
            _ => {}
        }
        items.push(Value::object([
            ("name", cluster.name().into()),
            ("is_logged_in", summary.is_some().into()),
            ("cluster", summary.and_then(Result::ok).into()),
        ]));
    }
    page.data("clusters", Value::List(items));
    frame.page(page)
}
