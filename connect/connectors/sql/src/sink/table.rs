//! The columns of a target, and what they need to take a change.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use connect_model::Logical;
use connect_model::settings::Rounding;
use connector::{Fault, Notices};
use tokio::time::Instant;

use super::amendments::{addition, column_name, creation, new_name};
use super::capacity::{Capacity, Loss};
use super::change::{Change, Member};
use super::coercion::Coercion;
use super::column_types::{Slot, meaning};
use super::literal::{Literal, is_unavailable, literal};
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
    slot: Slot,
    capacity: Capacity,
    coercion: Coercion,
    is_computed: bool,
    is_identity: bool,
    fits_array: bool,
    can_widen: bool,
    /// It spares each further value the text of the warning.
    has_warned: AtomicBool,
}

impl Column {
    /// PostgreSQL refuses a fraction for an integer itself, so that type has no capacity to check.
    fn kept(&self) -> Capacity {
        if matches!(self.slot, Slot::Integer) { Capacity::Digits(19, 0) } else { self.capacity }
    }
}

/// Why a change has no cells.
pub(super) enum Misfit {
    /// The record is bad, for this reason.
    Bad(String),
    /// This quoted column needs this type.
    Narrow(String, &'static str),
}

impl Table {
    /// Whether a recent definition has a column for each member. Otherwise the change needs [`Self::fit`].
    pub(super) fn is_ready(&mut self, change: &Change<'_>, rules: &Rules, now: Instant) -> bool {
        self.read_at.is_some_and(|at| now < at + TRUSTED_TIME) && self.bind(change, rules)
    }

    /// Gives the table a column for each member. A missing table is not created for a delete.
    pub(super) async fn fit(
        &mut self,
        session: &mut Session,
        change: &Change<'_>,
        rules: &Rules,
        notices: &Notices,
    ) -> Result<(), Error> {
        self.read(session, &change.table, notices).await?;
        if self.bind(change, rules) {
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
        for (at, member) in change.members.iter().enumerate() {
            let binding = &self.bindings[at];
            let column @ Column { quoted, slot, capacity, coercion, .. } = &self.columns[binding.column];
            let is_key = at < change.key_count;
            if column.is_computed && !is_key {
                continue;
            }
            let is_unavailable = !is_key && is_unavailable(&member.value);
            let literal = if is_unavailable {
                Some(Literal::Null)
            } else {
                literal(&member.schema, &member.value, slot, &rules.url)
            };
            let mut literal = literal
                .ok_or_else(|| Misfit::Bad(format!("a value is not valid for the column {quoted}")))?;
            if column.can_widen && may_widen(member, rules) && capacity.is_too_narrow(literal.text()) {
                // PostgreSQL rewrites no row for this type, and two tasks cannot narrow each other's choice.
                let type_name = if let Slot::Array(_) = slot { "numeric[]" } else { "numeric" };
                return Err(Misfit::Narrow(quoted.clone(), type_name));
            }
            let subject = || format!("the column {quoted} of {}", change.table.join("."));
            if !is_unavailable && coercion.changes(&member.value, literal.text()) {
                return Err(Misfit::Bad(format!(
                    "{} would not store a value as it is; change its type",
                    subject()
                )));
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
        Ok(cells)
    }

    /// Answers [`Misfit::Narrow`].
    pub(super) async fn widen(
        &mut self,
        session: &mut Session,
        path: &[String],
        column: &str,
        type_name: &str,
    ) -> Result<(), Error> {
        let table = session.dialect.path(path);
        match session.transact(&format!("ALTER TABLE {table} ALTER {column} TYPE {type_name};")).await {
            Err(Error::Fault(fault)) if !fault.is_temporary() => {
                return Err(
                    format!("the column {column} of {table} needs more digits: {}", fault.cause).into()
                );
            }
            outcome => outcome?,
        };
        tracing::info!(table, column, "a column has more digits");
        self.columns.iter_mut().filter(|it| it.quoted == column).for_each(|it| it.capacity = Capacity::Any);
        Ok(())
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
            has_warned: AtomicBool::new(false),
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
            // Case counts only between columns that differ in nothing else.
            let column = position(&self.columns, name)
                .or_else(|| self.columns.iter().position(|it| it.name.eq_ignore_ascii_case(name)));
            let Some(column) = column else { return false };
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

fn may_widen(Member { schema, .. }: &Member<'_>, rules: &Rules) -> bool {
    let schema = schema.items().unwrap_or(schema);
    rules.adds_columns
        && (matches!(schema.logical(), Some(Logical::Decimal { .. }))
            || meaning(schema) == "VariableScaleDecimal")
}
