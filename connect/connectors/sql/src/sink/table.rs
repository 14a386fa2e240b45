//! The columns of a target, and what they need to take a change.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use connect_model::settings::Rounding;
use connect_model::{Decimal, Logical, Value};
use connector::{Fault, Notices};
use tokio::time::Instant;

use super::amendments::{addition, column_name, creation, new_name};
use super::capacity::{Capacity, Loss};
use super::change::{Change, Member};
use super::coercion::Coercion;
use super::column_types::{Slot, meaning};
use super::inferred;
use super::literal::{Literal, literal};
use super::rules::{Rules, Verb};
use super::script::Cell;
use crate::database::{Error, Relation, Session};
use crate::dialect::Dialect;

/// A column that was narrowed rounds without an error, so a definition is read again after this time.
const TRUSTED_TIME: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(super) struct Table {
    /// In the order of their names. A missing table has none.
    columns: Vec<Column>,
    pub(super) relation: Option<Relation>,
    /// For each member of the last change, so that further changes with these members need no search.
    bindings: Vec<Binding>,
    read_at: Option<Instant>,
}

struct Binding {
    /// The name that the member asks for, which can differ from that of its column in case.
    name: String,
    column: usize,
    /// Whether an earlier member has the same column.
    is_repeated: bool,
}

struct Column {
    name: String,
    quoted: String,
    /// In lower case.
    type_name: String,
    slot: Slot,
    capacity: Capacity,
    coercion: Coercion,
    is_computed: bool,
    is_identity: bool,
    fits_array: bool,
    can_widen: bool,
    /// Whether it is an integer that can become a decimal.
    can_gain_fraction: bool,
    /// It spares each further value the text of the warning.
    has_warned: AtomicBool,
}

impl Column {
    /// The type that the column needs for a member whose literal has this `text`, if the sink may change it.
    fn wider_type(&self, member: &Member<'_>, text: &str, rules: &Rules) -> Option<&'static str> {
        if !rules.adds_columns {
            return None;
        }
        if self.can_widen && is_exact_or_inferred(member) && self.capacity.is_too_narrow(text) {
            // PostgreSQL rewrites no row for this type, and two tasks cannot narrow each other's choice.
            return Some(if let Slot::Array(_) = self.slot { "numeric[]" } else { "numeric" });
        }
        let is_fraction = matches!(*member.value, Value::Float32(_) | Value::Float64(_) | Value::Decimal(_));
        let is_integer = || {
            let max = if self.type_name.contains("unsigned") { u64::MAX.into() } else { i64::MAX.into() };
            let number = Decimal::parse(text).and_then(|number| number.with_scale(0)?.unscaled());
            number.is_some_and(|number| (i128::from(i64::MIN)..=max).contains(&number))
        };
        (self.can_gain_fraction && is_fraction && !is_integer())
            .then(|| inferred::wide_type(&member.value, rules.url.dialect))?
    }

    fn overflows(&self, value: &Value) -> bool {
        match (&self.slot, self.capacity, value.as_i64()) {
            (Slot::Integer, _, Some(number)) => match self.type_name.as_str() {
                "smallint" => i16::try_from(number).is_err(),
                "integer" => i32::try_from(number).is_err(),
                _ => false,
            },
            (Slot::Integer, _, None) => inferred::numbers(value).is_some_and(|it| !it.fit(18, u32::MAX)),
            (_, Capacity::Digits(whole @ 0.., _), _) => {
                inferred::numbers(value).is_some_and(|it| !it.fit(whole.cast_unsigned(), u32::MAX))
            }
            _ => false,
        }
    }

    /// PostgreSQL refuses a fraction for an integer itself, so that type has no capacity to check.
    fn kept(&self) -> Capacity {
        if matches!(self.slot, Slot::Integer) { Capacity::Digits(19, 0) } else { self.capacity }
    }
}

/// Why a change has no cells.
pub(super) enum Misfit {
    /// The record is bad, for this reason.
    Bad(String),
    /// The column with this name needs this type.
    Narrow(String, &'static str),
}

impl Table {
    /// Whether a recent definition has a column for each member. Otherwise the change needs [`Self::fit`].
    pub(super) fn is_ready(&mut self, change: &mut Change<'_>, rules: &Rules, now: Instant) -> bool {
        if self.read_at.is_none_or(|at| now >= at + TRUSTED_TIME) {
            return false;
        }
        self.omit_untyped(change);
        self.bind(change, rules)
    }

    /// Gives the table a column for each member. A missing table is not created for a delete.
    pub(super) async fn fit(
        &mut self,
        session: &mut Session,
        change: &mut Change<'_>,
        rules: &Rules,
        notices: &Notices,
    ) -> Result<(), Error> {
        self.read(session, &change.table, notices).await?;
        self.omit_untyped(change);
        if self.bind(change, rules) || change.is_blank() {
            return Ok(());
        }
        let collation = session.exact_collation().await?;
        while let Some(statement) = self.amendment(change, &collation, rules)? {
            let (before, outcome) = (self.columns.len(), session.transact(&statement).await);
            self.read(session, &change.table, notices).await?;
            // An error does not count if another task was faster.
            if self.columns.len() == before {
                outcome?;
                return Err(Fault::lasting(
                    "a new table or column is not in the catalog",
                    "grant the user the permissions for it",
                )
                .into());
            }
            tracing::info!(
                table = change.table.join("."),
                columns = self.columns.len(),
                "a table has new columns"
            );
        }
        Ok(())
    }

    pub(super) fn exists(&self) -> bool {
        !self.columns.is_empty()
    }

    /// The members of a change for which the table was last found ready, or was fitted.
    pub(super) fn cells(
        &self,
        change: &Change<'_>,
        rules: &Rules,
        notices: &Notices,
    ) -> Result<Vec<Cell<'_>>, Misfit> {
        let mut cells = Vec::<Cell<'_>>::with_capacity(change.members.len());
        let mut narrow = None;
        for (at, member) in change.members.iter().enumerate() {
            let binding = &self.bindings[at];
            let column @ Column { quoted, slot, capacity, coercion, .. } = &self.columns[binding.column];
            let is_key = at < change.key_count;
            if column.is_computed && !is_key {
                continue;
            }
            let is_unavailable = !is_key && rules.placeholder.matches(&member.value);
            if member.is_inferred
                && !is_unavailable
                && let Some(why) = inferred::conflict(member, slot, &column.type_name, rules.url.dialect)
            {
                return Err(Misfit::Bad(why));
            }
            let literal = if is_unavailable {
                Some(Literal::Null)
            } else {
                literal(&member.schema, &member.value, slot, &rules.url)
            };
            if let Some(type_name) =
                column.wider_type(member, literal.as_ref().map_or("", Literal::text), rules)
                && !(is_key && member.is_inferred)
            {
                // A bad value in a later column must not leave the table altered.
                narrow.get_or_insert((&column.name, type_name));
                continue;
            }
            let mut literal = literal
                .ok_or_else(|| Misfit::Bad(format!("a value is not valid for the column {quoted}")))?;
            let subject = || format!("the column {quoted} of {}", change.table.join("."));
            if !is_unavailable && coercion.changes(&member.value, literal.text()) {
                return Err(Misfit::Bad(format!(
                    "{} would not store a value as it is; change its type",
                    subject()
                )));
            }
            // The error of the database would not specify the column.
            if member.is_inferred && column.overflows(&member.value) {
                return Err(Misfit::Bad(format!("a value does not fit {}; widen it", subject())));
            }
            match capacity.loss(member, literal.text(), &rules.url) {
                Loss::None => {}
                Loss::Approximate if rules.rounding == Rounding::Approximate => {
                    if !column.has_warned.swap(true, Ordering::Relaxed) {
                        notices.warn(&subject(), "has too few digits, and rounds values");
                    }
                }
                loss => {
                    let remedy =
                        if loss == Loss::Exact { "" } else { ", or set milena.rounding=approximate" };
                    return Err(Misfit::Bad(format!("{} would round a value; widen it{remedy}", subject())));
                }
            }
            let text =
                member.value.as_str().filter(|_| rules.url.dialect == Dialect::MySql && *slot == Slot::Text);
            if matches!(coercion, Coercion::Padded) && text.is_some_and(|text| text.ends_with(' ')) {
                literal = Literal::Sql(format!("RTRIM({literal})").into());
            }
            let earlier = binding.is_repeated.then(|| cells.iter().find(|cell| cell.column == quoted));
            match earlier.flatten() {
                // A value can repeat a field of the key in another case.
                Some(earlier) if !is_key && earlier.literal == literal => {}
                Some(_) => return Err(Misfit::Bad(format!("two fields belong to the column {quoted}"))),
                None => cells.push(Cell {
                    column: quoted,
                    literal,
                    is_unavailable,
                    is_identity: column.is_identity,
                    fits_array: column.fits_array,
                    is_collated: text.is_some(),
                }),
            }
        }
        narrow.map_or(Ok(cells), |(name, type_name)| Err(Misfit::Narrow(name.clone(), type_name)))
    }

    /// Answers [`Misfit::Narrow`]. The change then needs [`Self::fit`] again.
    pub(super) async fn widen(
        session: &mut Session,
        path: &[String],
        name: &str,
        type_name: &str,
    ) -> Result<(), Error> {
        let (table, column) = (session.dialect.path(path), session.dialect.name(name));
        let failed = |why: &str| format!("the column {column} of {table} needs the type {type_name}: {why}");
        let change = if session.dialect == Dialect::MySql {
            let nulls = session.sole_attribute(path, name).await?;
            let nulls = nulls.ok_or_else(|| failed("a change would drop its default or its comment"))?;
            format!("MODIFY {column} {type_name}{nulls}")
        } else {
            format!("ALTER {column} TYPE {type_name}")
        };
        match session.transact(&format!("ALTER TABLE {table} {change};")).await {
            Err(Error::Fault(fault)) if !fault.is_temporary() => return Err(failed(&fault.cause).into()),
            outcome => outcome?,
        };
        tracing::info!(table, column, type_name, "a column has more digits");
        Ok(())
    }

    /// Null without a schema has no type, so it waits for a value to create its column.
    fn omit_untyped(&self, change: &mut Change<'_>) {
        change.members.retain(|member| !member.lacks_type() || self.find(member.name).is_some());
    }

    /// Case counts only between columns that differ in nothing else.
    fn find(&self, name: &str) -> Option<usize> {
        position(&self.columns, name)
            .or_else(|| self.columns.iter().position(|it| it.name.eq_ignore_ascii_case(name)))
    }

    async fn read(&mut self, session: &mut Session, path: &[String], notices: &Notices) -> Result<(), Error> {
        let dialect = session.dialect;
        let mut columns = Vec::from_iter(session.columns(path).await?.into_iter().map(|it| Column {
            quoted: dialect.name(&it.name),
            slot: Slot::of(&it.type_name, dialect),
            capacity: Capacity::of(&it.type_name, dialect),
            coercion: Coercion::of(&it.type_text, dialect),
            is_computed: it.is_computed,
            is_identity: it.is_identity,
            fits_array: it.fits_array,
            can_widen: dialect == Dialect::Postgres && !it.has_domain && it.type_name.starts_with("numeric"),
            can_gain_fraction: !(it.has_domain || it.is_serial)
                && matches!(
                    it.type_name.split(['(', ' ']).next(),
                    Some("smallint" | "mediumint" | "int" | "integer" | "bigint")
                ),
            has_warned: AtomicBool::new(false),
            type_name: it.type_name,
            name: it.name,
        }));
        columns.sort_by(|one, other| one.name.cmp(&other.name));
        self.relation = session.relation(path).await?;
        let former = std::mem::replace(&mut self.columns, columns);
        self.bindings.clear();
        self.read_at = Some(Instant::now());
        for column @ Column { name, quoted, .. } in &self.columns {
            if position(&former, name).is_some_and(|at| column.kept().is_coarser_than(former[at].kept())) {
                notices.warn(
                    &format!("the type of {quoted} in {}", path.join(".")),
                    "has lost digits, so values that were written up to a second after that change can be rounded, too",
                );
            }
        }
        Ok(())
    }

    /// Finds the columns of the members, up to the first that has none. Returns whether the table exists, and has all.
    fn bind(&mut self, change: &Change<'_>, rules: &Rules) -> bool {
        for (at, member) in change.members.iter().enumerate() {
            let name = column_name(member, rules);
            if self.bindings.get(at).is_some_and(|binding| binding.name == name) {
                continue;
            }
            self.bindings.truncate(at);
            let Some(column) = self.find(name) else { return false };
            let is_repeated = self.bindings.iter().any(|binding| binding.column == column);
            self.bindings.push(Binding { name: name.into(), column, is_repeated });
        }
        self.exists()
    }

    /// The next statement that the table needs.
    fn amendment(
        &mut self,
        change: &Change<'_>,
        collation: &str,
        rules: &Rules,
    ) -> Result<Option<String>, Error> {
        let table = rules.url.dialect.path(&change.table);
        let setting = |plain| if rules.is_debezium { "schema.evolution=basic" } else { plain };
        if !self.exists() && !rules.creates_tables {
            let remedy = format!("create it, or set {}, and restart the task", setting("auto.create=true"));
            return Err(Fault::lasting(format!("the table {table} is missing"), remedy).into());
        }
        if !self.exists() {
            return Ok((change.verb != Verb::Delete)
                .then(|| creation(&table, change, collation, rules))
                .transpose()?);
        }
        if self.bind(change, rules) {
            return Ok(None);
        }
        let at = self.bindings.len();
        let member = &change.members[at];
        let name = new_name(member, rules)?;
        if at < change.key_count {
            return Err(format!("the table {table} lacks the column {name} of the key").into());
        }
        if !rules.adds_columns {
            return Err(format!(
                "the table {table} lacks the column {name}; add it, or set {}",
                setting("auto.evolve=true")
            )
            .into());
        }
        Ok(Some(addition(&table, &name, member, rules)))
    }
}

fn position(columns: &[Column], name: &str) -> Option<usize> {
    columns.binary_search_by(|column| column.name.as_str().cmp(name)).ok()
}

fn is_exact_or_inferred(Member { schema, value, is_inferred, .. }: &Member<'_>) -> bool {
    let schema = schema.items().unwrap_or(schema);
    matches!(schema.logical(), Some(Logical::Decimal { .. }))
        || meaning(schema) == "VariableScaleDecimal"
        || *is_inferred && inferred::numbers(value).is_some()
}
