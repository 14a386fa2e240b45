//! The types of a schema, in an arena. Types refer to each other by index, so that they can be recursive.

use std::collections::BTreeMap;
use std::fmt;

use super::name::Name;
use crate::json::Json;

/// The arena.
pub(super) type Types = Vec<Type>;

/// An index into [`Types`].
pub(super) type TypeId = usize;

/// The members that Avro does not reserve, such as `logicalType`, in the order of the text.
pub(super) type Properties = Vec<(String, Json)>;

/// One type. `Display` prints it for a message: `long`, `record shop.Order`.
#[derive(Clone, Debug)]
pub(super) struct Type {
    pub kind: Kind,
    /// Present for records, enums and fixed types.
    pub heading: Option<Box<Heading>>,
    pub properties: Properties,
}

/// What decides how values are encoded.
#[derive(Clone, Debug)]
pub(super) enum Kind {
    Null,
    Boolean,
    Int,
    Long,
    Float,
    Double,
    Bytes,
    String,
    Array(TypeId),
    Map(TypeId),
    /// No branch is a union, and no two have the same name.
    Union(Vec<TypeId>),
    Record(Box<Record>),
    Enum(Box<Enum>),
    /// The size in bytes.
    Fixed(u32),
}

/// What all named types have.
#[derive(Clone, Debug)]
pub(super) struct Heading {
    pub name: Name,
    pub doc: Option<String>,
    pub aliases: Vec<Name>,
}

#[derive(Clone, Debug)]
pub(super) struct Record {
    pub fields: Vec<Field>,
    /// The index of each field, by name.
    pub positions: BTreeMap<String, usize>,
    /// Whether the text says `error` instead of `record`, as Avro's protocols do.
    pub is_error: bool,
}

#[derive(Clone, Debug)]
pub(super) struct Field {
    pub name: String,
    pub type_id: TypeId,
    pub doc: Option<String>,
    /// In a stored schema, the value may not fit the type. NaN and the infinities are strings.
    pub default: Option<Json>,
    /// `descending` or `ignore`. Absent for `ascending`.
    pub order: Option<&'static str>,
    pub aliases: Vec<String>,
    pub properties: Properties,
}

#[derive(Clone, Debug)]
pub(super) struct Enum {
    pub symbols: Vec<String>,
    /// The index of each symbol.
    pub positions: BTreeMap<String, usize>,
    /// The symbol that a reader takes for one that it does not know.
    pub default: Option<String>,
}

impl Type {
    /// A type without a name and without properties.
    pub fn plain(kind: Kind) -> Self {
        Self { kind, heading: None, properties: Vec::new() }
    }

    pub fn name(&self) -> Option<&Name> {
        self.heading.as_ref().map(|heading| &heading.name)
    }

    pub fn aliases(&self) -> &[Name] {
        self.heading.as_ref().map_or(&[], |heading| &heading.aliases)
    }
}

impl fmt::Display for Type {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.kind.word())?;
        self.name().map_or(Ok(()), |name| write!(f, " {name}"))
    }
}

impl Kind {
    /// The primitive type that `word` stands for.
    pub fn primitive(word: &str) -> Option<Self> {
        use Kind::*;
        [Null, Boolean, Int, Long, Float, Double, Bytes, String].into_iter().find(|kind| kind.word() == word)
    }

    /// The specification's word for this kind.
    pub fn word(&self) -> &'static str {
        match self {
            Self::Null => "null",
            Self::Boolean => "boolean",
            Self::Int => "int",
            Self::Long => "long",
            Self::Float => "float",
            Self::Double => "double",
            Self::Bytes => "bytes",
            Self::String => "string",
            Self::Array(_) => "array",
            Self::Map(_) => "map",
            Self::Union(_) => "union",
            Self::Record(_) => "record",
            Self::Enum(_) => "enum",
            Self::Fixed(_) => "fixed",
        }
    }

    /// Whether a reader of this kind converts the values of another primitive kind.
    pub fn promotes(&self, written: &Self) -> bool {
        use Kind::*;
        matches!(
            (self, written),
            (Long, Int)
                | (Float, Int | Long)
                | (Double, Int | Long | Float)
                | (Bytes, String)
                | (String, Bytes)
        )
    }

    /// Whether the conversion to this kind changes some values: it rounds large integers, or replaces bytes that are not UTF-8.
    pub fn changes(&self, written: &Self) -> bool {
        use Kind::*;
        matches!((self, written), (Float, Int | Long) | (Double, Long) | (String, Bytes))
    }
}

impl Record {
    pub fn field(&self, name: &str) -> Option<&Field> {
        self.positions.get(name).map(|&position| &self.fields[position])
    }
}
