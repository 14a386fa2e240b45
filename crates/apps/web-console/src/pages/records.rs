//! The records of a topic: a page of them, the progress of a long search, the live tail, and exports.

use std::collections::VecDeque;
use std::io;
use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use commands::record_json::{self, JsonRecord};
use maud::{Markup, html};
use record::RecordView;
use terminal::failure::Failure;
use terminal::output::{Value, words};
use web::site::{Response, Sink};

use super::topic;
use crate::changes::{Field, Kind};
use crate::html::parts::{self, grouped};
use crate::html::{Page, form, record as shown};
use crate::records::{Event, Found, Order, Reader, Search, Wanted};
use crate::response::{self, event};
use crate::visit::{Visit, topic_path};

/// How long a page searches before it is sent. Its script goes on from there.
pub(super) const PAGE_TIME: Duration = Duration::from_secs(1);

/// A search stops after this time, or after this many bytes, and offers to go on.
pub(super) const BOUND: (Duration, u64) = (Duration::from_secs(300), 10_000_000_000);

/// The bytes of an export that are sent at once.
const CHUNK_BYTES: usize = 64 * 1024;

const FILTERS: &[Field] = &[
    Field::new("key", "Key is", Kind::Text),
    Field::new("header", "Header", Kind::Text).hint("NAME, or NAME=VALUE"),
    Field::new("partition", "Partitions", Kind::Text).hint("Such as 0,2"),
    Field::new("offset", "From offset", Kind::Number),
    Field::new("from", "From", Kind::Time),
    Field::new("until", "Until", Kind::Time),
    Field::new("order", "Order", Kind::Choice(&[("", "automatic"), ("newest", "newest first"), ("oldest", "oldest first")])),
    Field::new("limit", "Records on a page", Kind::Number).hint("50 if empty, at most 200"),
    Field::new("expression", "Expression (CEL)", Kind::Lines)
        .hint("Such as record.value.amount > 100. Also record.key, .keyAsText, .valueAsText, .headers, .partition, .offset, .timestampMs."),
    Field::new("committed", "Only committed transactions", Kind::Flag),
];

pub(crate) fn show(visit: &Visit) -> Result<Page, Failure> {
    let mut page = topic::page(visit)?;
    page.html(search_form(visit)?);
    if let Err(failure) = first_results(visit, &mut page) {
        page.status = response::status_of(&failure);
        page.failure(&failure);
    }
    Ok(page)
}

fn first_results(visit: &Visit, page: &mut Page) -> Result<(), Failure> {
    let (mut wanted, is_live) = (Wanted::of(&visit.query)?, visit.query.has("live"));
    if is_live {
        (wanted.order, wanted.next) = (Order::Newest, None);
    }
    let mut reader = Reader::of_log(visit, wanted.isolation_level)?;
    let ranges = wanted.ranges(&mut reader)?;
    let ends = Wanted::next_of(ranges.iter().map(|(partition, range)| (*partition, range.end)));
    let (mut search, begun_at) = (Search::new(ranges, wanted.order, wanted.limit), Instant::now());
    wanted.run(&mut reader, &mut search, &mut |_| begun_at.elapsed() < PAGE_TIME)?;
    let events =
        |name, query| visit.href(format!("{}/events/{name}{query}", topic_path(visit.parts.text("topic"))));
    let tail = is_live.then(|| events("tail", visit.query.clone().with("next", ends)));
    let going_on = (!is_live && !search.is_complete()).then(|| events("search", visit.query.clone()));
    let offline: Vec<_> = reader.offline.iter().map(i32::to_string).collect();
    page.html(html! {
        @if !offline.is_empty() {
            p.finding.bad { "These partitions have no leader, so their records are missing: " (offline.join(", ")) }
        }
        div #results data-tail=[tail] data-progress=[going_on] { (results(visit, &wanted, &search)) }
    });
    page.data("records", Value::list(search.found().map(Found::item)));
    page.data("next", Some(wanted.next_after(&search)).filter(|next| !next.is_empty()));
    page.data("is_complete", search.is_complete());
    page.data("offline_partitions", Value::list(reader.offline));
    Ok(())
}

fn search_form(visit: &Visit) -> Result<Markup, Failure> {
    let (query, path) = (&visit.query, visit.href(&visit.path));
    let set = FILTERS.iter().filter(|field| query.has(field.name)).count();
    let exported = query.clone().without("next").without("live");
    Ok(html! {
        form.search role="search" action=(path) data-saved=(visit.topic()?) {
            div.bar {
                input type="search" name="text" value=(query.text("text")) aria-label="Text in key, value or headers"
                    placeholder="Text in key, value or headers" spellcheck="false" autocapitalize="off" data-find;
                button.primary { "Search" }
                button name="live" value="on" hidden data-needs-script { "Live tail" }
                details.menu {
                    summary.button { "Export" }
                    div {
                        a href={ (path) ".jsonl" (exported) } { "JSON lines" }
                        a href={ (path) ".csv" (exported) } { "CSV" }
                    }
                }
            }
            details.more open[set > 0] {
                summary { "Filters" @if set > 0 { " (" (set) ")" } }
                div.fields { @for field in FILTERS { (form::field(field, query)) } }
                div.bar #saved hidden {
                    input #saved-name aria-label="Name for this search" placeholder="Name for this search";
                    button #save type="button" { "Save in this browser" }
                }
            }
            ul.saved #saved-list aria-label="Saved searches" {}
        }
    })
}

fn results(visit: &Visit, wanted: &Wanted, search: &Search) -> Markup {
    let (next, (records, bytes), count) = (wanted.next_after(search), search.read, search.found().len());
    let is_live = visit.query.has("live");
    let order = if wanted.order == Order::Newest { ", newest first" } else { ", oldest first" };
    html! {
        div.status {
            span #status {
                (words::counted(count, "record")) @if count > 1 { (order) } ". "
                (grouped(records)) " read, " (words::bytes(bytes)) "."
                @if !search.is_complete() && !is_live {
                    " " (format!("{:.0}", (search.progress() * 100.0).floor())) " % searched. "
                    progress value=(format!("{:.3}", search.progress())) aria-label="Searched" {}
                }
            }
            @if let Some((count, reason)) = wanted.filter.failures() {
                span.quiet { "The expression failed for " (grouped(count)) " of them, at first with: " (reason) }
            }
        }
        @if count == 0 && search.is_complete() && !is_live {
            p.empty { @if records == 0 { "There are no records here." } @else { "No record matches." } }
        } @else {
            div.table.records { table {
                thead { tr {
                    th scope="col" { "Time" } th.number scope="col" { "Partition" } th.number scope="col" { "Offset" }
                    th scope="col" { "Key" } th scope="col" { "Value" }
                } }
                tbody { (shown::rows(visit, visit.parts.text("topic"), search.found())) }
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

/// A stream of events that ends with `end`, which has the failure of `work` if there is one.
pub(super) fn events(
    visit: &Visit,
    work: fn(&Visit, &Sink) -> Result<(), Failure>,
) -> Result<Response, Failure> {
    let visit = visit.clone();
    Ok(response::stream("text/event-stream", move |sink| {
        let failure = work(&visit, sink).err().map(|failure| parts::failure(&failure).into_string());
        event(sink, "end", &failure.unwrap_or_default())
    }))
}

/// Sends the results again and again, until the search ends or the browser leaves.
pub(crate) fn progress(visit: &Visit) -> Result<Response, Failure> {
    events(visit, |visit, sink| {
        let wanted = Wanted::of(&visit.query)?;
        let mut reader = Reader::of_log(visit, wanted.isolation_level)?;
        let mut search = Search::new(wanted.ranges(&mut reader)?, wanted.order, wanted.limit);
        let tell =
            |search: &Search| event(sink, "results", &results(visit, &wanted, search).into_string()).is_ok();
        let begun_at = Instant::now();
        let ended = wanted.run(&mut reader, &mut search, &mut |search| match begun_at.elapsed() {
            // The page has shown as much.
            elapsed if elapsed < PAGE_TIME => !sink.is_closed(),
            elapsed => tell(search) && elapsed < BOUND.0 && search.read.1 < BOUND.1,
        });
        tell(&search);
        ended
    })
}

/// Sends the records that come after the offsets in `next`, four times a second. If there are more than a page, the newest.
pub(crate) fn tail(visit: &Visit) -> Result<Response, Failure> {
    events(visit, |visit, sink| {
        let wanted = Wanted::of(&visit.query)?;
        let mut reader = Reader::new(visit, wanted.isolation_level, Duration::from_millis(200))?;
        let (mut new, mut count) = (VecDeque::new(), 0_u64);
        reader.follow(&wanted.next.clone().unwrap_or_default(), &mut |happened| {
            match happened {
                Event::Record(partition, record) if wanted.filter.wants(partition, record)? => {
                    new.truncate(wanted.limit - 1);
                    new.push_front(Found::of(partition, record, Found::IN_LIST));
                    count += 1;
                }
                Event::Tick => {
                    let rows = shown::rows(visit, visit.parts.text("topic"), &new).into_string();
                    new.clear();
                    if event(sink, "rows", &rows)
                        .and_then(|()| event(sink, "count", &grouped(count)))
                        .is_err()
                    {
                        return Ok(ControlFlow::Break(()));
                    }
                }
                Event::Record(..) | Event::Finished(_) => {}
            }
            Ok(ControlFlow::Continue(()))
        })
    })
}

pub(crate) fn export_lines(visit: &Visit) -> Result<Response, Failure> {
    export(visit, ("jsonl", "application/jsonl"), "", |out, topic, partition, record| {
        record_json::write(out, topic, partition, record)
    })
}

pub(crate) fn export_table(visit: &Visit) -> Result<Response, Failure> {
    // Excel needs the byte-order mark to read UTF-8.
    let head = "\u{feff}topic,partition,offset,timestamp,key,value,headers,key_base64,value_base64\n";
    export(visit, ("csv", "text/csv; charset=utf-8"), head, |out, topic, partition, record| {
        let json = serde_json::to_value(JsonRecord::of(record))?;
        let cell = |name: &str| match &json[name] {
            serde_json::Value::Null => String::new(),
            serde_json::Value::String(text) => inert(text),
            other => other.to_string(),
        };
        let place = [inert(topic), partition.to_string(), cell("offset"), words::time_ms(record.timestamp)];
        let cells =
            place.into_iter().chain(["key", "value", "headers", "key_base64", "value_base64"].map(cell));
        let mut table = csv::WriterBuilder::new().buffer_capacity(256).from_writer(out);
        table.write_record(cells)?;
        table.flush()
    })
}

/// A text that no spreadsheet takes for a formula.
fn inert(text: &str) -> String {
    let is_formula = text.starts_with(['=', '+', '-', '@', '\t', '\r']) && text.parse::<f64>().is_err();
    if is_formula { format!("'{text}") } else { text.to_owned() }
}

/// Sends all wanted records that exist now, those of each partition in their order.
fn export(
    visit: &Visit,
    (extension, content_type): (&str, &'static str),
    head: &'static str,
    write: fn(&mut Vec<u8>, &str, i32, &RecordView<'_>) -> io::Result<()>,
) -> Result<Response, Failure> {
    let wanted = Wanted::of(&visit.query)?;
    let mut reader = Reader::of_log(visit, wanted.isolation_level)?;
    let ranges = wanted.ranges(&mut reader)?;
    if let Some(partition) = reader.offline.first() {
        return Err(Failure::runtime(
            "partition",
            format!("partition {partition} has no leader, so its records would be missing"),
        ));
    }
    // A missing right shows only in a Fetch, and has to be told before the file begins.
    let _ = reader.read(&ranges, &mut |_| Ok(ControlFlow::Break(())))?;
    let (own, name) = (visit.clone(), format!("{}.{extension}", visit.topic()?));
    let send = move |sink: &Sink| {
        let mut chunk = Vec::from(head);
        let mut listen = |happened: Event<'_>| {
            let failed = |error| Failure::output(&error);
            if let Event::Record(partition, record) = happened
                && wanted.filter.wants(partition, record)?
            {
                write(&mut chunk, own.parts.text("topic"), partition, record).map_err(failed)?;
            }
            if chunk.len() >= CHUNK_BYTES || matches!(happened, Event::Tick) && sink.is_closed() {
                sink.send(std::mem::take(&mut chunk)).map_err(failed)?;
            }
            Ok(ControlFlow::Continue(()))
        };
        let read =
            Reader::of_log(&own, wanted.isolation_level).and_then(|mut it| it.read(&ranges, &mut listen));
        read.map(drop).map_err(|failure| io::Error::other(failure.to_string()))?;
        sink.send(chunk)
    };
    Ok(response::download(response::stream(content_type, send), &name))
}
