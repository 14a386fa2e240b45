//! The polls of one table, or of the query. Rows are sent while they arrive, so a table can have any size.

use std::sync::Arc;
use std::time::Duration;

use connect_model::{Map, Record};
use connector::{Batch, Commit, Fault, Notices, Offsets, Outlet};
use tokio::time::Instant;

use super::continuity::Survey;
use super::cursor::Cursor;
use super::place::{Place, Position, Witness};
use super::records::Records;
use super::recount::Recount;
use super::rules::Rules;
use super::tables;
use crate::database::{Row, Session};
use crate::dialect::Dialect;
use crate::times::{Micros, read_moment};

/// How often the rows without a position are counted.
const CENSUS_INTERVAL: Duration = Duration::from_secs(3600);
/// A batch takes no further row above this size.
const BATCH_BYTES: usize = 4 << 20;

pub(super) struct Feed {
    rules: Arc<Rules>,
    /// Empty for the query.
    table: Vec<String>,
    partition: Map,
    records: Records,
    /// The offset at the start of the task, until the first poll.
    stored: Option<Place>,
    has_begun: bool,
    /// Behind the rows that are sent.
    place: Place,
    next_census: Instant,
    pub(super) recount: Recount,
    notices: Notices,
}

/// The last one of some rows, and the number of its ties.
struct End {
    row: Row,
    position: Position,
    ties: i64,
}

#[derive(Clone, Copy, PartialEq)]
enum Rows {
    New,
    /// They lie up to the position, and so do not move it.
    Ties,
}

impl Feed {
    pub(super) fn new(
        rules: Arc<Rules>,
        table: Vec<String>,
        offsets: &Offsets,
        notices: Notices,
    ) -> Result<Self, Fault> {
        let partition = tables::partition(&table, &rules, offsets);
        Ok(Self {
            stored: offsets.get(&partition).map(Place::read).transpose()?,
            records: Records::new(rules.clone(), table.last().cloned()),
            has_begun: false,
            place: Place::default(),
            next_census: Instant::now(),
            recount: Recount::new(Position::default()),
            rules,
            table,
            partition,
            notices,
        })
    }

    pub(super) fn subject(&self) -> String {
        if self.table.is_empty() { "the query".into() } else { format!("the table {}", self.table.join(".")) }
    }

    pub(super) async fn poll(&mut self, session: &mut Session, outlet: &mut Outlet) -> Result<(), Fault> {
        let (rules, dialect) = (self.rules.clone(), session.dialect);
        let (relation, declared) = match &rules.query {
            Some(query) => (format!("({query}\n)"), Vec::new()),
            None => (dialect.path(&self.table), session.columns(&self.table).await?),
        };
        if rules.query.is_none() && declared.is_empty() {
            // The table was dropped, and the next plan leaves it out.
            return Ok(());
        }
        let mut shape = session.describe(&format!("SELECT * FROM {relation} q")).await?;
        let cursor = Cursor::new(&self.table, relation, &shape, &declared, &rules)?;
        shape.iter_mut().for_each(|column| column.1 = rules.numerics.apply(column.1));
        self.records.adopt(shape, &declared, session)?;
        let now = if rules.clock.is_some() { now(session).await? } else { 0 };
        if !self.has_begun {
            self.begin(&cursor, now, outlet).await;
        }
        if rules.checks_continuity {
            self.check(session, &cursor, outlet).await?;
        }
        let query = match &rules.query {
            // MySQL ignores the order of an inner query.
            Some(query) if rules.clock.is_none() && rules.counter.is_none() => query.clone(),
            _ => cursor.query(self.place.position, now - Micros::from(rules.delay_ms) * 1000),
        };
        session.start(&format!("{query}\n{}", rules.query_suffix)).await?;
        self.send(Rows::New, session, &cursor, outlet).await
    }

    /// Sets the place of the first poll.
    async fn begin(&mut self, cursor: &Cursor, now: Micros, outlet: &mut Outlet) {
        let initial_ms =
            self.rules.initial_time_ms.filter(|_| self.rules.clock.is_some() && self.stored.is_none());
        let time = initial_ms.map(|ms| if ms == -1 { now } else { Micros::from(ms) * 1000 });
        let position = Position { time, count: self.rules.initial_count };
        self.place = self.stored.take().unwrap_or(Place { position, ..Place::default() });
        self.place.position.time = self.place.position.time.map(|time| cursor.zone.local(time));
        self.recount = Recount::new(self.place.position);
        self.has_begun = true;
        // Without an offset, a restart would begin at a later present. Without the checks, their members leave the offset.
        if initial_ms == Some(-1) || !self.rules.checks_continuity && self.place.position != position {
            outlet.send(Batch { commit: Commit::Now, ..self.batch(Vec::new(), cursor) }).await;
        }
    }

    /// Sends the rows that the next query would skip, or tells of them.
    async fn check(
        &mut self,
        session: &mut Session,
        cursor: &Cursor,
        outlet: &mut Outlet,
    ) -> Result<(), Fault> {
        let Self { rules, table, notices, .. } = &*self;
        let mut place = self.place.clone();
        let repeats =
            Survey { session, cursor, shape: &self.records.shape, table, notices }.check(&mut place).await?;
        let has_zero_dates = session.dialect == Dialect::MySql && rules.clock.is_some();
        if (table.is_empty() || !rules.forbids_null || has_zero_dates) && self.next_census <= Instant::now() {
            let subject = format!("rows of {}", self.subject());
            match session.count(&cursor.count_of_unordered()).await? {
                0 => notices.clear(&subject),
                count => notices.warn(
                    &subject,
                    format_args!("{count} have no timestamp or incrementing value, and are not read"),
                ),
            }
            self.next_census = Instant::now() + CENSUS_INTERVAL;
        }
        if repeats || place.position != self.place.position {
            self.recount = Recount::new(place.position);
        } else if let Some(span) = self.recount.take_due(place.position)
            && let Some(query) = cursor.count_between(span.from, span.to)
        {
            let missed = session.count(&query).await?.unsigned_abs().saturating_sub(span.sent_rows);
            self.notices.dropped("a row was committed after a later row was read", missed, self.subject());
        }
        if std::mem::replace(&mut self.place, place) != self.place && self.place.ties.is_some() {
            outlet.send(self.batch(Vec::new(), cursor)).await;
        }
        if let Some(query) = cursor.ties(self.place.position).filter(|_| repeats) {
            session.start(&query).await?;
            self.send(Rows::Ties, session, cursor, outlet).await?;
        }
        Ok(())
    }

    /// Sends the rows of the started query. Rows can share a position, which becomes an offset only when all of them are sent.
    async fn send(
        &mut self,
        rows: Rows,
        session: &mut Session,
        cursor: &Cursor,
        outlet: &mut Outlet,
    ) -> Result<(), Fault> {
        let ties = self.place.ties.filter(|_| rows == Rows::New).unwrap_or(0);
        let mut last = End { row: Row::new(), position: self.place.position, ties };
        let mut complete = None;
        let mut records = Vec::new();
        let mut size_bytes = 0;
        while let Some(mut row) = session.next_row().await? {
            let position = cursor.take(&mut row)?;
            let position = if rows == Rows::New { position } else { last.position };
            let ties = if position.ties_with(last.position) { last.ties.saturating_add(1) } else { 1 };
            let former = std::mem::replace(&mut last, End { row, position, ties });
            if former.position != position && !records.is_empty() {
                complete = Some(former);
            }
            if records.len() >= self.rules.batch_rows || size_bytes >= BATCH_BYTES {
                if let Some(end) = complete.take() {
                    self.advance(&end);
                }
                outlet.send(self.batch(std::mem::take(&mut records), cursor)).await;
                size_bytes = 0;
            }
            let record = self.records.of(&last.row)?;
            size_bytes += record.value.value.size_bytes();
            records.push(record);
            self.recount.sent_rows += u64::from(rows == Rows::New);
        }
        if !records.is_empty() {
            self.advance(&last);
            outlet.send(self.batch(records, cursor)).await;
        }
        Ok(())
    }

    fn advance(&mut self, end: &End) {
        let needs_witness = self.place.table.is_some() && end.position.time.is_none();
        self.place.position = end.position;
        self.place.ties = Some(end.ties);
        self.place.witness = needs_witness.then(|| Witness::of(&end.row, &self.records.shape));
    }

    fn batch(&self, records: Vec<Record>, cursor: &Cursor) -> Batch {
        let Position { time, count } = self.place.position;
        let position = Position { time: time.map(|time| cursor.zone.instant(time)), count };
        let rest = if self.rules.checks_continuity { self.place.clone() } else { Place::default() };
        let offset = Place { position, ..rest }.offset();
        let offsets =
            if offset.is_empty() { Offsets::default() } else { Offsets::of(self.partition.clone(), offset) };
        Batch { records, offsets, commit: Commit::Later }
    }
}

/// The instant of the database's clock, without the fraction: a column with whole seconds can get further rows of this second.
async fn now(session: &mut Session) -> Result<Micros, Fault> {
    let query = session.dialect.pick([
        "SELECT date_trunc('second', now())",
        "SELECT UTC_TIMESTAMP()",
        "SELECT datetime()",
    ]);
    let now = session.query::<1>(query).await?.pop().and_then(|[text]| read_moment(&text));
    now.ok_or_else(|| Fault::temporary("the database does not tell its time"))
}
