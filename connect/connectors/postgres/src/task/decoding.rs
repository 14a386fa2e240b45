//! Turns the messages of the stream into records, and moves the position.

use std::collections::BTreeMap;

use connector::Fault;
use postgres_connection::malformed;

use super::Capture;
use super::feed::Feed;
use super::reselection::Reselector;
use super::unread::Unread;
use crate::database::{catalog, partitions, watch};
use crate::events::Table;
use crate::pgoutput::{Message, Operation};
use crate::position::{Lsn, Mark};
use crate::relation::{Cell, Oid, TableName};

pub(super) struct Decoder {
    /// Only the captured tables.
    tables: BTreeMap<Oid, Table>,
    /// The other partitions of captured tables. The server also describes those whose changes have the name of their parent.
    left_out: BTreeMap<Oid, TableName>,
    xid: Option<u32>,
    reselector: Reselector,
    mark: Mark,
    unread: Option<Unread>,
    pub(super) has_reached_view: bool,
}

impl Decoder {
    pub(super) fn new(unread: Option<Unread>) -> Self {
        Self {
            tables: BTreeMap::new(),
            left_out: BTreeMap::new(),
            xid: None,
            reselector: Reselector::default(),
            mark: Mark::default(),
            unread,
            has_reached_view: false,
        }
    }

    pub(super) fn is_in_transaction(&self) -> bool {
        self.xid.is_some()
    }

    /// Whether a change at `lsn` would be the second one there.
    pub(super) fn is_second_at(&self, lsn: Lsn) -> bool {
        self.mark.followed_by(lsn).number == 2
    }

    pub(super) async fn apply(
        &mut self,
        capture: &mut Capture<'_>,
        feed: &mut Feed,
        lsn: Lsn,
        message: Message<'_>,
    ) -> Result<(), Fault> {
        if self.xid.is_none() && self.unread.as_ref().is_some_and(|unread| unread.ends_before(lsn, &message))
        {
            self.has_reached_view = true;
            return Ok(());
        }
        let Capture { events, position, side, options, facts, notices, .. } = capture;
        let count = events.count();
        events.source.lsn = lsn;
        match message {
            Message::Keepalive { .. } if self.xid.is_none() => position.commit = position.commit.max(lsn),
            Message::Keepalive { .. } | Message::Type => {}
            Message::Origin { lsn, name } => events.source.origin = Some((name.into(), lsn)),
            Message::Relation(relation) if options.captures(&relation.name)? => {
                if !options.has_surveyed(&relation.name) {
                    Box::pin(watch::survey(side, options)).await?;
                }
                let relation =
                    Box::pin(catalog::complete(side, options, facts.version, notices, relation)).await?;
                self.tables.insert(relation.oid, Table::new(relation, options, notices)?);
            }
            Message::Relation(relation) => {
                self.tables.remove(&relation.oid);
                self.left_out.remove(&relation.oid);
                if Box::pin(partitions::has_captured_parent(side, options, relation.oid)).await? {
                    self.left_out.insert(relation.oid, relation.name);
                }
            }
            Message::Begin { time_us, xid, .. } => {
                (self.xid, position.time_us) = (Some(xid), time_us);
                events.begin(xid, time_us);
                self.pass(capture, Mark::begin(lsn), "BEGIN", count)?;
            }
            Message::Commit => {
                (self.xid, position.commit, position.partial) = (None, lsn, None);
                events.commit();
            }
            Message::Custom { prefix, content } if self.xid.is_none() => {
                (position.commit, events.source.last_commit, events.source.xid) = (lsn, Some(lsn), None);
                events.message(prefix, content)?;
            }
            Message::Custom { prefix, content } => {
                events.message(prefix, content)?;
                self.pass(capture, self.mark.followed_by_custom(lsn), "MESSAGE", count)?;
            }
            Message::Truncate(oids) => {
                for oid in oids {
                    let Some(table) = self.tables.get(&oid) else { continue };
                    let count = capture.events.count();
                    if capture.options.reports_truncation(&table.relation.name, capture.notices)? {
                        capture.events.truncate(table);
                    } else {
                        capture.events.snapshots.discard();
                    }
                    self.pass(capture, self.mark.followed_by(lsn), "TRUNCATE", count)?;
                }
            }
            Message::Change { operation, table, old, new } => {
                if let Some(table) = self.tables.get_mut(&table) {
                    if old.iter().chain(&new).any(|row| row.len() != table.relation.columns.len()) {
                        return Err(malformed());
                    }
                    let xid = self.xid.ok_or_else(malformed)?;
                    let selected = match new.as_deref().filter(|row| row.contains(&Cell::Unchanged)) {
                        Some(row) => Box::pin(self.reselector.values(capture, feed, table, xid, row)).await?,
                        None => Vec::new(),
                    };
                    let Capture { events, position, side, options, notices, .. } = capture;
                    let mut new = new;
                    if let Some(row) = &mut new {
                        for (at, text) in &selected {
                            row[*at] = text.as_deref().map_or(Cell::Null, Cell::Text);
                        }
                    }
                    let (old, new) = (old.as_deref(), new.as_deref());
                    table.check_update(operation, options, notices)?;
                    if let Some(old) = table.leaves_doubtful_key(xid, old, new, options)
                        && Box::pin(self.reselector.has_key(side, table, xid, old)).await?
                    {
                        table.report_shared_key(options, notices)?;
                    }
                    if !table.relation.admits(old, new) {
                        let relation = Box::pin(catalog::with_types(side, table.relation.clone())).await?;
                        *table = Table::new(relation.admitting(old, new), options, notices)?;
                    }
                    match (&self.unread, new, &mut position.snapshot) {
                        (Some(unread), Some(row), _)
                            if Box::pin(unread.contains(side, &table.relation, row)).await? =>
                        {
                            events.leave_key(table, old, row)?;
                        }
                        (Some(unread), Some(row), Some(progress)) => {
                            Box::pin(unread.keep_values(side, &table.relation, old, row, progress)).await?;
                            events.change(table, operation, old, new)?;
                        }
                        _ => events.change(table, operation, old, new)?,
                    }
                } else if let Some(name) = self.left_out.get(&table) {
                    notices.dropped("the lists leave out a partition of a captured table", 1, name);
                }
                let kind = match operation {
                    Operation::Insert => "INSERT",
                    Operation::Update => "UPDATE",
                    Operation::Delete => "DELETE",
                };
                self.pass(capture, self.mark.followed_by(lsn), kind, count)?;
            }
        }
        Ok(())
    }

    /// Moves behind a message, whose records follow the first `count`. If an earlier task has reported them, they are dropped:
    /// they were made only so that the numbers within the transaction continue.
    fn pass(
        &mut self,
        capture: &mut Capture<'_>,
        mark: Mark,
        kind: &'static str,
        count: usize,
    ) -> Result<(), Fault> {
        self.mark = mark;
        if !capture.position.advance(self.xid.ok_or_else(malformed)?, mark, kind) {
            capture.events.keep_first(count);
        }
        Ok(())
    }
}
