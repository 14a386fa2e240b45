//! Draws the history of a measure as an SVG chart. The SVG stretches with the page's width, so all text is outside of the SVG.

use std::fmt::Write;

use client::Clock;
use maud::{Html, html};
use terminal::output::Value;

use super::Page;
use super::parts::{bytes_per_second, milliseconds, rounded};
use crate::visit::Visit;
use crate::watch::{MINUTE_MS, Measure, Subject};

/// The shortest time axis of a chart, in minutes. If the history is longer, the axis is as long as the history.
const MINUTES_MIN: i64 = 10;

/// Adds charts of the history of `subject` to the page. Each entry of `charts` gives a measure, its title and its current value.
pub(crate) fn add(
    page: &mut Page,
    visit: &Visit,
    subject: &Subject,
    charts: &[(Measure, &str, Option<f64>)],
) {
    let minute = Clock::System.now_ms() / MINUTE_MS;
    let mut figures = Vec::new();
    let mut data = Vec::new();
    for (measure, title, now) in charts {
        let points = visit.login.watch.history().lock().points(subject, *measure);
        let (key, in_words): (_, fn(f64) -> String) = match measure {
            Measure::Records => ("records_per_second", rounded),
            Measure::Bytes => ("bytes_per_second", bytes_per_second),
            Measure::Lag => ("lag", |lag| rounded(lag.round())),
            Measure::Latency => ("latency_ms", milliseconds),
        };
        figures.push(figure(title, now.map(in_words), &points, minute, in_words));
        let point = |(minute, mean): &(i64, f64)| {
            Value::object([("time_ms", (minute * MINUTE_MS).into()), ("value", (*mean).into())])
        };
        let minutes = Value::list(points.iter().map(point));
        data.push((key.to_owned(), Value::object([("now", (*now).into()), ("minutes", minutes)])));
    }
    page.html(html! { div.charts { @for figure in figures { (figure) } } });
    page.data("history", Value::Object(data));
}

fn figure(
    title: &str,
    now: Option<String>,
    points: &[(i64, f64)],
    minute: i64,
    in_words: fn(f64) -> String,
) -> Html {
    let minutes = points.first().map_or(0, |(first, _)| minute + 1 - first).max(MINUTES_MIN);
    let top = top(points.iter().map(|(_, mean)| *mean).fold(0.0, f64::max));
    let (line, area) = paths(points, minute + 1 - minutes, top);
    html! {
        figure.chart {
            figcaption { (title) strong { (now.as_deref().unwrap_or("–")) } }
            div.plot {
                div.scale { span { (in_words(top)) } span { (in_words(top / 2.0)) } span { "0" } }
                svg viewBox={ "0 0 " (minutes) " 100" } preserveAspectRatio="none" aria-hidden="true" {
                    path.grid d={ @for y in [0, 50, 100] { "M0 " (y) "H" (minutes) } } {}
                    path.area d=(area) {}
                    path.line d=(line) {}
                }
                p { span { (terminal::output::words::duration_ms(minutes * MINUTE_MS)) " ago" } span { "now" } }
            }
        }
    }
}

/// The top of a chart's scale: a round number that is not below `peak`, and whose half is round, too.
fn top(peak: f64) -> f64 {
    let step = 2.0 * 10_f64.powi(peak.max(1.0).log10() as i32);
    (peak / step).ceil().max(1.0) * step
}

/// The SVG paths of a chart's line and of the area below the line. The x coordinate counts minutes since the minute `first`. The y
/// coordinate is 100 for the value zero, and 0 for the value `top`. Minutes without a value are gaps.
fn paths(points: &[(i64, f64)], first: i64, top: f64) -> (String, String) {
    let y = |mean: f64| 100.0 - mean / top * 100.0;
    let mut line = String::new();
    let mut area = String::new();
    for run in points.chunk_by(|one, next| one.0 + 1 == next.0) {
        let begin = run[0].0 - first;
        let end = run[run.len() - 1].0 + 1 - first;
        let mut steps = format!("{begin} {:.0}", y(run[0].1));
        // Writing to a string cannot fail.
        for (minute, mean) in run {
            let _ = write!(steps, "L{}.5 {:.0}", minute - first, y(*mean));
        }
        let _ = write!(line, "M{steps}H{end}");
        let _ = write!(area, "M{begin} 100L{steps}H{end}V100Z");
    }
    (line, area)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_scale_ends_at_a_round_number() {
        assert_eq!([0.0, 0.3, 2.0, 9.5, 41.0, 1234.0].map(top), [2.0, 2.0, 2.0, 10.0, 60.0, 2000.0]);
    }

    #[test]
    fn a_minute_without_a_sample_is_a_gap() {
        let (line, _) = paths(&[(10, 0.0), (11, 4.0), (13, 2.0)], 10, 4.0);
        assert_eq!(line, "M0 100L0.5 100L1.5 0H2M3 50L3.5 50H4");
    }
}
