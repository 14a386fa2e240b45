//! The polls of one table, or of the query. Rows are sent while they arrive, so a table can have any size.

use std::sync::Arc;

use connect_model::{Data, Field, Map, Record, Schema, Text, Value};
use connector::{Batch, Commit, Fault, Offsets, Outlet};

use super::cursor::{Cursor, Position};
use super::rules::Rules;
use super::{tables, values};
use crate::database::{CellType, Declared, Row, Session, Shape};
use crate::dialect::join;
use crate::times::{Micros, read_moment};

/// A batch takes no further row above this size.
const BATCH_BYTES: usize = 4 << 20;

pub(super) struct Feed {
    rules: Arc<Rules>,
    /// Empty for the query.
    table: Vec<String>,
    topic: Text,
    partition: Map,
    /// The offset at the start of the task.
    stored: Option<Position>,
    /// Behind the rows that are sent; `None` before the first poll.
    position: Option<Position>,
    /// It is kept while the columns are the same, because converters remember it.
    schema: Option<Schema>,
}

impl Feed {
    pub(super) fn new(rules: Arc<Rules>, table: Vec<String>, offsets: &Offsets) -> Result<Self, Fault> {
        let partition = tables::partition(&table, &rules, offsets);
        let stored = offsets.get(&partition).map(Position::read).transpose()?;
        let topic = format!("{}{}", rules.topic_prefix, table.last().map_or("", String::as_str)).into();
        Ok(Self { rules, table, topic, partition, stored, position: None, schema: None })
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
        let cursor = Cursor::new(&self.table, &shape, &declared, &rules)?;
        shape.iter_mut().for_each(|column| column.1 = rules.numerics.apply(column.1));
        self.adopt(&shape, &declared, session)?;
        let now = if rules.clock.is_some() { now(session).await? } else { 0 };
        let from = match self.position {
            Some(position) => position,
            None => self.begin(&cursor, now, outlet).await,
        };
        self.position = Some(from);
        let query = match &rules.query {
            // MySQL ignores the order of an inner query.
            Some(query) if rules.clock.is_none() && rules.counter.is_none() => query.clone(),
            _ => {
                let columns = join(shape.iter().map(|column| dialect.name(&column.0)), ", ");
                cursor.query(&columns, &relation, from, now - Micros::from(rules.delay_ms) * 1000)
            }
        };
        session.start(&format!("{query}\n{}", rules.query_suffix)).await?;

        // Rows can share a position. It becomes an offset only when all of them are sent.
        let (mut last, mut complete, mut records, mut size_bytes) = (from, from, Vec::new(), 0);
        while let Some(mut row) = session.next_row().await? {
            let position = cursor.take(&mut row)?;
            if position != last {
                (complete, last) = (last, position);
            }
            if records.len() >= rules.batch_rows || size_bytes >= BATCH_BYTES {
                outlet.send(self.batch(std::mem::take(&mut records), complete, &cursor)).await;
                (self.position, size_bytes) = (Some(complete), 0);
            }
            let value = self.value(row, &shape)?;
            size_bytes += value.value.size_bytes();
            records.push(Record { topic: self.topic.clone(), value, ..Record::default() });
        }
        if !records.is_empty() {
            outlet.send(self.batch(records, last, &cursor)).await;
        }
        self.position = Some(last);
        Ok(())
    }

    /// The position of the first poll.
    async fn begin(&self, cursor: &Cursor, now: Micros, outlet: &mut Outlet) -> Position {
        let initial_ms = self.rules.initial_time_ms.filter(|_| self.rules.clock.is_some());
        let time = initial_ms.map(|ms| if ms == -1 { now } else { Micros::from(ms) * 1000 });
        let start = self.stored.unwrap_or(Position { time, count: self.rules.initial_count });
        let start = Position { time: start.time.map(|time| cursor.zone.local(time)), ..start };
        if self.stored.is_none() && initial_ms == Some(-1) {
            // Otherwise a restart would begin at a later present.
            outlet.send(Batch { commit: Commit::Now, ..self.batch(Vec::new(), start, cursor) }).await;
        }
        start
    }

    fn batch(&self, records: Vec<Record>, end: Position, cursor: &Cursor) -> Batch {
        let offset = Position { time: end.time.map(|time| cursor.zone.instant(time)), ..end }.offset();
        let offsets =
            if offset.is_empty() { Offsets::default() } else { Offsets::of(self.partition.clone(), offset) };
        Batch { records, offsets, commit: Commit::Later }
    }

    /// Sets the schema for these columns.
    fn adopt(&mut self, shape: &Shape, declared: &[Declared], session: &Session) -> Result<(), Fault> {
        let field = |(name, kind): &(String, CellType)| {
            let is_required = *kind != CellType::Other
                && !session.invents_null(*kind)
                && declared.iter().any(|it| it.name == *name && it.is_required);
            let schema = values::schema(*kind, self.rules.stamps).optional_if(!is_required);
            match kind {
                CellType::Numeric(Some((precision, _))) | CellType::Decimal { precision, .. }
                    if self.rules.tells_precision =>
                {
                    Field::new(
                        name,
                        schema.with_parameters([("connect.decimal.precision", precision.to_string())]),
                    )
                }
                _ => Field::new(name, schema),
            }
        };
        let schema = Schema::structure(shape.iter().map(field));
        let mut schema = schema.map_err(|error| Fault::lasting(error, "give each column its own name"))?;
        if let Some(name) = self.table.last() {
            schema = schema.named(name);
        }
        self.schema = self.schema.take().filter(|former| *former == schema).or(Some(schema));
        Ok(())
    }

    fn value(&self, row: Row, shape: &Shape) -> Result<Data, Fault> {
        if row.len() != shape.len() {
            return Err(Fault::temporary("the columns have changed during a poll"));
        }
        let values = row.into_iter().zip(shape).map(|(cell, (name, kind))| {
            let Some(cell) = cell else { return Ok(Value::Null) };
            values::value(cell, *kind, self.rules.stamps, &self.rules.url.zone).ok_or_else(|| {
                let cause = format!("the column {name} has a value that its schema cannot hold");
                Fault::lasting(cause, "correct the row, or cast the column in a query or a view")
            })
        });
        Ok(Data { schema: self.schema.clone(), value: Value::Struct(values.collect::<Result<_, _>>()?) })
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
