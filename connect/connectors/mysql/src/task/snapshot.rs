//! Reads the tables as a view shows them, row by row.

use bytes::Bytes;
use change_events::{Event, TableName, now_us, progress};
use connector::{Commit, Fault};

use super::reading::{Layout, Order, present_table};
use super::unread::Unread;
use super::view::View;
use super::{Capture, Site, stream};
use crate::position::Progress;
use crate::server::Session;

struct Snapshot<'a, 'b> {
    capture: &'a mut Capture<'b>,
    session: Session,
    progress: Progress,
    /// Whether no row of any table is read yet.
    is_first: bool,
}

/// Without a view, the snapshot continues in a new one.
pub(super) async fn run(capture: &mut Capture<'_>, view: Option<View>) -> Result<(), Fault> {
    let (Site { options, notices, .. }, is_new) = (capture.site, view.is_some());
    let View { session, place } = match view {
        Some(view) => view,
        None => View::take(capture.site, &mut capture.side).await?,
    };
    let tables = remaining(capture).await?;
    if !is_new && !capture.position.place.has_reached(&place) {
        // A query of the user can leave rows out, and then only the stream reports them.
        let whole = tables
            .iter()
            .map(TableName::to_string)
            .filter(|table| !options.snapshot_queries.contains_key(table));
        Box::pin(stream::run(capture, Some(Unread { view: place.clone(), tables: whole.collect() }))).await?;
    }
    if capture.position.prepared.has_rows() {
        // The stream has left some of these rows to the snapshot, whose view lacks them.
        return Err(Fault::temporary("the snapshot continues when the prepared XA transactions have ended"));
    }
    tracing::info!(tables = tables.len(), %place, "reading a snapshot");
    let position = &mut capture.position;
    (position.place, position.partial, position.time_s) = (place, None, now_us() / 1_000_000);
    (position.server, position.file_time_s) = (Some(capture.site.facts.identity.clone()), None);
    let progress = position.snapshot.clone().unwrap_or_default();
    capture.name_position();
    let mut snapshot = Snapshot { is_first: progress == Progress::default(), capture, session, progress };
    for (at, name) in tables.iter().enumerate() {
        let read = snapshot.read(name, tables.len() - at).await;
        // The table was dropped or renamed since the view; the next attempt lists the tables again.
        let read = read.map_err(|fault| {
            if fault.has_code("1146") && !options.snapshot_queries.contains_key(&name.to_string()) {
                Fault::temporary(fault.cause)
            } else {
                fault
            }
        });
        read.map_err(|fault| fault.about(format!("the snapshot of {name}")))?;
    }
    // After a savepoint, MariaDB takes `COMMIT` for a write: it gets a GTID, which stops a replica, and `read_only` rejects it.
    snapshot.session.execute("ROLLBACK").await?;
    progress::snapshot("", 0, 0, notices);
    capture.events.relabel("last");
    capture.position.snapshot = None;
    capture.send(Commit::Now).await;
    Ok(())
}

/// The tables to read, in the order of `table.include.list`; but the partly read one comes first.
async fn remaining(capture: &mut Capture<'_>) -> Result<Vec<TableName>, Fault> {
    let (Site { options, notices, .. }, mut tables) = (capture.site, Vec::new());
    let progress = capture.position.snapshot.clone().unwrap_or_default();
    for table in capture.side.tables().await? {
        let path = table.name.to_string();
        if options.captures(&table.name)?
            && options.snapshot_tables.allows(&path)?
            && !progress.done.contains(&path)
        {
            if ["MyISAM", "Aria", "MEMORY", "CSV", "ARCHIVE"].contains(&table.engine.as_str()) {
                notices.warn(
                    &path,
                    format_args!(
                        "{} has no transactions, so the snapshot can have changes that the stream repeats",
                        table.engine
                    ),
                );
            }
            tables.push((!progress.is_within(&path), options.tables.included.position(&path)?, table.name));
        }
    }
    tables.sort_unstable();
    Ok(tables.into_iter().map(|(.., name)| name).collect())
}

impl Snapshot<'_, '_> {
    /// A batch is sent only when another row has arrived, because the last rows get other labels.
    async fn read(&mut self, name: &TableName, tables_left: usize) -> Result<(), Fault> {
        let (site @ Site { options, notices, .. }, path) = (self.capture.site, name.to_string());
        self.session.execute("SAVEPOINT unread").await?;
        let mut table = present_table(site, &mut self.session, name).await?;
        let (order, own_query) = (Order::of(&table), options.snapshot_queries.get(&path));
        if order.identity != self.progress.order || self.progress.row.is_empty() {
            if self.progress.is_within(&path) {
                notices.warn(
                    &format!("the snapshot of {name}"),
                    "has begun again, so its first rows are there twice; only a table with a key continues",
                );
            }
            self.progress.row.clear();
        }
        let sql = own_query.cloned().unwrap_or_else(|| order.select(&table, &self.progress.row, None));
        self.session.connection.start_described(&sql).await?;
        let (layout, mut previous, mut rows) = (Layout::of(&self.session, &table), None::<Bytes>, 0);
        while let Some(row) = self.session.connection.next_row().await? {
            if self.capture.events.is_full() || self.capture.events.count() >= options.pace.snapshot_rows {
                if let Some(previous) = &previous {
                    self.progress.order.clone_from(&order.identity);
                    self.progress.row =
                        if own_query.is_some() { Vec::new() } else { order.place(&layout.cells(previous)?) };
                }
                progress::snapshot(&path, rows, tables_left, notices);
                self.capture.position.snapshot = Some(self.progress.clone());
                self.capture.send(Commit::Boundary).await;
            }
            let label = match previous {
                None if std::mem::take(&mut self.is_first) => "first",
                None if self.progress.row.is_empty() => "first_in_data_collection",
                _ => "true",
            };
            let event = table.row(&layout.cells(&row)?, options)?;
            self.capture.events.emit(&table.shape, Event { operation: "r", snapshot: Some(label), ..event });
            (previous, rows) = (Some(row), rows + 1);
        }
        // DDL need not wait for the other tables.
        self.session.execute("ROLLBACK TO SAVEPOINT unread").await?;
        if previous.is_some() {
            self.capture.events.relabel("last_in_data_collection");
        }
        self.progress.done.insert(path);
        (self.progress.order, self.progress.row) = Default::default();
        Ok(())
    }
}
