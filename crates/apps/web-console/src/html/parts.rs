//! Small parts of pages: values, facts, findings, failures, times.

use std::fmt::Display;

use maud::{Html, html};
use operations::checks::{Finding, State};
pub(crate) use record_formats::spreadsheet::inert;
use terminal::failure::Failure;
use terminal::output::{Column, Format, Value, words};

use super::Named;
use crate::command::CommandResult;
use crate::visit::Visit;

/// The fields whose numbers get thousands separators. Offsets and ids get no separators, because users copy these numbers.
const AMOUNTS: [&str; 14] = [
    "waiting",
    "retrying",
    "dead_letters",
    "lost",
    "topics",
    "groups",
    "nulls",
    "distinct",
    "records",
    "lag",
    "partitions",
    "behind",
    "leaders",
    "replicas",
];

/// A whole number with commas between its thousands.
pub(crate) fn grouped(number: impl Display) -> String {
    let mut text = number.to_string();
    let sign = usize::from(text.starts_with('-'));
    for at in (sign + 1..text.len().saturating_sub(2)).rev().step_by(3) {
        text.insert(at, ',');
    }
    text
}

/// Rounds a number: to one decimal below 10, and to a whole number otherwise.
pub(crate) fn rounded(number: f64) -> String {
    if number < 9.95 && number.fract() != 0.0 {
        format!("{number:.1}")
    } else {
        grouped(number.round() as i64)
    }
}

pub(crate) fn bytes_per_second(rate: f64) -> String {
    format!("{}/s", words::bytes(rate as i64))
}

pub(crate) fn milliseconds(time: f64) -> String {
    format!("{} ms", rounded(time))
}

/// A measured number as a [`Value`]. The JSON API shows the number, and the HTML shows the text that `in_words` returns.
pub(crate) fn measured(number: Option<f64>, in_words: fn(f64) -> String) -> Value {
    number.map(|number| Value::from((number * 1000.0).round() / 1000.0).in_words(in_words(number))).into()
}

/// Turns a name such as `IN-SYNC` or `in_sync` into a heading.
pub(super) fn title(text: &str) -> String {
    if text == "CPU" {
        return text.to_owned();
    }
    let lower = text.replace('_', " ").to_lowercase();
    let mut letters = lower.chars();
    letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).collect()
}

/// Renders the parts of `text` between backticks as code. Only for texts that Milena itself has written.
pub(crate) fn with_code(text: &str) -> Html {
    html! { @for (at, part) in text.split('`').enumerate() { @if at % 2 == 1 { code { (part) } } @else { (part) } } }
}

/// Renders a time in UTC. The console's JavaScript converts it to the browser's time zone.
pub(crate) fn time(ms: i64) -> Html {
    let text = words::time_ms(ms);
    html! { @if text.is_empty() { span.quiet { "–" } } @else { time datetime=(text) { (text) } } }
}

/// Renders the field `key` of an item. The field becomes a link if its value names a topic, partition, group, transaction or node.
pub(super) fn cell(visit: Option<&Visit>, named: Named, item: &Value, key: &str) -> Html {
    let value = item.at(key).unwrap_or(&Value::Null);
    let text = match value {
        Value::Integer(number) if AMOUNTS.contains(&key) => grouped(number),
        Value::Bool(flag) => if *flag { "yes" } else { "no" }.to_owned(),
        Value::List(items) => items.iter().map(Value::cell).collect::<Vec<_>>().join(", "),
        other => other.cell(),
    };
    let named = match key {
        "name" => named,
        "topic" => Named::Topic,
        "group" => Named::Group,
        "subject" => Named::Subject,
        "coordinator" => Named::Node,
        _ => Named::Nothing,
    };
    let href = visit.zip(named.path(&text, item)).map(|(visit, path)| visit.href(path));
    match (value, href) {
        _ if text.is_empty() => html! { span.quiet { "–" } },
        (_, Some(href)) => html! { a.name href=(href) { (text) } },
        _ if key == "state" => badge(&text),
        (Value::InWords(inner, _), _) => match **inner {
            Value::Integer(ms) if text == words::time_ms(ms) => time(ms),
            _ => html! { (text) },
        },
        _ => html! { (text) },
    }
}

/// Renders a state as a badge. The badge's colour shows whether the state is good, neutral, a warning or bad.
pub(crate) fn badge(state: &str) -> Html {
    let tone = match state {
        "healthy" | "in sync" | "in service" | "online" | "voting" | "Stable" | "CompleteCommit" => "good",
        "Empty" | "Dead" | "Ongoing" | "CompleteAbort" | "unchecked" | "locked" | "sent back" => "",
        "offline" | "problem" | "not reached" | "other cluster" | "partly unavailable" | "malformed" => "bad",
        "RUNNING" | "MIRRORING" | "ok" | "enabled" | "completed" | "matches" => "good",
        "PAUSED" | "STOPPED" | "UNUSED" | "disabled" | "starting" | "running" | "no match" => "",
        "FAILED" | "MISSING" | "down" | "paused" | "revoked" | "dead letter" => "bad",
        _ => "warning",
    };
    html! { span class={ "badge " (tone) } { (state) } }
}

pub(crate) fn facts(visit: Option<&Visit>, columns: &[Column], item: &Value) -> Html {
    html! {
        dl.facts {
            @for column in columns.iter().filter(|column| !column.is_wide) {
                div { dt { (title(column.title)) } dd { (cell(visit, Named::Nothing, item, column.key)) } }
            }
        }
    }
}

pub(crate) fn failure(failure: &Failure) -> Html {
    html! {
        @for (code, message) in failure.each() {
            div.finding.bad role="alert" { p.lines[code == "incompatible"] { (message) } p.quiet { code { (code) } } }
        }
    }
}

pub(crate) fn finding(finding: &Finding) -> Html {
    html! {
        div.finding.bad[finding.state == State::Problem] {
            p { (badge(finding.state.name())) " " strong { (finding.text) } }
            @if !finding.evidence.is_empty() { ul { @for seen in &finding.evidence { li { (seen) } } } }
            @if let Some(help) = &finding.help {
                p { @if help.starts_with("milena ") { code { (help) } } @else { (help) } }
            }
        }
    }
}

/// Renders a command's text output, with one paragraph for each line.
pub(super) fn sentences(result: &CommandResult) -> Html {
    let text = result.report.as_ref().and_then(|report| report.render(&Format::Table).ok());
    html! { @for line in text.unwrap_or_default().lines() { p.sentence { (line) } } }
}

/// Renders an answer of `milena why`: each reason for waiting, with its cause and evidence, and the facts that the broker reports.
pub(crate) fn why(answer: &Value) -> Html {
    let text = |item: &Value, key| item.at(key).map(Value::plain).unwrap_or_default();
    let waits = answer.at("waits").map_or(&[][..], Value::items);
    html! {
        @if waits.is_empty() { p.empty { "Nothing waits." } }
        @for wait in waits {
            div.finding {
                p { strong { (text(wait, "cause")) } " " code.quiet { (text(wait, "code")) } }
                ul {
                    @for seen in wait.at("evidence").map_or(&[][..], Value::items) { li { (seen.plain()) } }
                    li {
                        "It ends with " (text(wait, "freed_by"))
                        @if let Some(Value::Integer(ms)) = wait.at("left_ms") {
                            ", at the latest in " (words::duration_ms(*ms))
                        }
                    }
                }
            }
        }
        @if let Some(Value::Object(facts)) = answer.at("facts") {
            details.more {
                summary { "What the broker knows" }
                dl.pairs {
                    @for (name, value) in facts {
                        dt { (title(name)) }
                        dd {
                            @if let Value::List(items) = value { @for item in items { div { (item.plain()) } } }
                            @else { (value.plain()) }
                        }
                    }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thousands_are_grouped() {
        let texts = [0, 999, 1000, -100, -1000, 123_456, 1_234_567].map(grouped);
        assert_eq!(texts, ["0", "999", "1,000", "-100", "-1,000", "123,456", "1,234,567"]);
        assert_eq!([0.0, 0.04, 2.5, 9.99, 1234.6].map(rounded), ["0", "0.0", "2.5", "10", "1,235"]);
    }
}
