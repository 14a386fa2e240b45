//! `kafka-consumer-groups --list`.

use client::admin::{Admin, GroupListing, GroupsFilter};

use crate::exception::{Outcome, Stop, illegal};
use crate::print::{Column, aligned, capitalized, length, only};
use crate::syntax::Options;
use crate::{connect, java, say};

const STATES: [&str; 7] =
    ["PreparingRebalance", "CompletingRebalance", "Stable", "Dead", "Empty", "Assigning", "Reconciling"];
const TYPES: [&str; 2] = ["Consumer", "Classic"];

pub(super) async fn list(admin: &Admin, options: &Options) -> Outcome {
    if options.count(&["type", "state"]) == 0 {
        names(admin).await?.iter().for_each(|name| say!("{name}"));
        return Ok(());
    }
    let types = among(options.text("type")?, &TYPES, "types", "types")?;
    let states = among(options.text("state")?, &STATES, "state", "states")?;
    let groups = listed(admin, &GroupsFilter { states, types }).await?;
    let width = groups.iter().map(|it| length(&it.group)).fold(15, usize::max) + 10;
    let shown = [true, options.has("type"), options.has("state")];
    let columns = [Column::Fixed("GROUP", width), Column::Fixed("TYPE", 20), Column::Fixed("STATE", 20)];
    let row = |it: GroupListing| only(shown, [it.group, capitalized(&it.group_type), it.state]);
    let rows: Vec<_> = groups.into_iter().map(row).collect();
    aligned(&only(shown, columns), &rows, " ").iter().for_each(|line| say!("{line}"));
    Ok(())
}

/// The names of all consumer groups.
pub(super) async fn names(admin: &Admin) -> Outcome<Vec<String>> {
    let groups = listed(admin, &GroupsFilter::default()).await.map_err(Stop::unchecked)?;
    Ok(groups.into_iter().map(|it| it.group).collect())
}

/// Groups of Connect and of other kinds are no consumer groups.
async fn listed(admin: &Admin, filter: &GroupsFilter) -> Outcome<Vec<GroupListing>> {
    connect::reach(admin, connect::LIST_GROUPS).await?;
    let mut groups = admin.list_groups_matching(filter).await?;
    groups.retain(|it| ["", "consumer"].contains(&it.protocol_type.as_str()));
    Ok(groups)
}

/// The known words that a list names, in any case.
pub(super) fn among(text: &str, known: &[&str], noun: &str, nouns: &str) -> Outcome<Vec<String>> {
    let find = |word: &str| {
        known.iter().find(|each| each.eq_ignore_ascii_case(word.trim())).map(|each| (*each).to_owned())
    };
    let words = if text.is_empty() { Vec::new() } else { java::split(text, ',') };
    let found: Option<Vec<String>> = words.into_iter().map(find).collect();
    found.ok_or_else(|| {
        illegal(format!("Invalid {noun} list '{text}'. Valid {nouns} are: {}", known.join(", ")))
    })
}
