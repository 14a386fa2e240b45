//! The rows of a query as cells of a table.

use connector::Fault;
use postgres_connection::{Connection, Reader, malformed};

use crate::events::Table;
use crate::relation::Cell;

/// For each column of the table, its place in the rows of the answer.
pub(super) async fn places(connection: &mut Connection, table: &Table) -> Result<Vec<Option<usize>>, Fault> {
    let no_query =
        || Fault::lasting("the statement is no query", "correct snapshot.select.statement.overrides");
    let description = connection.next_of(b'T').await?.ok_or_else(no_query)?;
    let names = Reader(&description).column_names().ok_or_else(malformed)?;
    Ok(table
        .relation
        .columns
        .iter()
        .map(|column| names.iter().position(|name| *name == column.name))
        .collect())
}

pub(super) fn cells<'a>(places: &[Option<usize>], texts: &[Option<&'a str>]) -> Vec<Cell<'a>> {
    places.iter().map(|at| at.and_then(|at| *texts.get(at)?).map_or(Cell::Null, Cell::Text)).collect()
}
