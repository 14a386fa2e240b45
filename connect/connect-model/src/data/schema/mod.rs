//! Schemas, and what can be asked of them.

mod building;

use std::collections::BTreeMap;
use std::sync::Arc;

use super::kinds::{Logical, Type};
use super::value::Value;
use crate::Text;
use crate::error::{DataError, Outcome, fail};

/// The description of values. Clones share their memory, and compare as equal at once.
#[derive(Clone, Debug)]
pub struct Schema(Arc<Description>);

#[derive(Clone, Debug, PartialEq)]
struct Description {
    kind: Type,
    /// Follows from the type, the name and the parameters.
    logical: Option<Logical>,
    is_optional: bool,
    default: Value,
    labels: Labels,
    fields: Vec<Field>,
    positions: BTreeMap<Text, usize>,
    keys: Option<Schema>,
    items: Option<Schema>,
}

#[derive(Clone, Debug, Default, PartialEq)]
struct Labels {
    name: Option<Text>,
    version: Option<i32>,
    doc: Option<Text>,
    parameters: Vec<(Text, Text)>,
}

/// A field of a struct.
#[derive(Clone, Debug, PartialEq)]
pub struct Field {
    name: Text,
    schema: Schema,
    /// `"name":`, so that the name is escaped only once.
    pub(crate) json_name: Vec<u8>,
}

impl Field {
    /// A field; `schema` can also be a [`Type`] or a [`Logical`].
    pub fn new(name: impl Into<Text>, schema: impl Into<Schema>) -> Self {
        let (name, mut json_name) = (name.into(), Vec::new());
        crate::json::write_string(&name, &mut json_name);
        json_name.push(b':');
        Self { name, schema: schema.into(), json_name }
    }

    /// The name, which is unique in the struct.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The schema of the field's values.
    pub fn schema(&self) -> &Schema {
        &self.schema
    }
}

impl Schema {
    /// How values are stored.
    pub fn kind(&self) -> Type {
        self.0.kind
    }

    /// The logical type, if the name is that of one.
    pub fn logical(&self) -> Option<Logical> {
        self.0.logical
    }

    /// Whether null is allowed.
    pub fn is_optional(&self) -> bool {
        self.0.is_optional
    }

    /// The default; null if there is none.
    pub fn default_value(&self) -> &Value {
        &self.0.default
    }

    /// The name, such as `shop.public.orders.Value`.
    pub fn name(&self) -> Option<&str> {
        self.0.labels.name.as_deref()
    }

    /// The version; a newer one is larger.
    pub fn version(&self) -> Option<i32> {
        self.0.labels.version
    }

    /// The description for people.
    pub fn doc(&self) -> Option<&str> {
        self.0.labels.doc.as_deref()
    }

    /// Names and values of the parameters, in the order in which they were set.
    pub fn parameters(&self) -> &[(Text, Text)] {
        &self.0.labels.parameters
    }

    /// The value of a parameter.
    pub fn parameter(&self, name: &str) -> Option<&str> {
        self.parameters().iter().find(|found| found.0 == name).map(|found| found.1.as_str())
    }

    /// The parameter for [`Self::time_type`].
    pub const TIME_TYPE: &str = "milena.time.type";

    /// For a time that a converter has given one of Debezium's names: its logical type in Avro, or its message in Protobuf.
    pub fn time_type(&self) -> Option<&str> {
        self.parameter(Self::TIME_TYPE)
    }

    /// Whether this is an Avro timestamp in UTC. Debezium's own timestamps with the same names are local times.
    pub fn is_avro_instant(&self) -> bool {
        self.time_type().is_some_and(|name| name.starts_with("timestamp-"))
    }

    /// The name of the struct for a `oneOf` of JSON Schema, unless that has a title. It has a field for each branch, whose name starts so.
    pub const JSON_UNION: &str = "io.confluent.connect.json.OneOf";

    /// Whether it is such a struct.
    pub fn is_json_union(&self) -> bool {
        self.fields().first().is_some_and(|field| field.name().starts_with(Self::JSON_UNION))
    }

    /// The fields of a struct; other types have none.
    pub fn fields(&self) -> &[Field] {
        &self.0.fields
    }

    /// The position and the schema of a field.
    pub fn field(&self, name: &str) -> Option<(usize, &Schema)> {
        self.0.positions.get(name).map(|at| (*at, &self.0.fields[*at].schema))
    }

    /// The schema of a map's keys.
    pub fn keys(&self) -> Option<&Schema> {
        self.0.keys.as_ref()
    }

    /// The schema of an array's elements, or of a map's values.
    pub fn items(&self) -> Option<&Schema> {
        self.0.items.as_ref()
    }

    /// Checks that a value has this type. The parts of the value are not checked.
    ///
    /// # Errors
    /// The value has another type or number of fields, or is null although the schema is not optional.
    #[inline]
    pub fn check(&self, value: &Value) -> Result<(), DataError> {
        let fits = match value {
            Value::Null => self.is_optional(),
            Value::Decimal(_) => matches!(self.logical(), Some(Logical::Decimal { .. })),
            Value::Date(_) => self.logical() == Some(Logical::Date),
            Value::Time(_) => self.logical() == Some(Logical::Time),
            Value::Timestamp(_) => self.logical() == Some(Logical::Timestamp),
            Value::Struct(values) => self.kind() == Type::Struct && values.len() == self.fields().len(),
            _ => value.kind() == Some(self.kind()) && self.logical().is_none(),
        };
        if fits { Ok(()) } else { self.mismatch(value) }
    }

    #[cold]
    fn mismatch(&self, value: &Value) -> Outcome<()> {
        if let (Type::Struct, Value::Struct(values)) = (self.kind(), value) {
            return fail(format!(
                "the struct has {} values for {} fields",
                values.len(),
                self.fields().len()
            ));
        }
        fail(format!("the schema requires {}, not {}", self.type_name(), value.type_name()))
    }

    pub(crate) fn type_name(&self) -> &'static str {
        self.logical().map_or(self.kind().name(), Logical::name)
    }

    pub(crate) fn required_field(&self, name: &str) -> Outcome<(usize, &Schema)> {
        self.field(name).ok_or_else(|| DataError::new(format!("the schema has no field {name}")))
    }

    /// A number that all clones share, and that is unique while one of them exists.
    pub(super) fn identity(&self) -> usize {
        Arc::as_ptr(&self.0).addr()
    }

    /// About how much memory the schema holds.
    pub(crate) fn size_bytes(&self) -> usize {
        let parameters = self.parameters().iter().flat_map(|(name, value)| [name.as_str(), value]);
        let texts =
            self.fields().iter().map(Field::name).chain(self.name()).chain(self.doc()).chain(parameters);
        let parts = self.fields().iter().map(Field::schema).chain(self.keys()).chain(self.items());
        let sizes = texts.map(|text| size_of::<Text>() + text.len()).chain(parts.map(Self::size_bytes));
        size_of::<Description>() + self.0.default.size_bytes() + sizes.sum::<usize>()
    }
}

impl PartialEq for Schema {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0) || self.0 == other.0
    }
}
