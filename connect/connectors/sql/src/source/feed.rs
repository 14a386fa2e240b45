//! The polls of one table, or of the query.

use std::sync::Arc;
use std::time::Duration;

use connector::{Batch, Commit, Fault, Notices, Offsets, Outlet};
use tokio::time::Instant;

use super::continuity::Survey;
use super::cursor::{CHANGED_COLUMNS, Cursor};
use super::lookback::Lookback;
use super::place::{Place, Position, TRAIL};
use super::progress::{Progress, Rows};
use super::records::Records;
use super::recount::Span;
use super::rules::Rules;
use super::trail::Trail;
use super::{limits, tables};
use crate::database::Session;
use crate::dialect::Dialect;
use crate::times::{Micros, read_moment};

/// How often the rows without a position are counted.
const CENSUS_INTERVAL: Duration = Duration::from_secs(3600);

pub(super) struct Feed {
    rules: Arc<Rules>,
    /// Empty for the query.
    table: Vec<String>,
    /// The offset at the start of the task, until the first poll.
    stored: Option<Place>,
    stored_trail: Option<String>,
    has_begun: bool,
    pub(super) progress: Progress,
    next_census: Instant,
    notices: Notices,
}

impl Feed {
    /// `table_count` is that of the task.
    pub(super) fn new(
        rules: Arc<Rules>,
        table: Vec<String>,
        table_count: usize,
        offsets: &Offsets,
        notices: Notices,
    ) -> Result<Self, Fault> {
        let partition = tables::partition(&table, &rules, offsets);
        Ok(Self {
            stored: offsets.get(&partition).map(Place::read).transpose()?,
            stored_trail: offsets
                .get(&partition)
                .and_then(|offset| offset.get(TRAIL)?.as_str().map(String::from)),
            has_begun: false,
            progress: Progress {
                rules: rules.clone(),
                partition,
                records: Records::new(rules.clone(), table.last().cloned()),
                place: Place::default(),
                lookback: Lookback::new(rules.late_commit_time, table_count),
            },
            next_census: Instant::now(),
            rules,
            table,
            notices,
        })
    }

    pub(super) fn subject(&self) -> String {
        if self.table.is_empty() { "the query".into() } else { format!("the table {}", self.table.join(".")) }
    }

    /// A poll during which the columns change is repeated once, with the new columns.
    pub(super) async fn poll(&mut self, session: &mut Session, outlet: &mut Outlet) -> Result<(), Fault> {
        match self.poll_once(session, outlet).await {
            Err(fault) if fault.cause == CHANGED_COLUMNS => {
                // The rows of the abandoned query are still on their way.
                session.disconnect();
                self.poll_once(session, outlet).await
            }
            polled => polled,
        }
    }

    async fn poll_once(&mut self, session: &mut Session, outlet: &mut Outlet) -> Result<(), Fault> {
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
        self.progress.records.adopt(shape, &declared, session)?;
        let now = if rules.clock.is_some() { now(session).await? } else { 0 };
        if !self.has_begun {
            self.begin(&cursor, now, outlet).await;
        }
        if rules.checks_continuity {
            self.check(session, &cursor, outlet).await?;
            self.count_unread(session, &cursor).await?;
            self.read_missed(session, &cursor, outlet).await?;
        }
        let with_suffix = |query: &str| format!("{query}\n{}", rules.query_suffix);
        let query = match &rules.query {
            Some(query) if cursor.is_verbatim => cursor.verbatim(with_suffix(query)),
            _ => with_suffix(
                &cursor.query(self.progress.place.position, now - Micros::from(rules.delay_ms) * 1000),
            ),
        };
        self.progress.send(Rows::New, &query, session, &cursor, outlet).await
    }

    /// Sets the place of the first poll.
    async fn begin(&mut self, cursor: &Cursor, now: Micros, outlet: &mut Outlet) {
        let initial_ms =
            self.rules.initial_time_ms.filter(|_| self.rules.clock.is_some() && self.stored.is_none());
        let time = initial_ms.map(|ms| if ms == -1 { now } else { Micros::from(ms) * 1000 });
        let position = Position { time, count: self.rules.initial_count };
        let Progress { place, lookback, .. } = &mut self.progress;
        *place = self.stored.take().unwrap_or(Place { position, ..Place::default() });
        place.position.time = place.position.time.map(|time| cursor.zone.local(time));
        let end = cursor.reduced(place.position);
        let trail =
            self.stored_trail.take().filter(|_| cursor.fits(end)).and_then(|text| Trail::read(&text, end));
        lookback.trail = trail.unwrap_or(Trail::behind(end));
        lookback.resume_at(end);
        self.has_begun = true;
        let is_ordered = self.rules.clock.is_some() || self.rules.counter.is_some();
        if is_ordered && self.rules.query.as_deref().is_some_and(limits::has_limit) {
            self.notices.warn("query", limits::WARNING);
        }
        // Without an offset, a restart would begin at a later present. Without the checks, their members leave the offset.
        if initial_ms == Some(-1) || !self.rules.checks_continuity && place.position != position {
            outlet.send(Batch { commit: Commit::Now, ..self.progress.batch(Vec::new(), cursor) }).await;
        }
    }

    /// Sends the rows that the next query would skip.
    async fn check(
        &mut self,
        session: &mut Session,
        cursor: &Cursor,
        outlet: &mut Outlet,
    ) -> Result<(), Fault> {
        let Self { table, progress, .. } = self;
        let mut place = progress.place.clone();
        let more_ties =
            Survey { session, cursor, shape: &progress.records.shape, table }.check(&mut place).await?;
        let end = place.position;
        // Ties with counts have their own positions, so the trail can tell which of them are sent.
        let knows_ties =
            cursor.fits(end) && end.count.is_some() && progress.lookback.trail.start().time < end.time;
        let repeats = more_ties.is_some() && !knows_ties;
        if repeats || end != progress.place.position {
            progress.lookback.resume_at(end);
        }
        if std::mem::replace(&mut progress.place, place) != progress.place && progress.place.ties.is_some() {
            outlet.send(progress.batch(Vec::new(), cursor)).await;
        }
        if let Some(query) = cursor.ties(end).filter(|_| repeats) {
            progress.send(Rows::Ties, &query, session, cursor, outlet).await?;
        }
        let late_ties = more_ties.filter(|_| knows_ties);
        if (late_ties.is_some() || progress.lookback.due <= Instant::now())
            && let Some(late) = progress.lookback.search(session, cursor, end).await?
            && let Some(query) = cursor.rows_between(late.from, late.to)
        {
            progress.send(Rows::Late(&late.shared), &query, session, cursor, outlet).await?;
        }
        if late_ties.is_some() {
            progress.place.ties = late_ties;
            outlet.send(progress.batch(Vec::new(), cursor)).await;
        }
        Ok(())
    }

    /// Fails if there are rows that no query finds, unless the user has accepted that.
    async fn count_unread(&mut self, session: &mut Session, cursor: &Cursor) -> Result<(), Fault> {
        let Self { rules, table, notices, .. } = &*self;
        let has_zero_dates = session.dialect == Dialect::MySql && rules.clock.is_some();
        if (table.is_empty() || !rules.forbids_null || has_zero_dates) && self.next_census <= Instant::now() {
            let subject = format!("rows of {}", self.subject());
            match session.count(&cursor.count_of_unordered()).await? {
                0 => notices.clear(&subject),
                count if rules.forbids_null => {
                    return Err(Fault::lasting(
                        format!(
                            "{count} rows have no timestamp or incrementing value, and would never be read"
                        ),
                        "give them a value or filter them out with a query, and restart the task; or set validate.non.null=false",
                    ));
                }
                count => notices.warn(
                    &subject,
                    format_args!("{count} have no timestamp or incrementing value, and are not read"),
                ),
            }
            self.next_census = Instant::now() + CENSUS_INTERVAL;
        }
        Ok(())
    }

    /// Reads the rows that were committed too late for the trail. Nothing tells them from the others of their span, which are repeated.
    async fn read_missed(
        &mut self,
        session: &mut Session,
        cursor: &Cursor,
        outlet: &mut Outlet,
    ) -> Result<(), Fault> {
        let (start, now) = (self.progress.lookback.trail.start(), Instant::now());
        for at in self.progress.lookback.recount.take_due(start, now) {
            let Span { from, to, rows, .. } = self.progress.lookback.recount.spans[at];
            let count = match cursor.count_between(from, to) {
                Some(query) => session.count(&query).await?.unsigned_abs(),
                None => 0,
            };
            if let Some(query) = cursor.rows_between(from, to).filter(|_| count > rows) {
                self.progress.send(Rows::Missed, &query, session, cursor, outlet).await?;
                self.notices.warn(
                    &format!("late rows of {}", self.subject()),
                    format_args!(
                        "the rows after {from} and up to {to} were read again; raise milena.late.commit.ms"
                    ),
                );
            }
            self.progress.lookback.recount.spans[at].counted(count, now);
        }
        Ok(())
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
