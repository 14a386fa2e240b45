//! The columns that identify a row, and the hashes of their values.

use std::hash::{BuildHasher, Hash, Hasher, RandomState};
use std::sync::LazyLock;

use arrow_array::RecordBatch;
use arrow_array::cast::AsArray;
use connect_model::{DataError, Value};
use connector::Fault;
use iceberg::arrow::arrow_primitive_to_literal;
use iceberg::spec::{
    Literal, NestedField, NestedFieldRef, PrimitiveLiteral, Schema, SchemaRef, Struct, StructType, Type,
};

use crate::library::unsupported;
use crate::rows::{Matching, Part, Row, cell_at, path_to};

/// The low bits of an entry of the index, which number its row. The other 88 are the hash. Among a billion keys, two have the same hash
/// with a probability of 2 in a billion.
pub(super) const ROW_BITS: u32 = 40;

/// SipHash with secret keys, so that nobody can make two keys collide. Hashes never leave the process.
static HASHERS: LazyLock<[RandomState; 2]> = LazyLock::new(Default::default);

/// Its low [`ROW_BITS`] are zero.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct KeyHash(pub(super) u128);

#[derive(Clone)]
pub(crate) struct KeyColumns {
    /// The table's schema without other columns.
    pub(super) schema: SchemaRef,
    /// In the order of their ids.
    columns: Vec<Column>,
    /// Whether the settings name them.
    is_listed: bool,
}

#[derive(Clone)]
struct Column {
    field: NestedFieldRef,
    /// The positions that lead to the column in a row of the table.
    in_row: Vec<usize>,
    /// The same for [`KeyColumns::schema`].
    in_key: Vec<usize>,
}

impl KeyColumns {
    /// Without `names`, these are the identifier fields of the table.
    pub(crate) fn of(table: &Schema, names: &[String]) -> Result<Self, Fault> {
        let wrong = |cause: String| {
            Fault::lasting(
                cause,
                "list the key columns in iceberg.tables.default-id-columns, then restart the task",
            )
        };
        let id =
            |name| table.field_id_by_name(name).ok_or_else(|| wrong(format!("there is no column {name}")));
        let mut ids = names.iter().map(String::as_str).map(id).collect::<Result<Vec<_>, _>>()?;
        ids.extend(table.identifier_field_ids().filter(|_| names.is_empty()));
        ids.sort_unstable();
        ids.dedup();
        if ids.is_empty() {
            return Err(wrong("upserts need a key, and the table has no identifier fields".into()));
        }
        let schema =
            Schema::builder().with_fields(pruned(table.as_struct(), &ids)).build().map_err(unsupported)?;
        let column = |id: &i32| {
            let field = schema.field_by_id(*id).filter(|it| it.field_type.is_primitive())?.clone();
            let (in_row, in_key) = (path_to(table.as_struct(), *id)?, path_to(schema.as_struct(), *id)?);
            Some(Column { field, in_row, in_key })
        };
        let columns = ids.iter().map(column).collect::<Option<_>>();
        let columns = columns
            .ok_or_else(|| wrong("a key column is or is in a list or a map, or is a struct".into()))?;
        Ok(Self { schema: schema.into(), columns, is_listed: !names.is_empty() })
    }

    /// Whether both give a row the same hash.
    pub(crate) fn is_like(&self, other: &Self) -> bool {
        let [one, other] =
            [self, other].map(|key| key.columns.iter().map(|it| (it.field.id, &it.field.field_type)));
        one.eq(other)
    }

    pub(super) fn of_row(&self, row: &Struct) -> Result<KeyHash, DataError> {
        self.of_cells(|column| cell_at(row, &column.in_row))
    }

    /// Fails if the record key tells rows apart that the key columns do not, as after a change of a primary key. These rows would
    /// replace each other. It is no bad record, because all later records have such keys.
    pub(crate) fn check_names(&self, key: Part<'_>, matching: &Matching) -> Result<(), Fault> {
        let Some(fields) = key.members().filter(|_| !key.value.is_null()) else { return Ok(()) };
        let (own, mut shared, mut has_other) = (self.schema.as_struct().fields(), 0, false);
        for (name, _) in fields {
            match matching.find(own, name, 0) {
                Some(_) => shared += 1,
                None => has_other = true,
            }
        }
        // The settings can name other unique columns than those of the key, or further ones.
        if (shared == own.len() && !has_other) || (self.is_listed && (shared == 0 || !has_other)) {
            return Ok(());
        }
        let names = Vec::from_iter(own.iter().map(|it| it.name.as_str())).join(", ");
        Err(Fault::lasting(
            format!("the record key has other fields than the table's key columns ({names})"),
            "list all fields of the key in iceberg.tables.default-id-columns; only if the key columns are unique without the other \
             fields, remove those with the transform ReplaceField$Key",
        ))
    }

    /// Fails if a tombstone with the record key would not delete the row with the key `row`, and would not fail either.
    pub(super) fn check_value(
        &self,
        key: Part<'_>,
        row: KeyHash,
        matching: &Matching,
    ) -> Result<(), DataError> {
        match self.of_key(key, matching) {
            Ok(own) if own != row => Err(DataError::new(
                "the record key differs from the key columns, so a tombstone would not delete this row; correct key.converter, \
                 or replace the key with the transform ValueToKey",
            )),
            _ => Ok(()),
        }
    }

    /// The key in a struct or an object, which can have further fields.
    pub(super) fn of_fields(&self, part: Part<'_>, matching: &Matching) -> Result<KeyHash, DataError> {
        let key = Row::of_known_fields(part, &self.schema, matching)?;
        self.of_cells(|column| cell_at(&key.cells, &column.in_key))
    }

    /// The key of a record, also if it is a plain value for the only key column.
    pub(super) fn of_key(&self, part: Part<'_>, matching: &Matching) -> Result<KeyHash, DataError> {
        match (&self.columns[..], part.value) {
            (_, Value::Null) => Err(DataError::new("a delete needs a key, and the record has none")),
            (_, Value::Struct(_) | Value::Map(_)) => self.of_fields(part, matching),
            ([column], _) => {
                let cell = Row::plain_cell(part, &column.field, matching).map_err(|error| {
                    DataError::new(format!("the record key: {error}; check key.converter"))
                })?;
                self.of_cells(|_| cell.as_ref().and_then(primitive))
            }
            _ => Err(DataError::new(
                "the table has several key columns, so the key must be a struct or an object",
            )),
        }
    }

    /// The batch has the columns of [`Self::schema`].
    pub(super) fn of_batch(&self, batch: &RecordBatch) -> iceberg::Result<Vec<KeyHash>> {
        let cells = |Column { field, in_key, .. }: &Column| {
            let leaf = in_key[1..].iter().fold(batch.column(in_key[0]), |it, at| it.as_struct().column(*at));
            arrow_primitive_to_literal(leaf, &field.field_type)
        };
        let columns = self.columns.iter().map(cells).collect::<Result<Vec<_>, _>>()?;
        let key = |row: usize| hash(columns.iter().map(|cells| cells[row].as_ref().and_then(primitive)));
        Ok((0..batch.num_rows()).map(key).collect())
    }

    fn of_cells<'a>(
        &self,
        cell: impl Fn(&Column) -> Option<&'a PrimitiveLiteral>,
    ) -> Result<KeyHash, DataError> {
        match self.columns.iter().find(|column| cell(column).is_none()) {
            Some(column) => Err(DataError::new("a key column needs a value").in_field(&column.field.name)),
            None => Ok(hash(self.columns.iter().map(cell))),
        }
    }
}

fn hash<'a>(cells: impl Iterator<Item = Option<&'a PrimitiveLiteral>>) -> KeyHash {
    let mut hashers = HASHERS.each_ref().map(RandomState::build_hasher);
    cells.for_each(|cell| hashers.iter_mut().for_each(|hasher| cell.hash(hasher)));
    let [high, low] = hashers.map(|hasher| u128::from(hasher.finish()));
    KeyHash((high << 64 | low) >> ROW_BITS << ROW_BITS)
}

fn primitive(cell: &Literal) -> Option<&PrimitiveLiteral> {
    if let Literal::Primitive(cell) = cell { Some(cell) } else { None }
}

/// A key has no write defaults: a missing field must not delete some other row.
fn pruned(kind: &StructType, ids: &[i32]) -> Vec<NestedFieldRef> {
    let prune = |field: &NestedFieldRef| {
        let kept = match &*field.field_type {
            Type::Struct(inner) => {
                let inner = Some(pruned(inner, ids)).filter(|it| !it.is_empty())?;
                NestedField::optional(field.id, &field.name, Type::Struct(StructType::new(inner)))
            }
            _ if !ids.contains(&field.id) => return None,
            _ => NestedField { required: false, write_default: None, ..(**field).clone() },
        };
        Some(kept.into())
    };
    kind.fields().iter().filter_map(prune).collect()
}
