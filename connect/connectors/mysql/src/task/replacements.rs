//! Statements after which a captured name has other rows: a truncation, or another table under that name.

use change_events::{Event as Change, TableName};
use connector::Fault;

use super::{Capture, Site};
use crate::catalog::{Arrival, Definition, Rows, Statement};
use crate::events::Table;
use crate::position::Place;

/// `place` is after the statement, which the catalog does not have yet.
pub(super) async fn follow(
    capture: &mut Capture<'_>,
    statement: &Statement,
    place: &Place,
) -> Result<(), Fault> {
    let site @ Site { options, notices, .. } = capture.site;
    let Capture { side, definitions, position, .. } = capture;
    if let Some(name) = statement.truncated().map(|name| definitions.catalog.key(name))
        && options.captures(&name)?
    {
        let known = match definitions.known(&name, &position.place) {
            None => definitions.look_up(site, side, &name, place).await?,
            known => known,
        };
        return truncate(capture, &name, known);
    }
    for Arrival { name, rows, is_replacing, definition } in
        definitions.at(&position.place).arrivals(statement)
    {
        // `RENAME TABLE` also renames views, which have no topics.
        let may_be_view = rows != Rows::None && definition.is_none();
        if !options.captures(&name)? || may_be_view && capture.side.is_view(&name).await? {
            continue;
        }
        let cause = match rows {
            Rows::None => "a table was dropped and recreated",
            Rows::Other => "a table was replaced by a rename",
            Rows::Same => {
                let text =
                    format_args!("has replaced the table at {place}, and is assumed to have kept its rows");
                notices.note(&format!("an online schema change of {name}"), text);
                continue;
            }
        };
        if is_replacing {
            truncate(capture, &name, definition).map_err(|fault| fault.about(cause))?;
        }
        if rows == Rows::Other {
            capture.unused.remove(&name);
            read_again(capture, &name)?;
        } else if statement.conditional().is_none() || capture.definitions.catalog.get(&name).is_none() {
            capture.unused.insert(name);
        }
    }
    Ok(())
}

fn truncate(capture: &mut Capture<'_>, name: &TableName, known: Option<Definition>) -> Result<(), Fault> {
    let Site { options, notices, .. } = capture.site;
    capture.events.snapshots.discard();
    match (options.reports_truncation(name, notices)?, known) {
        (true, Some(known)) => capture.events.emit(
            &Table::new(name, known, options, notices)?.shape,
            Change { operation: "t", ..Change::default() },
        ),
        (true, None) => options.gap("a table whose definition is unknown was truncated", name, notices)?,
        (false, _) => {}
    }
    Ok(())
}

/// Has a snapshot read rows for which the binlog has no events, unless the settings want no existing rows.
pub(super) fn read_again(capture: &mut Capture<'_>, name: &TableName) -> Result<(), Fault> {
    let (Site { options, notices, .. }, path) = (capture.site, name.to_string());
    if !options.wants_rows(&path)? {
        notices.dropped(
            "the rows of a renamed table are not read; milena connector snapshot reads them",
            1,
            path,
        );
    } else if let Some(progress) = &mut capture.position.snapshot {
        progress.done.remove(&path);
        if progress.is_within(&path) {
            (progress.order, progress.row) = Default::default();
        }
    } else {
        capture.events.snapshots.request(&[path]);
    }
    Ok(())
}
