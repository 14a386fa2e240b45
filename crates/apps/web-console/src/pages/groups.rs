//! The pages for groups: the list of groups, and each group's lag, members and reasons for waiting.

use std::cmp::Ordering;

use maud::html;
use terminal::failure::Failure;
use terminal::output::{Column, Value, column, words};

use super::text;
use crate::command::Command;
use crate::html::parts::{grouped, measured, rounded};
use crate::html::{Named, Page, Place, Table, chart, form};
use crate::query::Query;
use crate::visit::{Visit, topic_path};
use crate::watch::{Figures, Flow, GroupFigures, Measure, Subject};

pub(super) const COLUMNS: &[Column] = &[
    column("group", "name"),
    column("state", "state"),
    column("type", "type"),
    column("members", "members"),
    column("topics", "topics"),
    column("records/s", "records_per_second"),
    column("lag", "lag"),
    column("trend", "trend"),
];

const FACTS: &[Column] = &[
    column("state", "state"),
    column("lag", "lag"),
    column("protocol", "type"),
    column("assignor", "protocol"),
    column("coordinator", "coordinator"),
];

const OFFSETS: &[Column] = &[
    column("topic", "topic"),
    column("partition", "partition"),
    column("committed", "committed"),
    column("end offset", "end"),
    column("lag", "lag"),
    column("client", "client_id"),
    column("host", "host"),
];

/// The columns for the offsets of a share group. There is no column for the member, because members of a share group share partitions.
const START_OFFSETS: &[Column] = &[
    column("topic", "topic"),
    column("partition", "partition"),
    column("start offset", "committed"),
    column("end offset", "end"),
    column("lag", "lag"),
];

const TOPICS: &[Column] =
    &[column("topic", "topic"), column("partitions", "partitions"), column("lag", "lag")];

const MEMBERS: &[Column] = &[
    column("client", "client_id"),
    column("host", "host"),
    column("partitions", "partition_count"),
    column("instance", "instance_id"),
    column("member", "member_id"),
];

/// The explanation of the group state `NotReady`. The text lists all possible causes, because the coordinator reports the actual cause only
/// to the members and to `milena why`.
pub(super) const NOT_READY: &str = "It gets no tasks: source topics are missing, topics have the wrong numbers of partitions, or internal topics are not created yet.";

pub(crate) fn list(visit: &Visit) -> Result<Page, Failure> {
    let mut page = Page::new(Place::Groups, "Groups").live();
    page.actions.extend(visit.change("Create a group", "create-group", &Query::default()));
    let figures = visit.sample()?.figures.clone()?;
    let is_found = form::finder(visit);
    let wanted = visit.query.get("state");
    let choice =
        form::choice_among(visit, "state", "State", figures.groups.values().map(|it| it.state.as_str()));
    page.html(form::find(visit, "Find groups by name", choice));
    warn_if_partial(&mut page, &figures);
    let found: Vec<_> = figures
        .groups
        .iter()
        .filter(|(name, it)| is_found(name) && wanted.is_none_or(|state| state == it.state))
        .collect();
    let empty = if figures.group_count > 0 { "No group matches." } else { "There are no groups." };
    let table = Table::new("groups", Named::Group, if page.is_partial { "" } else { empty }).of(COLUMNS, &[]);
    let row = |at: usize| item(found[at].0, found[at].1);
    page.long_table(visit, table, found.len(), &row, &|at, key| row(at).at(key).cloned());
    Ok(page)
}

pub(super) fn warn_if_partial(page: &mut Page, figures: &Figures) {
    if figures.is_partial {
        page.partial(
            "A broker or a partition does not respond: groups may be missing, and lags and sizes too small.",
        );
    }
    if figures.group_count > figures.groups.len() {
        page.partial(&format!(
            "Only {} of {} groups are included.",
            grouped(figures.groups.len()),
            grouped(figures.group_count)
        ));
    }
}

pub(super) fn item(name: &str, group: &GroupFigures) -> Value {
    let trend = group.trend.map(|trend| match trend {
        Ordering::Less => "falling",
        Ordering::Equal => "steady",
        Ordering::Greater => "rising",
    });
    Value::object([
        ("name", name.into()),
        ("state", group.state.as_str().into()),
        ("type", group.group_type.as_str().into()),
        ("members", group.members.into()),
        ("topics", group.topics.len().into()),
        ("records_per_second", measured(group.flow.records, rounded)),
        ("lag", group.flow.lag.into()),
        ("trend", trend.into()),
    ])
}

/// Returns an empty page for a group, together with the group's description. The URL parameter `name` selects the group. The page has the
/// tabs for the group's type.
fn page(visit: &Visit) -> Result<(Page, Value), Failure> {
    let name = visit.query.text("name");
    let described = visit.run(&Command::new("group describe").argument(name)).found()?;
    let group = described.items().first().cloned().unwrap_or(Value::Null);
    let tabs: &[_] = match &*text(&group, "type") {
        "share" => &[("Overview", ""), ("In flight", "/in-flight"), ("Dead letters", "/dead-letters")],
        "streams" => &[("Overview", ""), ("Tasks", "/tasks"), ("Topology", "/topology")],
        _ => &[],
    };
    let mut page = Page::new(Place::Groups, name);
    page.failure_of(&described);
    page.tabs.extend(
        tabs.iter()
            .map(|(title, part)| visit.link(*title, format!("/group{part}{}", Query::of("name", name)))),
    );
    Ok((page, group))
}

/// Like [`page`], but fails unless the group's type is `wanted`.
pub(super) fn page_of_type(visit: &Visit, wanted: &str) -> Result<(Page, Value), Failure> {
    let (page, group) = page(visit)?;
    match text(&group, "type") == wanted {
        true => Ok((page, group)),
        false => Err(Failure::not_found("usage", format!("only {wanted} groups have this page"))),
    }
}

pub(crate) fn describe(visit: &Visit) -> Result<Page, Failure> {
    let (page, group) = page(visit)?;
    let mut page = page.live();
    let group = &group;
    let name = visit.query.text("name");
    let is_share = text(group, "type") == "share";
    let offsets = super::list(group, "offsets");
    let members = super::list(group, "members");
    let own = Query::of("group", name);
    page.actions.extend(visit.change("Reset offsets", "reset-offsets", &own));
    page.more_actions.extend(visit.change("Edit the offsets", "edit-offsets", &own));
    page.more_actions.extend(visit.change("Delete the group", "delete-group", &own));
    if offsets.iter().any(|row| text(row, "end").is_empty()) {
        page.partial("The end of a partition is not known, so the lag may be too small.");
    }
    page.facts(visit, "group", FACTS, group);
    let deleted: i64 = offsets.iter().filter_map(|row| text(row, "deleted").parse::<i64>().ok()).sum();
    page.html(html! {
        @if deleted > 0 {
            p.finding { "Deleted before the group read them, and not part of its lag: " (words::counted(grouped(deleted), "record")) "." }
        }
    });
    let figures = visit.sample()?.figures.clone().unwrap_or_default();
    let flow = figures.groups.get(name).map(|group| group.flow).unwrap_or_default();
    let flow = Flow { lag: text(group, "lag").parse().ok().or(flow.lag), ..flow };
    let charts = [
        (Measure::Lag, "Lag", flow.lag.map(|lag| lag as f64)),
        (Measure::Records, if is_share { "Done per second" } else { "Committed per second" }, flow.records),
    ];
    chart::add(&mut page, visit, &Subject::Group(name.to_owned()), &charts);
    page.heading("Why it lags, and what it waits for");
    let reason = match &*text(group, "state") {
        "NotReady" => Some(NOT_READY.to_owned()),
        _ => reason(flow, written(&figures, name), members.len()),
    };
    page.html(html! { @if let Some(reason) = &reason { p.finding { (reason) } } });
    page.data("reason", reason);
    page.why(&visit.run(&Command::new("why group").argument(name)));
    let of_topic = |row: &Value| {
        let topic = text(row, "topic");
        let reset = visit.change("Reset", "reset-offsets", &own.clone().with("topics", &topic));
        reset
            .into_iter()
            .chain(visit.change("Delete the offsets", "delete-offsets", &own.clone().with("topic", topic)))
            .collect()
    };
    let actions = |row: &Value| {
        let topic = text(row, "topic");
        let partition = text(row, "partition");
        let offset = text(row, "committed");
        let next = visit.link(
            "Next records",
            format!("{}/records?partition={partition}&offset={offset}", topic_path(&topic)),
        );
        let next = text(row, "lag").parse().is_ok_and(|lag: i64| lag > 0).then_some(next);
        let given = own
            .clone()
            .with("topics", format!("{topic}:{partition}"))
            .with("to", "offset")
            .with("number", offset);
        next.into_iter().chain(visit.change("Reset", "reset-offsets", &given)).collect()
    };
    page.heading("Offsets");
    page.table(
        visit,
        &Table::new("topics", Named::Nothing, "").of(TOPICS, &by_topic(offsets)).with(&of_topic),
    );
    page.table(
        visit,
        &Table::new("offsets", Named::Nothing, "It has no offsets.")
            .of(if is_share { START_OFFSETS } else { OFFSETS }, offsets)
            .with(&actions),
    );
    page.heading("Members");
    page.table(visit, &Table::new("members", Named::Nothing, "It has no members.").of(MEMBERS, members));
    Ok(page)
}

/// The number of partitions and the lag for each topic. `offsets` are sorted by topic.
fn by_topic(offsets: &[Value]) -> Vec<Value> {
    let item = |rows: &[Value]| {
        let lag = rows.iter().filter_map(|row| text(row, "lag").parse().ok()).reduce(i64::saturating_add);
        Value::object([
            ("topic", text(&rows[0], "topic").into()),
            ("partitions", rows.len().into()),
            ("lag", lag.into()),
        ])
    };
    offsets.chunk_by(|one, next| one.at("topic") == next.at("topic")).map(item).collect()
}

/// The records per second that are written to the topics of a group.
fn written(figures: &Figures, group: &str) -> Option<f64> {
    let topics = figures.groups.get(group)?.topics.iter();
    topics.map(|(topic, _)| figures.topic(topic)?.flow.records).sum()
}

/// Explains a group's lag by comparing the group's recent commit rate with the write rate of its topics. The explanation also works with
/// brokers of Apache Kafka.
fn reason(flow: Flow, written: Option<f64>, members: usize) -> Option<String> {
    let lag = flow.lag.filter(|lag| *lag > 0)?;
    let read = flow.records.unwrap_or(0.0);
    let written = written.unwrap_or(0.0);
    let rates =
        format!("It commits {} records per second, and {} are written", rounded(read), rounded(written));
    Some(match () {
        () if read == 0.0 && members == 0 => "Nothing is consuming: the group has no members.".to_owned(),
        // A reset moves the offsets once, which is no rate.
        () if members == 0 => {
            "The group has no members. Its offsets were just reset, or a consumer commits them without joining.".to_owned()
        }
        () if read == 0.0 => "Its members have committed nothing in the last seconds.".to_owned(),
        () if read <= written => format!("{rates}: it does not catch up."),
        () => {
            let seconds = (lag as f64 / (read - written)).ceil() as i64;
            format!("{rates}: it catches up in about {}.", words::duration_ms(seconds.saturating_mul(1000)))
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rates_tell_whether_a_group_catches_up() {
        let of = |lag, read, members| {
            reason(Flow { lag: Some(lag), records: Some(read), ..Flow::default() }, Some(10.0), members)
        };
        assert_eq!(of(0, 0.0, 0), None);
        for (read, members, end) in [
            (0.0, 0, "no members."),
            (20.0, 0, "without joining."),
            (0.0, 1, "seconds."),
            (9.0, 1, "not catch up."),
            (20.0, 1, "1m 30s."),
        ] {
            assert!(of(900, read, members).is_some_and(|reason| reason.ends_with(end)), "{end}");
        }
    }
}
