//! Queries the table for what the stream lacks: large values that an update has not changed, and whether a key is still in use.

use std::time::Duration;

use connector::Fault;
use postgres_connection::{Connection, Reader, identifier, literal, malformed, number};
use tokio::time::sleep;

use super::Capture;
use super::feed::Feed;
use super::incremental::lacks_any;
use super::lineage::{Lineage, Version};
use crate::database::{LOG_END, OWN_PATH, USER_PATH};
use crate::events::Table;
use crate::pgoutput;
use crate::relation::{Cell, Relation, quoted};
use crate::settings::{AS_IN_DEBEZIUM, Reselection};

const RETRY_TIME: Duration = Duration::from_millis(5);
const ATTEMPTS_MAX: usize = 1000;
const UNDEFINED_TABLE: &str = "42P01";
const UNDEFINED_COLUMN: &str = "42703";
const NO_PERMISSION: &str = "42501";

#[derive(Default)]
pub(super) struct Reselector {
    /// The last transaction that queries are known to see.
    visible: Option<u32>,
    /// Permissions for single columns do not include `xmin`.
    omits_xmin: bool,
}

impl Reselector {
    /// The values that `row` lacks, each with its place. There are none if a later change has replaced them, or has deleted the row.
    pub(super) async fn values(
        &mut self,
        capture: &mut Capture<'_>,
        feed: &mut Feed,
        table: &Table,
        xid: u32,
        row: &[Cell<'_>],
    ) -> Result<Vec<(usize, Option<String>)>, Fault> {
        let (relation, places, reselection) =
            (&table.relation, table.value_places(), &capture.options.reselection);
        let mut lacking = Vec::new();
        for at in places.iter().filter(|at| row[**at] == Cell::Unchanged) {
            if reselection.includes(&relation.name, &relation.columns[*at].name)? {
                lacking.push(*at);
            }
        }
        if lacking.is_empty() {
            return Ok(Vec::new());
        }
        let side = &mut capture.side;
        self.await_commit(side, xid).await?;
        let key = Vec::from_iter((0..row.len()).filter(|at| relation.columns[*at].key_rank.is_some()));
        let is_checked = matches!(reselection, Reselection::Checked);
        let mut selected = if is_checked { &places } else { &lacking };
        let found = loop {
            match self.select(side, relation, &key, row, selected).await {
                Err(fault) if fault.has_code(UNDEFINED_COLUMN) && selected != &lacking => selected = &lacking,
                Err(fault) if is_undefined(&fault) && !is_checked => break None,
                Err(fault) if is_undefined(&fault) => return Err(unselectable(relation)),
                Ok(None) if key.is_empty() && is_checked => return Err(unselectable(relation)),
                found => break found?,
            }
        };
        match found {
            Some(version)
                if !is_checked || belongs(feed, Lineage::new(relation, row, xid, &version)).await? =>
            {
                Ok(version.values.into_iter().filter(|(at, _)| lacking.contains(at)).collect())
            }
            _ => {
                let reason = "an update lacks a large value, because its row has changed again";
                capture.notices.dropped(reason, 1, &relation.name);
                Ok(Vec::new())
            }
        }
    }

    /// Whether the table has a row with the key of `row`, after the transaction `xid`.
    pub(super) async fn has_key(
        &mut self,
        side: &mut Connection,
        table: &Table,
        xid: u32,
        row: &[Cell<'_>],
    ) -> Result<bool, Fault> {
        self.await_commit(side, xid).await?;
        match self.select(side, &table.relation, &table.key_places(), row, &[]).await {
            Err(fault) if is_undefined(&fault) => Ok(true),
            found => Ok(found?.is_some()),
        }
    }

    /// Waits until queries see a transaction of the stream. The log has it earlier, above all while it waits for a synchronous standby.
    async fn await_commit(&mut self, side: &mut Connection, xid: u32) -> Result<(), Fault> {
        if self.visible == Some(xid) {
            return Ok(());
        }
        for _ in 0..ATTEMPTS_MAX {
            let [view] = side.row("SELECT txid_current_snapshot()").await?;
            if !lacks_any(&view, &[xid].into()).ok_or_else(malformed)? {
                self.visible = Some(xid);
                return Ok(());
            }
            sleep(RETRY_TIME).await;
        }
        Err(Fault::temporary(format!(
            "the transaction {xid} is not visible yet, so its rows cannot be selected"
        )))
    }

    /// The columns at `places` in the row that equals `row` at `key`. `None` if there is no such row, or no whole key.
    async fn select(
        &mut self,
        side: &mut Connection,
        relation: &Relation,
        key: &[usize],
        row: &[Cell<'_>],
        places: &[usize],
    ) -> Result<Option<Version>, Fault> {
        let name = |at: usize| identifier(&relation.columns[at].name);
        let condition = |at: &usize| match row[*at] {
            Cell::Text(text) => Some(format!("{} = {}", name(*at), literal(text))),
            Cell::Null => Some(format!("{} IS NULL", name(*at))),
            Cell::Unchanged => None,
        };
        let conditions: Option<Vec<String>> = key.iter().map(condition).collect();
        let Some(conditions) = conditions.filter(|all| !all.is_empty()) else { return Ok(None) };
        let rest = format!(
            "{LOG_END}, current_setting('max_connections'){} FROM {} WHERE {} LIMIT 1",
            String::from_iter(places.iter().map(|at| format!(", {}", name(*at)))),
            quoted(&relation.name),
            conditions.join(" AND ")
        );
        let found = loop {
            let xmin = if self.omits_xmin { "NULL" } else { "xmin" };
            side.start(&format!("{USER_PATH}; SELECT {xmin}, {rest}; {OWN_PATH}")).await?;
            let found = side.next_of(b'D').await;
            // The rest of the response also follows an error.
            if found.as_ref().map_or_else(|fault| !fault.is_temporary(), Option::is_some) {
                side.next_of(b'D').await?;
            }
            match found {
                Err(fault) if fault.has_code(NO_PERMISSION) && !self.omits_xmin => self.omits_xmin = true,
                found => break found?,
            }
        };
        let Some(found) = found else { return Ok(None) };
        let texts = Reader(&found).row().ok_or_else(malformed)?;
        let [xmin, Some(end), Some(sessions_max), values @ ..] = &texts[..] else { return Err(malformed()) };
        Ok(Some(Version {
            xmin: xmin.map(number).transpose()?,
            end: end.parse().map_err(|_| malformed())?,
            sessions_max: number(sessions_max)?,
            values: places.iter().zip(values).map(|(at, text)| (*at, text.map(str::to_owned))).collect(),
        }))
    }
}

async fn belongs(feed: &mut Feed, mut lineage: Lineage<'_>) -> Result<bool, Fault> {
    let mut skipped = 0;
    while let Some((frame, subject)) = feed.peek(skipped).await? {
        if frame.tag == b'd' && subject.is_none_or(|subject| lineage.may_concern(subject)) {
            let (lsn, message) = pgoutput::parse(&frame.body).ok_or_else(malformed)?;
            *subject = lineage.subject(&message);
            if let Some(decision) = lineage.follow(lsn, &message) {
                return Ok(decision);
            }
        }
        skipped += 1;
    }
    Ok(lineage.estimate())
}

fn is_undefined(fault: &Fault) -> bool {
    fault.has_code(UNDEFINED_TABLE) || fault.has_code(UNDEFINED_COLUMN)
}

/// No later record is certain to have the value.
fn unselectable(relation: &Relation) -> Fault {
    Fault::lasting(
        format!(
            "an update of {} lacks an unchanged large value, and the table, its key or that column has been renamed or dropped",
            relation.name
        ),
        format!("for a placeholder where a value cannot be selected, {AS_IN_DEBEZIUM}"),
    )
}
