//! Selects the large values that an update has not changed, and that the stream therefore lacks.

use std::time::Duration;

use connector::Fault;
use postgres_connection::{Connection, Reader, identifier, literal, malformed};
use tokio::time::sleep;

use super::incremental::lacks_any;
use crate::database::{OWN_PATH, USER_PATH};
use crate::relation::{Cell, Relation, quoted};
use crate::settings::Options;

const RETRY_TIME: Duration = Duration::from_millis(5);
const ATTEMPTS_MAX: usize = 1000;

/// Waits until queries see a transaction of the stream. The log has it earlier, above all while it waits for a synchronous standby.
pub(super) async fn await_commit(side: &mut Connection, xid: u32) -> Result<(), Fault> {
    for _ in 0..ATTEMPTS_MAX {
        let [view] = side.row("SELECT txid_current_snapshot()").await?;
        if !lacks_any(&view, &[xid].into()).ok_or_else(malformed)? {
            return Ok(());
        }
        sleep(RETRY_TIME).await;
    }
    Err(Fault::temporary(format!(
        "the transaction {xid} is not visible yet, so its large values cannot be selected"
    )))
}

/// The present values of the wanted columns that `row` lacks, each with its place. They can be newer than the update. There are none if the
/// row or a column is gone, or the table has no key.
pub(super) async fn values(
    side: &mut Connection,
    options: &Options,
    relation: &Relation,
    row: &[Cell<'_>],
) -> Result<Vec<(usize, Option<String>)>, Fault> {
    let (mut places, mut names, mut conditions) = (Vec::new(), Vec::new(), Vec::new());
    for (at, (column, cell)) in relation.columns.iter().zip(row).enumerate() {
        let is_wanted = |filter: &change_events::settings::Filter| {
            // The user may lack the permission to read an excluded column.
            Ok::<_, Fault>(
                filter.allows(&format!("{}:{}", relation.name, column.name))?
                    && options.columns.allows(&format!("{}.{}", relation.name, column.name))?,
            )
        };
        match (cell, column.key_rank) {
            (Cell::Text(text), Some(_)) => {
                conditions.push(format!("{} = {}", identifier(&column.name), literal(text)))
            }
            (_, Some(_)) => return Ok(Vec::new()),
            (Cell::Unchanged, None) if options.reselected.as_ref().map_or(Ok(false), is_wanted)? => {
                places.push(at);
                names.push(identifier(&column.name));
            }
            _ => {}
        }
    }
    let mut values = Vec::new();
    if places.is_empty() || conditions.is_empty() {
        return Ok(values);
    }
    let select = format!(
        "SELECT {} FROM {} WHERE {} LIMIT 1",
        names.join(", "),
        quoted(&relation.name),
        conditions.join(" AND ")
    );
    side.start(&format!("{USER_PATH}; {select}; {OWN_PATH}")).await?;
    loop {
        match side.next_of(b'D').await {
            Ok(Some(found)) => {
                let texts = Reader(&found).row().ok_or_else(malformed)?;
                values.extend(places.iter().zip(texts).map(|(at, text)| (*at, text.map(str::to_owned))));
            }
            // An undefined table or column.
            Err(fault) if fault.has_code("42P01") || fault.has_code("42703") => {
                return side.next_of(b'D').await.map(|_| values);
            }
            ended => return ended.map(|_| values),
        }
    }
}
