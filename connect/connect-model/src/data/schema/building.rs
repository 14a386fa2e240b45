//! Makes schemas. A change gives a new schema, and leaves the clones of the old one as they are.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};

use super::{Description, Field, Labels, Schema};
use crate::Text;
use crate::data::kinds::{Logical, Type};
use crate::data::value::Value;
use crate::error::{DataError, Outcome, fail};

/// A required schema without a name. Arrays and maps from here have elements without a schema.
impl From<Type> for Schema {
    fn from(kind: Type) -> Self {
        static SHARED: LazyLock<[Schema; 9]> = LazyLock::new(|| Type::PRIMITIVES.map(Schema::bare));
        SHARED.get(kind as usize).cloned().unwrap_or_else(|| Self::bare(kind))
    }
}

impl From<Logical> for Schema {
    fn from(logical: Logical) -> Self {
        let schema = Self::bare(logical.kind()).named(logical.name()).with_version(1);
        match logical {
            Logical::Decimal { scale } => schema.with_parameters([("scale", scale.to_string())]),
            Logical::Date | Logical::Time | Logical::Timestamp => schema,
        }
    }
}

impl Schema {
    /// A struct.
    ///
    /// # Errors
    /// Two fields have the same name.
    pub fn structure(fields: impl IntoIterator<Item = Field>) -> Result<Self, DataError> {
        let (fields, mut positions) = (Vec::from_iter(fields), BTreeMap::new());
        for (at, field) in fields.iter().enumerate() {
            if positions.insert(field.name.clone(), at).is_some() {
                return fail(format!("two fields have the name {:.200}", field.name()));
            }
        }
        Ok(Self::bare(Type::Struct).changed(|new| (new.fields, new.positions) = (fields, positions)))
    }

    /// An array.
    pub fn array(items: impl Into<Self>) -> Self {
        Self::bare(Type::Array).changed(|new| new.items = Some(items.into()))
    }

    /// A map.
    pub fn map(keys: impl Into<Self>, values: impl Into<Self>) -> Self {
        Self::partial_map(Some(keys.into()), Some(values.into()))
    }

    /// A map whose keys or values can be of any type.
    pub(crate) fn partial_map(keys: Option<Self>, values: Option<Self>) -> Self {
        Self::bare(Type::Map).changed(|new| (new.keys, new.items) = (keys, values))
    }

    /// Allows null.
    pub fn optional(self) -> Self {
        self.optional_if(true)
    }

    /// Allows null exactly if `is_optional`.
    pub fn optional_if(self, is_optional: bool) -> Self {
        if self.is_optional() == is_optional {
            self
        } else {
            self.changed(|new| new.is_optional = is_optional)
        }
    }

    /// Sets the name.
    pub fn named(self, name: impl Into<Text>) -> Self {
        self.changed(|new| new.labels.name = Some(name.into()))
    }

    /// Sets the version.
    pub fn with_version(self, version: i32) -> Self {
        self.changed(|new| new.labels.version = Some(version))
    }

    /// Sets the description for people.
    pub fn with_doc(self, doc: impl Into<Text>) -> Self {
        self.changed(|new| new.labels.doc = Some(doc.into()))
    }

    /// Sets the default; null removes it. Its type is checked when it is written.
    pub fn with_default(self, value: impl Into<Value>) -> Self {
        self.changed(|new| new.default = value.into())
    }

    /// Adds parameters, or replaces their values.
    pub fn with_parameters(
        self,
        added: impl IntoIterator<Item = (impl Into<Text>, impl Into<Text>)>,
    ) -> Self {
        self.changed(|new| {
            let all = &mut new.labels.parameters;
            let mut places: BTreeMap<_, _> = all.iter().map(|(name, _)| name.clone()).zip(0..).collect();
            for entry in added.into_iter().map(|(name, value)| (name.into(), value.into())) {
                let at = *places.entry(entry.0.clone()).or_insert(all.len());
                if at == all.len() { all.push(entry) } else { all[at] = entry }
            }
        })
    }

    /// Takes the name, version, description and parameters of `other`.
    pub(crate) fn labelled_as(self, other: &Self) -> Self {
        self.changed(|new| new.labels = other.0.labels.clone())
    }

    /// A struct with other fields. As in Kafka's transforms, it is required and has no default.
    pub(crate) fn with_fields(&self, fields: impl IntoIterator<Item = Field>) -> Outcome<Self> {
        Ok(Self::structure(fields)?.labelled_as(self))
    }

    /// As [`Schema::with_fields`], with the present fields before the added ones.
    pub(crate) fn extended(&self, added: impl IntoIterator<Item = Field>) -> Outcome<Self> {
        self.with_fields(self.fields().iter().cloned().chain(added))
    }

    fn bare(kind: Type) -> Self {
        Self(Arc::new(Description {
            kind,
            logical: None,
            is_optional: false,
            default: Value::Null,
            labels: Labels::default(),
            fields: Vec::new(),
            positions: BTreeMap::new(),
            keys: None,
            items: None,
        }))
    }

    fn changed(mut self, change: impl FnOnce(&mut Description)) -> Self {
        change(Arc::make_mut(&mut self.0));
        Arc::make_mut(&mut self.0).logical = self.logical_by_name();
        self
    }

    fn logical_by_name(&self) -> Option<Logical> {
        let name = self.name()?;
        let decimal =
            self.parameter("scale").and_then(|scale| Some(Logical::Decimal { scale: scale.parse().ok()? }));
        let mut all = [Logical::Date, Logical::Time, Logical::Timestamp].into_iter().chain(decimal);
        all.find(|logical| logical.kind() == self.kind() && logical.name() == name)
    }
}
