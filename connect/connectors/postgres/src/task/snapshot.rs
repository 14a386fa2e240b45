//! Reads the tables as a view shows them, row by row.

use std::collections::BTreeSet;

use bytes::Bytes;
use change_events::{now_us, progress};
use connector::{Commit, Fault};
use postgres_connection::{Connection, Reader, literal, malformed, number};

use super::answers::{cells, places};
use super::unread::Unread;
use super::{Capture, stream};
use crate::database::catalog::{self, Listed};
use crate::database::order::Order;
use crate::database::routes::Selection;
use crate::database::slot::View;
use crate::database::{OWN_PATH, USER_PATH, partitions};
use crate::events::Table;
use crate::position::Progress;
use crate::relation::quoted;

/// The rows come from the index of the key. The planner would rather sort a large table on the server's disk.
const NO_SORT: &str = "SET enable_sort = off";

struct Snapshot<'a, 'b> {
    capture: &'a mut Capture<'b>,
    connection: Connection,
    progress: Progress,
    /// Whether no row of any table is read yet.
    is_first: bool,
}

pub(super) async fn run(capture: &mut Capture<'_>, View { connection, lsn }: View) -> Result<(), Fault> {
    let progress = capture.position.snapshot.clone().unwrap_or_default();
    let mut snapshot = Snapshot { is_first: progress == Progress::default(), capture, connection, progress };
    let (tables, partial) = snapshot.remaining().await?;
    if snapshot.capture.position.commit < lsn {
        // A query of the user can leave rows out, and then only the stream reports them.
        let queries = &snapshot.capture.options.snapshot_queries;
        let whole = tables.iter().filter(|table| !queries.contains_key(&table.name.to_string()));
        let partial = partial.map(|order| (tables[0].oid, order, snapshot.progress.row.clone()));
        let unread = Unread { view: lsn, tables: BTreeSet::from_iter(whole.map(|table| table.oid)), partial };
        Box::pin(stream::run(snapshot.capture, Some(unread))).await?;
        // The stream can demand that the partly read table begins again.
        snapshot.progress = snapshot.capture.position.snapshot.clone().unwrap_or_default();
    }
    tracing::info!(slot = snapshot.capture.options.slot, tables = tables.len(), %lsn, "reading a snapshot");
    let [xid] = snapshot.connection.row("SELECT txid_snapshot_xmax(txid_current_snapshot())").await?;
    let Capture { position, events, .. } = &mut *snapshot.capture;
    (position.commit, position.partial, position.time_us) = (lsn, None, now_us());
    (events.source.lsn, events.source.xid, events.source.time_us) =
        (lsn, Some(number(&xid)?), position.time_us);
    for (at, table) in tables.iter().enumerate() {
        snapshot
            .read(table, tables.len() - at)
            .await
            .map_err(|fault| fault.about(format!("the snapshot of {}", table.name)))?;
    }
    snapshot.connection.close().await;
    progress::snapshot("", 0, 0, capture.notices);
    capture.events.relabel("last");
    capture.position.snapshot = None;
    capture.send(Commit::Now).await
}

impl Snapshot<'_, '_> {
    /// The tables to read, and the order of the first one if it is partly read.
    async fn remaining(&mut self) -> Result<(Vec<Listed>, Option<Order>), Fault> {
        let (options, mut tables, mut partial) = (self.capture.options, Vec::new(), None);
        for table in partitions::of_snapshot(&mut self.connection, options).await? {
            if self.progress.done.contains(&table.oid) {
                continue;
            }
            if partial.is_none() && !self.progress.row.is_empty() {
                partial =
                    Some(self.order(&table).await?).filter(|order| order.identity == self.progress.order);
                if partial.is_some() {
                    tables.insert(0, table);
                    continue;
                }
            }
            tables.push(table);
        }
        if partial.is_none() {
            self.progress.row.clear();
            self.capture.position.snapshot = Some(self.progress.clone());
        }
        Ok((tables, partial))
    }

    async fn order(&mut self, table: &Listed) -> Result<Order, Fault> {
        if self.capture.options.snapshot_queries.contains_key(&table.name.to_string()) {
            return Ok(Order::default());
        }
        Order::of(&mut self.connection, table).await
    }

    /// A batch is sent only when another row has arrived, because the last rows get other labels.
    async fn read(&mut self, listed: &Listed, tables_left: usize) -> Result<(), Fault> {
        self.lock(listed).await?;
        let options = self.capture.options;
        let notices = self.capture.notices;
        let selection =
            Selection::of(&mut self.connection, options, self.capture.facts.version, listed.oid).await?;
        let relation = catalog::describe(&mut self.connection, listed, &selection).await?;
        let mut table = Table::new(relation, options, notices)?;
        let order = self.order(listed).await?;
        let sql = match options.snapshot_queries.get(&listed.name.to_string()) {
            Some(sql) => [USER_PATH, sql].join("; "),
            None => [NO_SORT, &order.select(listed, &selection, &table.used_columns(), &self.progress.row)]
                .join("; "),
        };
        self.connection.start(&sql).await?;
        let places = places(&mut self.connection, &table).await?;
        let (mut previous, mut rows) = (None::<Bytes>, 0);
        while let Some(row) = self.connection.next_of(b'D').await? {
            if self.capture.events.is_full() || self.capture.events.count() >= options.pace.snapshot_rows {
                progress::snapshot(&table.shape.path, rows, tables_left, notices);
                self.send(&order, previous.as_deref()).await?;
            }
            let texts = Reader(&row).row().ok_or_else(malformed)?;
            let cells = cells(&places, &texts);
            let label = match previous {
                None if std::mem::take(&mut self.is_first) => "first",
                None if self.progress.row.is_empty() => "first_in_data_collection",
                _ => "true",
            };
            // A required column can be null under `NOT VALID`, and in a query of the user.
            if !table.relation.admits(None, Some(&cells)) {
                table = Table::new(table.relation.admitting(None, Some(&cells)), options, notices)?;
            }
            self.capture.events.read(&mut table, &cells, label)?;
            (previous, rows) = (Some(row), rows + 1);
        }
        self.connection.execute(&format!("{OWN_PATH}; RESET enable_sort")).await?;
        self.capture.events.relabel("last_in_data_collection");
        self.progress.done.insert(listed.oid);
        self.progress.row.clear();
        Ok(())
    }

    /// A table that was rewritten after the view began looks empty in it. Such a table needs a new view.
    async fn lock(&mut self, table: &Listed) -> Result<(), Fault> {
        let (oid, name) = (table.oid, quoted(&table.name));
        // The rows of the catalog are those of the view, but its functions know the present.
        let is_same = format!(
            "SELECT to_regclass({})::oid = {oid} AND NOT EXISTS (SELECT FROM pg_class \
                WHERE oid = ANY (ARRAY(SELECT relid::oid FROM pg_partition_tree({oid})) || {oid}::oid) \
                AND relfilenode <> pg_relation_filenode(oid)) \
             AND NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = {oid} AND attnum > 0 AND NOT attisdropped \
                AND attname <> (pg_identify_object_as_address('pg_class'::regclass, {oid}, attnum)).object_names[3])",
            literal(&name)
        );
        let exists = format!("SELECT to_regclass({}) IS NOT NULL", literal(&name));
        for sql in [exists, format!("SELECT FROM {name} LIMIT 0; {is_same}")] {
            if self.connection.row(&sql).await? != ["t"] {
                return Err(Fault::temporary("the table has been altered since the snapshot began"));
            }
        }
        Ok(())
    }

    async fn send(&mut self, order: &Order, last_row: Option<&[u8]>) -> Result<(), Fault> {
        if let Some(cells) = last_row.and_then(|row| Reader(row).row()) {
            self.progress.row = cells.into_iter().take(order.width()).flatten().map(Into::into).collect();
            self.progress.order.clone_from(&order.identity);
        }
        self.capture.position.snapshot = Some(self.progress.clone());
        self.capture.send(Commit::Boundary).await
    }
}
