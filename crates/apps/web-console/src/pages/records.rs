//! The page that lists and searches a topic's records, and the event stream that reports the progress of a long search.

use std::time::Duration;

use maud::{Html, html};
use tokio::time::Instant;

use terminal::failure::Failure;
use terminal::output::{Value, words};
use web_api::{Response, Sink};

use super::{search_form, topic};
use crate::html::parts::{self, grouped};
use crate::html::{Page, record as shown};
use crate::records::{Found, Order, Outcomes, Reader, Search, SearchRequest};
use crate::response::{self, event};
use crate::visit::{Visit, topic_path};

/// How long a search runs before the console sends the page. The page's script then continues the search through an event stream.
pub(super) const PAGE_TIME: Duration = Duration::from_secs(1);

/// Once a search has read its first record, the search may run past [`PAGE_TIME`] until it has read this many records. Otherwise one large
/// record could use up all the time.
const PAGE_READ_MIN: u64 = 16;

/// The limits of one search: its duration, and the bytes read. At either limit, the search stops and offers a link to continue.
pub(super) const BOUND: (Duration, u64) = (Duration::from_secs(300), 10_000_000_000);

pub(crate) fn show(visit: &Visit) -> Result<Page, Failure> {
    let mut page = topic::page(visit)?;
    page.html(search_form::of(visit));
    if let Err(failure) = first_results(visit, &mut page) {
        page.status = response::status_of(&failure);
        page.failure(&failure);
    }
    Ok(page)
}

fn first_results(visit: &Visit, page: &mut Page) -> Result<(), Failure> {
    let mut request = SearchRequest::of(&visit.query, visit.parts.text("topic"))?;
    let is_live = visit.query.has("live");
    if is_live {
        request = request.before_tail();
    }
    let mut reader = Reader::of_log(visit)?;
    let ranges = request.ranges(&mut reader)?;
    let ends = SearchRequest::next_of(ranges.iter().map(|(partition, range)| (*partition, range.end)));
    let mut search = Search::new(ranges, request.order, request.limit);
    let begun_at = Instant::now();
    let mut goes_on = |search: &Search| {
        let is_at_start = (1..PAGE_READ_MIN).contains(&search.read.0);
        // A client of the API continues with `next`, and each of its pages would lose the largest windows that it has begun.
        let would_lose_work = visit.is_json && search.is_within_window();
        begun_at.elapsed()
            < if is_at_start || would_lose_work { visit.cluster.settings.timeout } else { PAGE_TIME }
    };
    while !search.is_complete() && goes_on(&search) && request.step(&mut reader, &mut search, &mut goes_on)? {
    }
    let events =
        |name, query| visit.href(format!("{}/events/{name}{query}", topic_path(visit.parts.text("topic"))));
    let tail = is_live.then(|| events("tail", visit.query.clone().with("next", ends)));
    let going_on = (!is_live && !search.is_complete()).then(|| events("search", visit.query.clone()));
    let outcomes = Outcomes::of(visit, search.found())?;
    page.html(html! {
        div #results data-tail=[tail] data-progress=[going_on] { (results(visit, &request, &search, &outcomes, &reader.offline, &reader.open_transactions)) }
    });
    let item = |found: &Found| match outcomes.of_record(found) {
        Some(outcome) => super::with(&found.item(), [("transaction", outcome.into())]),
        None => found.item(),
    };
    page.data("records", Value::list(search.found().map(item)));
    page.data("next", Some(request.next_after(&search, &reader.offline)).filter(|next| !next.is_empty()));
    page.is_partial = !is_complete(&request, &search, &reader.offline);
    page.data("is_complete", !page.is_partial);
    let undecoded = visit.services.registry.as_ref().map(|_| ("undecoded", request.matcher.undecoded.get()));
    for (key, tally) in
        [("failed", request.matcher.filter.failures()), ("skipped", request.matcher.filter.skipped())]
            .into_iter()
            .chain(undecoded)
    {
        let (count, reason) = tally.unzip();
        page.data(
            key,
            Value::object([("count", count.unwrap_or(0).cast_signed().into()), ("reason", reason.into())]),
        );
    }
    page.data("offline_partitions", Value::list(reader.offline.clone()));
    page.data("open_transactions", Value::list(reader.open_transactions.clone()));
    Ok(())
}

/// Whether no record is missing from this page of a search.
fn is_complete(request: &SearchRequest, search: &Search, offline: &[i32]) -> bool {
    search.is_complete()
        && offline.is_empty()
        && request.matcher.filter.skipped().is_none()
        && !(request.reads_content && request.matcher.undecoded.get().is_some())
}

/// Names the records that were not decoded, and those for which the expression of a search had no result.
pub(super) fn unjudged(request: &SearchRequest) -> Html {
    html! {
        @if let Some((count, reason)) = request.matcher.undecoded.get() {
            p.finding {
                (words::counted(grouped(count), "record")) " with a schema id could not be decoded, so only bytes are searched and shown. "
                @if request.reads_content { "Matches may be missing, and an export would fail. " }
                "The first is at " (reason) "."
            }
        }
        @if let Some((count, reason)) = request.matcher.filter.failures() {
            p.quiet { "The expression failed for " (words::counted(grouped(count), "record")) ", at first with: " (reason) }
        }
        @if let Some((count, reason)) = request.matcher.filter.skipped() {
            p.finding.bad {
                "The search has skipped " (words::counted(grouped(count), "record")) " that may match, and an export would fail. "
                "The first is at " (reason) "."
            }
        }
    }
}

fn results(
    visit: &Visit,
    request: &SearchRequest,
    search: &Search,
    outcomes: &Outcomes,
    offline: &[i32],
    open_transactions: &[i32],
) -> Html {
    let next = request.next_after(search, offline);
    let (records, bytes) = search.read;
    let count = search.found().len();
    let is_live = visit.query.has("live");
    let order = if request.order == Order::Newest { ", newest first" } else { ", oldest first" };
    html! {
        @if !offline.is_empty() {
            @let names: Vec<_> = offline.iter().map(i32::to_string).collect();
            p.finding.bad { "These partitions have no leader, so their records are missing: " (names.join(", ")) }
        }
        @if !open_transactions.is_empty() && !is_live {
            @let names: Vec<_> = open_transactions.iter().map(i32::to_string).collect();
            p.finding { "These partitions are shown only up to a transaction that is still open: " (names.join(", ")) }
        }
        div.status {
            span #status {
                (words::counted(count, "record")) @if count > 1 { (order) } ". "
                (grouped(records)) " read, " (words::bytes(bytes)) "."
                @if !search.is_complete() && !is_live {
                    " " (format!("{:.0}", (search.progress() * 100.0).floor())) " % searched. "
                    progress value=(format!("{:.3}", search.progress())) aria-label="Searched" {}
                }
            }
        }
        (unjudged(request))
        @if is_live {
            @if !search.is_complete() { p.quiet { "Not all earlier records were searched." } }
            div #unjudged {}
        }
        @if count == 0 && is_complete(request, search, offline) && !is_live {
            p.empty { @if records == 0 { "There are no records here." } @else { "No record matches." } }
        } @else {
            div.table.records { table {
                thead { tr {
                    th scope="col" { "Time" } th.number scope="col" { "Partition" } th.number scope="col" { "Offset" }
                    th scope="col" { "Key" } th scope="col" { "Value" }
                } }
                tbody { (shown::rows(visit, request, search.found(), outcomes)) }
            } }
        }
        @if !next.is_empty() && !is_live {
            nav.pages aria-label="Pages of records" {
                @let href = visit.href(format!("{}/records{}", topic_path(visit.parts.text("topic")), visit.query.clone().with("next", next)));
                a.button href=(href) rel="next" { @if search.is_complete() { "Next" } @else { "Search the rest" } }
            }
        }
    }
}

/// Runs `work` as a stream of server-sent events. The last event is named `end`. If `work` fails, that event carries the failure as HTML.
pub(super) fn events(
    visit: &Visit,
    work: fn(&Visit, &Sink) -> Result<(), Failure>,
) -> Result<Response, Failure> {
    visit.stream("text/event-stream", move |visit, sink| {
        let failure = work(visit, sink).err().map(|failure| parts::failure(&failure).into_string());
        event(sink, "end", &failure.unwrap_or_default())
    })
}

/// Sends the results of a running search repeatedly, until the search ends or the browser disconnects.
pub(crate) fn progress(visit: &Visit) -> Result<Response, Failure> {
    events(visit, |visit, sink| {
        let request = SearchRequest::of(&visit.query, visit.parts.text("topic"))?;
        let mut reader = Reader::of_log(visit)?;
        let mut search = Search::new(request.ranges(&mut reader)?, request.order, request.limit);
        let (offline, open) = (reader.offline.clone(), reader.open_transactions.clone());
        let tell = |search: &Search, outcomes: &Outcomes| {
            let results = results(visit, &request, search, outcomes, &offline, &open);
            event(sink, "results", &results.into_string()).is_ok()
        };
        let begun_at = Instant::now();
        let ended = request.run(&mut reader, &mut search, &mut |search| match begun_at.elapsed() {
            // The page already shows the results of a search that ran for `PAGE_TIME`. The search for this event stream starts over, so at
            // first it has found less than the page shows. It therefore sends nothing until it has also run for `PAGE_TIME`.
            elapsed if elapsed < PAGE_TIME => !sink.is_closed(),
            elapsed => tell(search, &Outcomes::default()) && elapsed < BOUND.0 && search.read.1 < BOUND.1,
        });
        let outcomes = Outcomes::of(visit, search.found());
        tell(&search, outcomes.as_ref().unwrap_or(&Outcomes::default()));
        ended.and(outcomes.map(drop))
    })
}
