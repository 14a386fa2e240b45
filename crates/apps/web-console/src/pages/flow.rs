//! The picture of the flow: sources, topics, and the groups, sinks and rules that read them.

use commands::flow::{Stage, StageKind, stages};
use maud::html;
use terminal::failure::Failure;
use terminal::output::{Value, words};
use types::ColdSort;

use crate::html::diagram::{self, Card};
use crate::html::parts::{grouped, rounded};
use crate::html::{Page, Place, form};
use crate::query::Query;
use crate::visit::{Visit, group_path, topic_path};
use crate::watch::{Figures, Flow};

/// The limits of a picture that is still readable.
const TOPICS_MAX: usize = 30;
const CARDS_MAX: usize = 60;

pub(crate) fn show(visit: &Visit) -> Result<Page, Failure> {
    let mut page = Page::new(Place::Flow, "Flow").live();
    page.html(form::find(visit, "Find topics by name", html! {}));
    let figures = visit.sample()?.figures.clone()?;
    let (stages, failures) = visit.wait(stages(visit.admin(), &visit.login.services.for_checks()));
    failures.iter().for_each(|failure| {
        page.partial(&format!("Connectors and rules are missing: {}", failure.each()[0].1))
    });
    super::groups::warn_if_partial(&mut page, &figures);

    let is_found = form::finder(visit);
    let mut topics =
        Vec::from_iter(figures.topics.iter().filter(|it| !Figures::is_own(&it.name) && is_found(&it.name)));
    topics.cold_sort_by_key(|it| std::cmp::Reverse((it.flow.records.map(f64::to_bits), it.groups)));
    if topics.len() > TOPICS_MAX {
        page.partial(&format!(
            "These are the {TOPICS_MAX} busiest of {} topics. The search finds the others.",
            topics.len()
        ));
        topics.truncate(TOPICS_MAX);
    }
    // The order must not change with each sample.
    topics.cold_sort_by_key(|it| it.name.clone());
    let middle = topics.iter().map(|topic| Card {
        kind: "topic",
        name: topic.name.to_string(),
        href: visit.href(topic_path(&topic.name)),
        detail: words::counted(topic.partitions(), "partition"),
        rate: topic.flow.records,
        lag: None,
        is_troubled: topic.offline > 0,
        topics: Vec::new(),
    });
    let (sources, readers): (Vec<_>, Vec<_>) =
        stages.iter().partition(|stage| stage.kind == StageKind::Source);
    let mut right = Vec::from_iter(readers.iter().map(|stage| of_stage(visit, stage, &figures)));
    for (name, group) in
        figures.groups.iter().filter(|(name, _)| readers.iter().all(|it| it.group.as_ref() != Some(name)))
    {
        right.extend((!group.topics.is_empty()).then(|| {
            Card {
                kind: "group",
                name: name.clone(),
                href: visit.href(group_path(name)),
                detail: group
                    .members
                    .map_or_else(|| group.state.to_lowercase(), |count| words::counted(count, "member")),
                rate: group.flow.records,
                lag: group.flow.lag,
                is_troubled: false,
                topics: group.topics.iter().map(|(topic, _)| topic.to_string()).collect(),
            }
        }));
    }
    let mut columns =
        [sources.iter().map(|stage| of_stage(visit, stage, &figures)).collect(), middle.collect(), right];
    for side in [0, 2] {
        // A connector that has never run has no topics, and must not be missed.
        let is_lone = |card: &Card| {
            card.kind != "group"
                && !visit.query.has("find")
                && card.topics.iter().all(|it| figures.topic(it).is_none())
        };
        let place =
            |card: &Card| topics.iter().position(|topic| card.topics.iter().any(|it| *it == *topic.name));
        columns[side].retain(|card| place(card).is_some() || is_lone(card));
        columns[side].cold_sort_by_key(|card| place(card).unwrap_or(usize::MAX));
        if columns[side].len() > CARDS_MAX {
            page.partial(&format!(
                "Only {CARDS_MAX} of {} writers or readers are shown. The search narrows the picture.",
                columns[side].len()
            ));
            columns[side].truncate(CARDS_MAX);
        }
    }
    for (key, cards) in ["sources", "topics", "readers"].into_iter().zip(&columns) {
        page.data(key, Value::list(cards.iter().map(item)));
    }
    page.html(match columns.iter().all(Vec::is_empty) {
        true => html! { p.empty { "There are no such topics." } },
        false => diagram::draw(["Sources", "Topics", "Groups, sinks and rules"], &columns, figures_in_words),
    });
    Ok(page)
}

fn of_stage(visit: &Visit, stage: &Stage, figures: &Figures) -> Card {
    let group = stage.group.as_ref().and_then(|name| figures.groups.get(name));
    let Flow { records: mut rate, mut lag, .. } = group.map(|it| it.flow).unwrap_or_default();
    let (mut topics, place) = (stage.topics.clone(), Query::of("connect", &stage.connect));
    let (kind, path) = match stage.kind {
        StageKind::Source => ("source", format!("/connector{}", place.with("name", &stage.name))),
        StageKind::Sink => {
            topics.extend(
                group
                    .iter()
                    .flat_map(|it| &it.topics)
                    .map(|(topic, _)| topic.to_string())
                    .filter(|it| !stage.topics.contains(it)),
            );
            ("sink", format!("/connector{}", place.with("name", &stage.name)))
        }
        StageKind::Rule => {
            // The group of a bus also reads the queues of all its rules.
            let of_bus = group.and_then(|it| it.topics.iter().find(|(topic, _)| **topic == *topics[0])?.1);
            (rate, lag) = (None, Some(of_bus.unwrap_or(0) + stage.waiting));
            ("rule", format!("/rule{}", place.with("bus", &topics[0]).with("rule", &stage.name)))
        }
    };
    let detail = format!("{}, {}", stage.state, stage.detail);
    Card {
        kind,
        name: stage.name.clone(),
        href: visit.href(path),
        detail,
        rate,
        lag,
        is_troubled: stage.is_troubled,
        topics,
    }
}

fn figures_in_words(card: &Card) -> String {
    let words = [
        card.rate.map(|rate| format!("{}/s", rounded(rate))),
        card.lag.map(|lag| format!("lag {}", grouped(lag))),
    ];
    Vec::from_iter(words.into_iter().flatten()).join(" · ")
}

fn item(card: &Card) -> Value {
    Value::object([
        ("kind", card.kind.into()),
        ("name", card.name.as_str().into()),
        ("detail", card.detail.as_str().into()),
        ("records_per_second", crate::html::parts::measured(card.rate, rounded)),
        ("lag", card.lag.into()),
        ("is_troubled", card.is_troubled.into()),
        ("topics", Value::list(card.topics.iter().map(String::as_str))),
    ])
}
