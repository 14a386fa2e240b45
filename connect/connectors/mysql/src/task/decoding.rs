//! Turns the events of the stream into records, and moves the position.

use std::collections::BTreeMap;

use connect_model::Text;
use connector::Fault;
use mysql_connection::{Fields, malformed};

use super::cascades::Cascades;
use super::mapping::{Mapped, mapped};
use super::unread::Unread;
use super::{Capture, Site, statements};
use crate::binlog::{Content, Event, Query, Rows};
use crate::events;
use crate::gtids::Gtid;
use crate::position::{Partial, Position};
use crate::values::Wire;

/// The server gives a table a new id whenever it opens it again.
const TABLES_MAX: usize = 10_000;

pub(super) struct Decoder {
    /// By id, each with the event that has described it.
    tables: BTreeMap<u64, (Vec<u8>, Mapped)>,
    cascades: Cascades,
    group: Option<Group>,
    /// The part of a transaction that an earlier task has reported, until the stream is behind that transaction.
    reported: Option<Partial>,
    /// Whether `reported` is of this server.
    is_same_server: bool,
    /// Whether the file has grown beyond the positions that events can tell. The server then begins the next file.
    is_beyond_positions: bool,
    unread: Option<Unread>,
}

/// A transaction, or DDL.
#[derive(Default)]
struct Group {
    gtid: Option<Gtid>,
    /// Whether only a commit ends it.
    is_begun: bool,
    /// Whether it is the transaction of [`Decoder::reported`].
    is_resumed: bool,
    /// Whether its statement has changed nothing.
    is_void: bool,
    time_us: Option<i64>,
    /// The number of the event, in which the begin is 0; and the captured rows so far.
    event: i64,
    rows: i64,
    /// By name in lower case, the number of captured rows before each savepoint.
    savepoints: BTreeMap<Vec<u8>, i64>,
    /// The id of an XA transaction.
    xa: Option<String>,
}

impl Group {
    /// Follows a statement, and returns whether it rolls back captured rows.
    fn follow(&mut self, text: &[u8]) -> bool {
        if let Some(id) = text.strip_prefix(b"XA END ") {
            self.xa = Some(String::from_utf8_lossy(id).into());
        } else if let Some(name) = text.strip_prefix(b"SAVEPOINT ") {
            self.savepoints.insert(name.to_ascii_lowercase(), self.rows);
        } else if let Some(name) = text.strip_prefix(b"ROLLBACK TO ") {
            return self.rows > self.savepoints.get(&name.to_ascii_lowercase()).copied().unwrap_or(0);
        }
        text == b"ROLLBACK" && self.rows > 0
    }
}

impl Decoder {
    pub(super) fn new(capture: &mut Capture<'_>, unread: Option<Unread>) -> Self {
        let (position, own) = (&capture.position, &capture.site.facts.identity);
        let is_same_server = position.server.as_ref().is_none_or(|server| server == own);
        Self {
            tables: BTreeMap::new(),
            cascades: Cascades::default(),
            group: None,
            reported: position.partial.clone(),
            is_same_server,
            is_beyond_positions: false,
            unread,
        }
    }

    pub(super) fn is_in_transaction(&self) -> bool {
        self.group.is_some()
    }

    pub(super) fn has_reached_view(&self, position: &Position) -> bool {
        self.unread
            .as_ref()
            .is_some_and(|unread| self.group.is_none() && position.place.has_reached(&unread.view))
    }

    pub(super) async fn apply(
        &mut self,
        capture: &mut Capture<'_>,
        file: &Text,
        event: &Event,
        content: Content<'_>,
    ) -> Result<(), Fault> {
        if let Some((file, pos)) = event.rotation() {
            // The server writes no part of a transaction into another file, but it can have crashed within one.
            (self.group, capture.position.place.file, capture.position.place.pos) = (None, file, pos);
            capture.position.partial.take_if(|_| std::mem::take(&mut self.is_beyond_positions));
            capture.position.file_time_s = None;
            return Ok(());
        }
        if event.is_format() && capture.position.server.as_ref() == Some(&capture.site.facts.identity) {
            capture.position.file_time_s = Some(event.time_s);
        }
        let source = &mut capture.events.source;
        (source.server_id, source.pos, source.row) =
            (event.server_id, event.end.saturating_sub(event.size), 0);
        source.time_us =
            self.group.as_ref().and_then(|group| group.time_us).unwrap_or(event.time_s * 1_000_000);
        source.file.clone_from(file);
        match content {
            Content::Heartbeat => return Ok(()),
            Content::Group { gtid, is_begin, is_void, time_us } => {
                (source.gtid, source.thread, source.query) =
                    (gtid.as_ref().map(|gtid| gtid.to_string().into()), None, None);
                self.group = Some(Group { gtid, is_void, time_us, ..Group::default() });
                if is_begin {
                    self.begin(capture);
                }
            }
            Content::Query(query) => self.query(capture, event, query).await?,
            Content::Cause(text) => source.query = capture.site.options.has_queries.then(|| text.into()),
            Content::TableMap(id) if self.tables.get(&id).is_some_and(|(known, _)| *known == event.body) => {}
            Content::TableMap(id) => {
                let mapped = Box::pin(mapped(capture, file, event)).await?;
                if self.tables.len() > TABLES_MAX && self.group.as_ref().is_none_or(|group| group.event <= 2)
                {
                    self.tables.clear();
                    self.cascades.forget_tables();
                }
                Box::pin(self.cascades.map(capture, id, event)).await?;
                self.tables.insert(id, (event.body.to_vec(), mapped));
            }
            Content::Rows(rows) => {
                self.cascades.check(capture, &rows)?;
                self.rows(capture, &rows).await?;
            }
            Content::End { is_prepared } => {
                if let Some(Group { xa: Some(id), rows, .. }) = self.group.as_ref().filter(|_| is_prepared) {
                    capture.position.prepared.add(id.clone(), *rows > 0);
                }
                self.end(capture, event);
            }
            Content::Incident => {
                return Err(crate::binlog::lost(format!(
                    "the server could not log some changes before {file}:{}",
                    event.end
                )));
            }
            Content::Compressed(_) => return Err(malformed().into()),
            Content::Other if self.group.is_none() => {
                capture.position.place.pos = capture.position.place.pos.max(event.end)
            }
            Content::Other => {}
        }
        self.group.iter_mut().filter(|group| group.is_begun).for_each(|group| group.event += 1);
        Ok(())
    }

    fn begin(&mut self, Capture { events, .. }: &mut Capture<'_>) {
        let (group, count) = (self.group.get_or_insert_default(), events.count());
        group.is_begun = true;
        group.is_resumed =
            self.reported.as_ref().is_some_and(|it| it.gtid.is_none() || it.gtid == events.source.gtid);
        events.source.begin = (events.source.file.clone(), events.source.pos);
        events.begin();
        if group.is_resumed {
            events.keep_first(count);
        }
    }

    fn end(&mut self, Capture { events, position, site, .. }: &mut Capture<'_>, event: &Event) {
        let group = self.group.take().unwrap_or_default();
        events.commit();
        self.reported.take_if(|_| group.is_resumed);
        position.place.gtids.iter_mut().zip(&group.gtid).for_each(|(gtids, gtid)| gtids.add(gtid));
        self.is_beyond_positions = position.place.gtids.is_none() && event.end < position.place.pos;
        if !self.is_beyond_positions {
            (position.place.pos, position.partial) = (event.end, self.reported.clone());
        }
        position.time_s = event.time_s;
        if self.reported.is_none() {
            position.server = Some(site.facts.identity.clone());
        }
    }

    async fn query(&mut self, capture: &mut Capture<'_>, event: &Event, query: Query) -> Result<(), Fault> {
        let starts = |word: &str| {
            query.text.get(..word.len()).is_some_and(|start| start.eq_ignore_ascii_case(word.as_bytes()))
        };
        capture.events.source.thread = Some(query.thread.into());
        if query.text == b"BEGIN" || starts("XA START") {
            self.begin(capture);
            return Ok(());
        }
        let is_undone = self.group.as_mut().is_some_and(|group| group.follow(&query.text));
        let undone = is_undone.then_some("the binlog has rows that were then rolled back");
        if let Some(reason) = undone.or_else(|| capture.position.prepared.end(&query.text)) {
            let place = format_args!("at {}:{}", capture.events.source.file, event.end);
            capture.site.options.gap(reason, place, capture.site.notices)?;
        }
        let is_end = query.text == b"COMMIT" || query.text == b"ROLLBACK";
        if !is_end && !self.group.as_ref().is_some_and(|group| group.is_void) {
            let count = capture.events.count();
            if Box::pin(statements::follow(capture, query, event.end)).await? {
                self.tables.clear();
                self.cascades = Cascades::default();
                // An earlier task has reported the DDL at the start of this transaction.
                if self.group.as_ref().is_some_and(|group| group.is_resumed) {
                    capture.events.keep_first(count);
                }
            }
        }
        if is_end || !self.group.as_ref().is_some_and(|group| group.is_begun) {
            self.end(capture, event);
        }
        Ok(())
    }

    async fn rows(&mut self, capture: &mut Capture<'_>, rows: &Rows<'_>) -> Result<(), Fault> {
        let Capture { site: Site { options, notices, facts, .. }, side, events, position, .. } = capture;
        let (table, wires) = match &mut self.tables.get_mut(&rows.table_id).ok_or_else(malformed)?.1 {
            Mapped::Captured(captured) => &mut **captured,
            Mapped::Unknown(name) => {
                notices.dropped("an event with rows of a table whose definition is unknown", 1, name);
                return Ok(());
            }
            Mapped::Other => return Ok(()),
        };
        let at = |name: &str, events: &events::Events| {
            format!("a change of {name} at {}:{}", events.source.file, events.source.pos)
        };
        if !rows.is_whole {
            let remedy = "keep binlog_row_image=FULL and an empty binlog_row_value_options in all sessions; then reset the offsets for a new snapshot";
            return Err(Fault::lasting(format!("{} lacks columns", at(&table.shape.path, events)), remedy));
        }
        let (group, mut fields) = (self.group.as_mut().ok_or_else(malformed)?, Fields(&rows.data));
        while !fields.0.is_empty() {
            let mut read =
                |has_row: bool| if has_row { Wire::row(wires, &mut fields).map(Some) } else { Some(None) };
            let Some((old, new)) = read(rows.has_old).zip(read(rows.has_new)) else {
                let cause =
                    format!("{} does not fit the definition of the table", at(&table.shape.path, events));
                return Err(Fault::lasting(
                    cause,
                    "DDL may have bypassed the binlog; reset the offsets for a new snapshot",
                ));
            };
            let is_unread = match (&self.unread, &new, &mut position.snapshot) {
                (Some(unread), Some(row), Some(progress)) => {
                    Box::pin(unread.contains(side, table, row, progress)).await?
                }
                _ => false,
            };
            let count = events.count();
            events::change(events, table, [old.as_deref(), new.as_deref()], !is_unread, options)?;
            (events.source.row, group.rows) = (events.source.row + 1, group.rows + 1);
            let partial = Partial {
                gtid: events.source.gtid.clone(),
                event: group.event,
                row: events.source.row.into(),
                total: Some(group.rows),
            };
            // The records of a reported row were made only so that the numbers within the transaction continue.
            if self
                .reported
                .as_ref()
                .is_some_and(|reported| group.is_resumed && reported.has(&partial, self.is_same_server))
            {
                events.keep_first(count);
            } else {
                position.partial = Some(partial);
                position.server.replace(facts.identity.clone());
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rollback_undoes_only_the_rows_after_its_savepoint() {
        let mut group = Group { rows: 1, ..Group::default() };
        assert!(!group.follow(b"SAVEPOINT `A`") && !group.follow(b"ROLLBACK TO `a`"));
        group.rows += 1;
        assert!(group.follow(b"ROLLBACK TO `a`") && group.follow(b"ROLLBACK") && !group.follow(b"COMMIT"));
    }
}
