//! Selects the large values that an update has not changed, and that the stream therefore lacks.

use connector::Fault;
use postgres_connection::{Connection, Reader, identifier, literal, malformed};

use crate::database::{OWN_PATH, USER_PATH};
use crate::relation::{Cell, Relation, quoted};
use crate::settings::Options;

/// The present values of the wanted columns that `row` lacks, each with its place. They can be newer than the update. There are none if the
/// row or a column is gone, or the table has no key: the record then has placeholders.
pub(super) async fn values(
    side: &mut Connection,
    options: &Options,
    relation: &Relation,
    row: &[Cell<'_>],
) -> Result<Vec<(usize, String)>, Fault> {
    let (mut places, mut names, mut conditions) = (Vec::new(), Vec::new(), Vec::new());
    for (at, (column, cell)) in relation.columns.iter().zip(row).enumerate() {
        let is_wanted = |filter: &change_events::settings::Filter| {
            filter.allows(&format!("{}:{}", relation.name, column.name))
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
                values
                    .extend(places.iter().zip(texts).filter_map(|(at, text)| Some((*at, text?.to_owned()))));
            }
            // An undefined table or column.
            Err(fault) if fault.has_code("42P01") || fault.has_code("42703") => {
                return side.next_of(b'D').await.map(|_| values);
            }
            ended => return ended.map(|_| values),
        }
    }
}
