//! `kafka-groups` (KIP-1043).

use client::admin::GroupListing;

use crate::connect::{self, COMMAND_CONFIG, SERVER};
use crate::exception::{Outcome, illegal};
use crate::print::Column::Fixed;
use crate::print::{aligned, capitalized, length, row};
use crate::say;
use crate::syntax::plain::Syntax;
use crate::syntax::{switch, value};

const SYNTAX: Syntax = Syntax {
    name: "kafka-groups",
    about: "Lists groups of all types.",
    flags: &[
        SERVER.required(),
        COMMAND_CONFIG,
        switch("list", "Print the groups with their types and protocols."),
        value("group-type", "TYPE", "Only groups of this type: classic, consumer, share or streams."),
        value("protocol", "PROTOCOL", "Only groups with this protocol type, such as consumer or connect."),
        switch("consumer", "Only consumer groups, of both types."),
        switch("share", "Only share groups."),
        switch("streams", "Only streams groups."),
    ],
};

pub(crate) fn run(words: &[String]) -> Outcome {
    let options = SYNTAX.parse(words)?;
    options.action(&["list"], "--list.")?;
    let group_type = options.one("group-type")?.map(str::to_lowercase);
    if group_type.as_deref().is_some_and(|name| !["classic", "consumer", "share", "streams"].contains(&name))
    {
        return Err(illegal("--group-type must be a valid group type."));
    }
    for kind in ["consumer", "share", "streams"] {
        options.exclude(kind, &["group-type", "protocol", "share", "streams"])?;
    }
    let group_type =
        group_type.as_deref().or(["share", "streams"].into_iter().find(|kind| options.has(kind)));
    let protocol = options.one("protocol")?;
    let is_shown = |it: &&GroupListing| {
        group_type.is_none_or(|wanted| it.group_type.eq_ignore_ascii_case(wanted))
            && protocol.is_none_or(|wanted| it.protocol_type == wanted)
            && (!options.has("consumer") || ["", "consumer"].contains(&it.protocol_type.as_str()))
    };
    let done = connect::run(async {
        let admin = connect::admin(&options)?;
        connect::reach(&admin, connect::LIST_GROUPS).await?;
        let groups = admin.list_groups().await?;
        let rows: Vec<_> = groups
            .iter()
            .filter(is_shown)
            .map(|it| row![it.group, capitalized(&it.group_type), it.protocol_type])
            .collect();
        let width = rows.iter().flatten().map(|cell| length(cell)).fold(20, usize::max);
        let lines = aligned(&["GROUP", "TYPE", "PROTOCOL"].map(|title| Fixed(title, width)), &rows, " ");
        lines.iter().enumerate().for_each(|(at, line)| say!("{line}{}", if at == 0 { "" } else { " " }));
        Ok(())
    });
    done.map_err(|stop| stop.while_executing("groups"))
}
