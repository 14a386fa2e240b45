//! Repeats the checks of the start while the task runs. The stream does not tell that a table has left the publication.

use connector::{Fault, Notices};
use postgres_connection::Connection;
use tokio::time::Instant;

use super::coverage::Coverage;
use super::publication::Publication;
use super::routes::ALL_TABLES;
use super::{catalog, identities, some_of};
use crate::settings::Options;

/// The least pause after a check, in multiples of its duration, which grows with the number of tables.
const PAUSE_FACTOR: u32 = 30;

#[derive(Default)]
pub(crate) struct Watch {
    coverage: Coverage,
    paused_until: Option<Instant>,
}

impl Watch {
    /// Brings the warnings up to date, unless the last check is too recent.
    pub(crate) async fn check(
        &mut self,
        connection: &mut Connection,
        options: &Options,
        version: u32,
        notices: &Notices,
    ) -> Result<(), Fault> {
        let begun = Instant::now();
        if self.paused_until.is_some_and(|end| begun < end) {
            return Ok(());
        }
        let show = |subject: &str, names: Option<String>, remedy: &str| match names {
            Some(names) => notices.warn(subject, format!("{names}; {remedy}")),
            None => notices.clear(subject),
        };
        let tables = catalog::tables(connection, options).await?;
        show(
            "patterns that match nothing",
            some_of(unmatched(connection, options, &tables).await?),
            "a pattern must match all of schema.table or schema.table.column",
        );
        let coverage = Coverage::ask(connection, options, version, &tables).await?;
        for name in coverage.left_since(&self.coverage) {
            notices.warn(
                name,
                "changes may be missing, because the table has left the publication or the lists",
            );
        }
        show(
            "tables whose changes do not arrive",
            some_of(coverage.silent()),
            "make the publication and the lists agree",
        );
        self.coverage = coverage;

        let publication = Publication::find(connection, options).await?;
        show(
            "operations that the publication lacks",
            publication.and_then(|found| some_of(found.missing(options))),
            "add them to the publication, or to skipped.operations",
        );
        let blocked =
            identities::blocked(connection, version, ALL_TABLES, Some(&options.publication)).await?;
        show("tables whose updates and deletes the server rejects", some_of(blocked), identities::REMEDY);
        let differences = identities::differences(connection, options, &tables).await?;
        show(
            "tables that differ from replica.identity.autoset.values",
            some_of(differences.iter().map(|(table, _)| &table.name)),
            "restart the task",
        );
        self.paused_until = Some(Instant::now() + begun.elapsed() * PAUSE_FACTOR);
        Ok(())
    }
}

/// Only the checks that can fail the task.
pub(crate) async fn survey(connection: &mut Connection, options: &Options) -> Result<(), Fault> {
    let tables = catalog::tables(connection, options).await?;
    unmatched(connection, options, &tables).await.map(drop)
}

/// A mistake in a pattern, or a new name, would leave a table out or show a secret column. Returns the patterns that match nothing.
async fn unmatched<'a>(
    connection: &mut Connection,
    options: &'a Options,
    tables: &[catalog::Listed],
) -> Result<Vec<&'a str>, Fault> {
    let names = Vec::from_iter(tables.iter().map(|table| table.name.to_string()));
    let mut texts = options.tables.included.unmatched(&names).await?;
    let lists = options.column_lists();
    let paths = if lists.is_empty() { Vec::new() } else { catalog::column_paths(connection, tables).await? };
    options.survey(&Vec::from_iter(tables.iter().map(|table| table.name.clone())), &paths).await?;
    for list in lists {
        texts.extend(list.unmatched(&paths).await?);
    }
    Ok(texts)
}
