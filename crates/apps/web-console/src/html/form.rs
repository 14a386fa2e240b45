//! Renders form fields with their labels.

use std::collections::BTreeMap;

use maud::{Html, html};
use regex::RegexBuilder;

use crate::changes::{Field, Kind};
use crate::query::Query;
use crate::visit::Visit;

/// The HTML of a form field, filled in from `values`.
pub(crate) fn field(field: &Field, values: &Query) -> Html {
    let Field { name, label, hint, kind, is_required } = *field;
    let value = values.text(name);
    let id = format!("field-{name}");
    let kind = if field.is_fixed(value) { Kind::Fixed } else { kind };
    let described = (!hint.is_empty()).then(|| format!("hint-{name}"));
    let input = |kind: &str, value: &str| {
        html! {
            input id=(id) name=(name) type=(kind) value=(value) required[is_required] aria-describedby=[&described]
                list=[(name == "value").then_some("choices-value")] step=[(kind == "datetime-local").then_some("any")] spellcheck="false" autocapitalize="off"
                autocomplete=(if kind == "password" { "new-password" } else { "off" });
        }
    };
    html! {
        div.field.flag[matches!(kind, Kind::Flag)].long[matches!(kind, Kind::Lines)] {
            @if let Kind::Fixed = kind {
                span.label { (label) } strong { (value) }
            } @else {
                label for=(id) { (label) @if let Kind::Time = kind { " " span.zone { "(UTC)" } } }
            }
            @match kind {
                Kind::Fixed => {}
                Kind::Text => (input("text", value)),
                Kind::Number => (input("number", value)),
                Kind::Password => (input("password", "")),
                Kind::Time => (input("datetime-local", &without_zone(value))),
                Kind::Flag => input id=(id) name=(name) type="checkbox" checked[!value.is_empty()] aria-describedby=[&described];,
                // Browsers drop a line feed at the beginning of a textarea, so an extra line feed is written before the value.
                Kind::Lines => textarea id=(id) name=(name) rows=(value.lines().count().clamp(2, 16)) required[is_required]
                    aria-describedby=[&described] spellcheck="false" { "\n" (value) },
                Kind::Choice(choices) => select id=(id) name=(name) aria-describedby=[&described] {
                    @for (choice, text) in choices {
                        option value=(choice) selected[choice.eq_ignore_ascii_case(value)] { (text) }
                    }
                },
            }
            @if let Some(described) = &described { small id=(described) { (hint) } }
        }
    }
}

/// Converts a time, in any notation that the commands accept, into the notation of an HTML `datetime-local` input.
fn without_zone(text: &str) -> String {
    let ms = record_formats::datetime::parse_ms(text).unwrap_or(-1);
    terminal::output::words::time_ms(ms).trim_end_matches('Z').to_owned()
}

/// The search field that filters a list by name. The markup `more` appears beside the field.
pub(crate) fn find(visit: &Visit, label: &str, more: Html) -> Html {
    html! {
        form.bar #find role="search" action=(visit.href(&visit.path)) {
            input type="search" name="find" value=(visit.query.text("find")) aria-label=(label) placeholder=(label)
                spellcheck="false" autocapitalize="off" autocomplete="off" data-find;
            (more)
            button { "Find" }
        }
    }
}

/// A drop-down list for the form of [`find`]. The list shows each distinct value once, with a count of the value's occurrences.
pub(crate) fn choice_among<'a>(
    visit: &Visit,
    name: &str,
    label: &str,
    values: impl Iterator<Item = &'a str>,
) -> Html {
    let wanted = visit.query.get(name);
    let mut counts = BTreeMap::new();
    values.for_each(|value| *counts.entry(value).or_insert(0) += 1);
    html! {
        select name=(name) aria-label=(label) {
            option value="" { "Every " (name) }
            @for (value, count) in counts { option value=(value) selected[wanted == Some(value)] { (value) " (" (count) ")" } }
        }
    }
}

/// Returns a filter for names, made from the text in the search field of [`find`]. A name passes if it contains that text. A text of the
/// form `/pattern/` is matched as a regular expression. Case is ignored.
pub(crate) fn finder(visit: &Visit) -> impl Fn(&str) -> bool + use<> {
    let wanted = visit.query.text("find").trim();
    let pattern = wanted.strip_prefix('/').and_then(|rest| rest.strip_suffix('/'));
    let pattern =
        pattern.and_then(|it| RegexBuilder::new(it).case_insensitive(true).size_limit(1 << 20).build().ok());
    let wanted = wanted.to_lowercase();
    move |name| match &pattern {
        Some(pattern) => pattern.is_match(name),
        None => wanted.is_empty() || name.to_lowercase().contains(&wanted),
    }
}
