//! The analysis page of a topic: the sizes, null counts and distinct counts of its keys and values.

use maud::html;
use terminal::failure::Failure;
use terminal::output::{Column, column};
use tokio::time::Instant;
use web_api::Response;

use super::records::{BOUND, PAGE_TIME, events};
use super::topic;
use crate::html::{Named, Page, Table};
use crate::records::{Analysis, Event, Next, Reader, length};
use crate::response::event;
use crate::visit::{Visit, topic_path};

const TOTALS: &[Column] = &[
    column("records", "records"),
    column("keys and values", "bytes"),
    column("first timestamp", "first_ms"),
    column("last timestamp", "last_ms"),
];

const PARTS: &[Column] = &[
    column("part", "name"),
    column("null", "nulls"),
    column("distinct, about", "distinct"),
    column("total size", "bytes"),
    column("smallest", "smallest"),
    column("median", "median"),
    column("99th percentile", "p99"),
    column("largest", "largest"),
];

const PARTITIONS: &[Column] =
    &[column("partition", "partition"), column("records", "records"), column("keys and values", "bytes")];

pub(crate) fn show(visit: &Visit) -> Result<Page, Failure> {
    let mut page = topic::page(visit)?;
    let begun_at = Instant::now();
    let (analysis, progress) = run(visit, &mut |_, _| begun_at.elapsed() < PAGE_TIME)?;
    let events = visit.href(format!("{}/events/analysis{}", topic_path(visit.topic()?), visit.query));
    let results = results(visit, &analysis, progress);
    page.html(html! { div #results data-progress=[progress.map(|_| events)] { (results.markup()) } });
    page.data_of(results);
    page.data("is_complete", progress.is_none());
    Ok(page)
}

pub(crate) fn progress(visit: &Visit) -> Result<Response, Failure> {
    events(visit, |visit, sink| {
        // The links in the tables must lead to the analysis page, not to this event stream, so `visit.path` is set to that page's path.
        let visit = &Visit { path: topic_path(visit.topic()?) + "/analysis", ..visit.clone() };
        let tell = |analysis: &Analysis, progress| {
            event(sink, "results", &results(visit, analysis, progress).markup().into_string()).is_ok()
        };
        let begun_at = Instant::now();
        let (analysis, progress) = run(visit, &mut |analysis, progress| {
            tell(analysis, Some(progress))
                && begun_at.elapsed() < BOUND.0
                && analysis.bytes().unsigned_abs() < BOUND.1
        })?;
        tell(&analysis, progress);
        Ok(())
    })
}

/// Reads the topic while `goes_on` returns true. Returns the analysis, and the fraction of the topic that was read, from 0 to 1. The
/// fraction is `None` if the whole topic was read.
fn run(
    visit: &Visit,
    goes_on: &mut dyn FnMut(&Analysis, f64) -> bool,
) -> Result<(Analysis, Option<f64>), Failure> {
    let mut reader = Reader::of_log(visit)?.undecoded();
    let ranges = reader.ranges()?;
    let mut analysis = Analysis::default();
    let mut left = ranges.clone();
    let progress = |left: &_| 1.0 - length(left) as f64 / length(&ranges).max(1) as f64;
    let is_read = reader.read(&ranges, &mut |event| {
        match event {
            Event::Record(partition, record, _) => {
                analysis.add(partition, record);
                left.entry(partition).and_modify(|range| range.start = record.offset.0 + 1);
            }
            Event::Finished(partition) => drop(left.remove(&partition)),
            Event::Tick if goes_on(&analysis, progress(&left)) => {}
            Event::Tick => return Ok(Next::Stop),
        }
        Ok(Next::Read)
    })?;
    let is_whole = is_read && reader.offline.is_empty();
    let online = reader.online.len() as f64 / (reader.online.len() + reader.offline.len()).max(1) as f64;
    Ok((analysis, (!is_whole).then(|| progress(&left) * online)))
}

fn results(visit: &Visit, analysis: &Analysis, progress: Option<f64>) -> Page {
    let mut page = Page::default();
    page.is_partial = progress.is_some();
    page.html(html! {
        div.status { span #status {
            @if let Some(progress) = progress {
                (format!("{:.0}", (progress * 100.0).floor())) " % of the topic is read. "
                progress value=(format!("{progress:.3}")) aria-label="Read" {}
            } @else { "The whole topic is read." @if !visit.query.has("uncommitted") { " Aborted records, and records from an open transaction onward, are not counted." } }
        } }
    });
    page.facts(visit, "totals", TOTALS, &analysis.totals());
    page.table(visit, &Table::new("parts", Named::Nothing, "").of(PARTS, &analysis.parts()));
    page.table(visit, &Table::new("partitions", Named::Nothing, "").of(PARTITIONS, &analysis.partitions()));
    page
}
