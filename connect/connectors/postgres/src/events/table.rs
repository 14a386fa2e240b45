//! How the rows of a table become keys and values.

use change_events::Shape;
use connect_model::{Data, Value};
use connector::{Fault, Notices};

use super::layout;
use super::member::Member;
use super::occupants::Occupants;
use crate::pgoutput::Operation;
use crate::relation::{Cell, Relation};
use crate::settings::Options;

pub(crate) struct Table {
    pub(crate) relation: Relation,
    pub(crate) shape: Shape,
    pub(super) occupants: Option<Occupants>,
    key: Vec<Member>,
    value: Vec<Member>,
}

impl Table {
    pub(crate) fn new(relation: Relation, options: &Options, notices: &Notices) -> Result<Self, Fault> {
        let columns = relation.columns.iter().chain(&relation.withheld);
        options.check_table(&relation.name, &mut columns.map(|column| column.name.as_str()))?;
        let value = layout::value(&relation, options, notices)?;
        let key = layout::key(&relation, options, notices)?;
        Ok(Self {
            shape: layout::shape(&relation, &key, &value, options)?,
            // Without its updates, a changed row would pass for another one.
            occupants: Occupants::of(&relation, &key).filter(|_| !options.skips("u")),
            relation,
            key,
            value,
        })
    }

    /// Converters, transforms and sinks replace null with the default of its field. So the field loses its default at its first
    /// null; up to then, the schema is Debezium's.
    pub(super) fn keep_nulls(
        &mut self,
        before: &Value,
        after: &Value,
        options: &Options,
    ) -> Result<(), Fault> {
        let is_null = |row: &Value, at: usize| matches!(row, Value::Struct(values) if values[at].is_null());
        let mut has_changed = false;
        for (at, member) in self.value.iter_mut().enumerate() {
            let has_null = is_null(after, at)
                || (is_null(before, at) && !self.relation.columns[member.at].is_outside_identity);
            if has_null && !member.schema.default_value().is_null() {
                member.schema = member.schema.clone().with_default(Value::Null);
                has_changed = true;
            }
        }
        if has_changed {
            self.shape = layout::shape(&self.relation, &self.key, &self.value, options)?;
        }
        Ok(())
    }

    /// Whether `before` has only true values, and no stand-ins for columns outside the replica identity.
    pub(super) fn has_whole_old_rows(&self) -> bool {
        self.value.iter().all(|member| !self.relation.columns[member.at].is_outside_identity)
    }

    /// The columns in the key or in the value. The user may lack the right to read others.
    pub(crate) fn used_columns(&self) -> Vec<&str> {
        let places =
            std::collections::BTreeSet::from_iter(self.key.iter().chain(&self.value).map(|member| member.at));
        places.into_iter().map(|at| self.relation.columns[at].name.as_str()).collect()
    }

    /// The places in a row of the columns in the key.
    pub(crate) fn key_places(&self) -> Vec<usize> {
        self.key.iter().map(|member| member.at).collect()
    }

    /// The places in a row of the columns in the value.
    pub(crate) fn value_places(&self) -> Vec<usize> {
        self.value.iter().map(|member| member.at).collect()
    }

    /// `row` has a cell for each column, here and in [`Self::value`].
    pub(super) fn key(&self, row: &[Cell<'_>], options: &Options) -> Result<Data, Fault> {
        Ok(self.shape.key(convert(&self.key, row, options)?))
    }

    /// The places of the fields whose values a row lacks.
    pub(super) fn lacking(&self, row: &[Cell<'_>]) -> Vec<usize> {
        (0..self.value.len()).filter(|at| row.get(self.value[*at].at) == Some(&Cell::Unchanged)).collect()
    }

    /// Whether the key has all columns of the primary key, so that it tells rows apart.
    pub(crate) fn has_unique_key(&self) -> bool {
        let mut primary = (0..).zip(&self.relation.columns).filter(|(_, column)| column.key_rank.is_some());
        !self.key.is_empty() && primary.all(|(at, _)| self.key.iter().any(|member| member.at == at))
    }

    pub(super) fn value(&self, row: Option<&[Cell<'_>]>, options: &Options) -> Result<Value, Fault> {
        row.map_or(Ok(Value::Null), |row| convert(&self.value, row, options))
    }

    /// Null can stand for a column that the replica identity lacks, and so is no change of a required column.
    pub(super) fn changes_key(&self, old: &[Cell<'_>], new: &[Cell<'_>]) -> bool {
        self.key.iter().any(|Member { at, schema, .. }| {
            old[*at] != new[*at] && (old[*at] != Cell::Null || schema.is_optional()) && !self.lacks(old, *at)
        })
    }

    /// Fails unless an old row has its whole key. A zero in its place would delete another row.
    pub(super) fn check_old_key(&self, old: &[Cell<'_>]) -> Result<(), Fault> {
        let Some(member) = self.key.iter().find(|member| self.lacks(old, member.at)) else { return Ok(()) };
        let column = &self.relation.columns[member.at].name;
        Err(Fault::lasting(
            format!(
                "a delete lacks the key {}.{column}, which is not in the replica identity",
                self.shape.path
            ),
            "name the columns of the identity in message.key.columns, or add d to skipped.operations; \
             REPLICA IDENTITY FULL helps only with later changes",
        ))
    }

    /// Fails at an update if the stream does not show whether it has changed the key. The old key would get no delete.
    pub(crate) fn check_update(
        &self,
        operation: Operation,
        options: &Options,
        notices: &Notices,
    ) -> Result<(), Fault> {
        let is_unknown = |member: &Member| self.relation.columns[member.at].is_outside_identity;
        if operation != Operation::Update || !self.key.iter().any(is_unknown) || options.skips("d") {
            return Ok(());
        }
        options.doubtful_key(
            &self.relation.name,
            "an update may have changed the key, which is not in the replica identity, so consumers could keep the old row",
            "name the columns of the identity in message.key.columns; REPLICA IDENTITY FULL helps only with later changes",
            notices,
        )
    }

    /// The old row, if a change deletes its deferrable key and the stream does not tell whether another row has that key.
    pub(crate) fn leaves_doubtful_key<'a>(
        &self,
        xid: u32,
        old: Option<&'a [Cell<'a>]>,
        new: Option<&[Cell<'_>]>,
        options: &Options,
    ) -> Option<&'a [Cell<'a>]> {
        let (occupants, old) = (self.occupants.as_ref()?, old?);
        let is_deleted = new.is_none_or(|new| self.changes_key(old, new)) && !options.skips("d");
        (is_deleted && occupants.is_in_doubt(Some(xid.into()), old)).then_some(old)
    }

    /// For such a change, if the table still has the key.
    pub(crate) fn report_shared_key(&self, options: &Options, notices: &Notices) -> Result<(), Fault> {
        options.doubtful_key(
            &self.relation.name,
            "a row has left a DEFERRABLE key that another row still has, so consumers could delete the wrong row",
            "choose columns that are always unique with message.key.columns",
            notices,
        )
    }

    fn lacks(&self, old: &[Cell<'_>], at: usize) -> bool {
        old[at] == Cell::Null && self.relation.columns[at].is_outside_identity
    }
}

fn convert(members: &[Member], row: &[Cell<'_>], options: &Options) -> Result<Value, Fault> {
    let mut values = Vec::with_capacity(members.len());
    for member in members {
        values.push(member.value(row[member.at], options)?);
    }
    Ok(Value::Struct(values))
}
