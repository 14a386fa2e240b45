//! A table and its rows, as the database describes them.

use std::fmt;

use connect_model::Text;

use crate::connection::identifier;

/// The number of a table or a type.
pub(crate) type Oid = u32;

/// It is displayed as `schema.table`, which patterns match.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct TableName {
    pub(crate) schema: Text,
    pub(crate) table: Text,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Relation {
    pub(crate) oid: Oid,
    pub(crate) name: TableName,
    /// In the order of the cells of a row.
    pub(crate) columns: Vec<Column>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Column {
    pub(crate) name: Text,
    pub(crate) type_oid: Oid,
    pub(crate) data_type: DataType,
    pub(crate) is_required: bool,
    /// An expression of SQL; empty without a default.
    pub(crate) default: String,
    /// The place in the key.
    pub(crate) key_rank: Option<usize>,
}

/// A type after domains are resolved.
#[derive(Clone, Debug, Default)]
pub(crate) struct DataType {
    /// The name of a base type or a range, such as `int4`; empty for other types.
    pub(crate) name: Text,
    /// `atttypmod`, or -1. For `money`, the digits after the point.
    pub(crate) modifier: i32,
    pub(crate) is_domain: bool,
    /// The values of an enum.
    pub(crate) labels: Option<Vec<String>>,
    /// The type of an array's elements.
    pub(crate) element: Option<Box<DataType>>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Cell<'a> {
    Null,
    /// A value that is stored outside its row (TOAST), and that an update has not changed.
    Unchanged,
    Text(&'a str),
}

impl TableName {
    pub(crate) fn quoted(&self) -> String {
        format!("{}.{}", identifier(&self.schema), identifier(&self.table))
    }
}

impl fmt::Display for TableName {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}.{}", self.schema, self.table)
    }
}
