//! What a comparison finds. Most findings come from trying the branches of unions and are dropped, so they have no texts yet.

use std::rc::Rc;

use super::codec::Logical;
use super::model::{Field, Kind, Type};
use super::name::Name;

/// Why the reader's type cannot read the writer's.
pub(super) struct Finding<'a> {
    pub problem: Problem<'a>,
    pub site: Site<'a>,
}

pub(super) enum Problem<'a> {
    OtherType,
    /// Avro converts the writer's type to the reader's, but not every value survives.
    LossyPromotion,
    OtherName,
    OtherSize {
        read: u32,
        written: u32,
    },
    OtherLogicalType {
        read: Logical,
        written: Logical,
    },
    MissingSymbols(Vec<&'a str>),
    /// The writer lacks the site's field, which has this type and no default.
    MissingDefault(&'a Type),
    /// No branch reads the written type. If a branch was meant to, the finding says why it does not.
    MissingBranch(Option<Rc<Finding<'a>>>),
    /// The name and the aliases of the site's field match more than once.
    AmbiguousAlias,
    TooComplex,
}

/// Two types that are compared, and how the comparison came to them.
#[derive(Clone)]
pub(super) struct Site<'a> {
    pub reader: &'a Type,
    pub writer: &'a Type,
    /// The reader's innermost record and field.
    pub field: Option<(&'a Type, &'a Field)>,
    pub path: Path,
    pub depth: usize,
}

/// A JSON pointer that shares its beginning with others.
#[derive(Clone, Default)]
pub(super) struct Path(Option<Rc<(Self, Step)>>);

pub(super) enum Step {
    Member(&'static str),
    Field(usize),
    Branch(usize),
}

impl<'a> Site<'a> {
    pub fn below(&self, step: Step) -> Self {
        Self { path: Path(Some(Rc::new((self.path.clone(), step)))), ..*self }
    }

    /// The site for trying a branch of the reader's union. Java begins a new path there.
    pub fn trial(&self) -> Self {
        Self { path: Path::default(), ..*self }
    }

    /// The alias that would let the reader match the writer. In Java, a type in a namespace cannot be an alias of one without.
    pub fn useful_alias(&self) -> Option<&'a Name> {
        let read = self.reader.name()?;
        self.writer.name().filter(|written| read.namespace.is_empty() || !written.namespace.is_empty())
    }

    pub fn finding(&self, problem: Problem<'a>) -> Rc<Finding<'a>> {
        Rc::new(Finding { problem, site: self.clone() })
    }
}

impl Finding<'_> {
    /// Java's name and location of the incompatibility.
    pub fn kind_and_path(&self) -> (&'static str, String) {
        let (kind, end) = match self.problem {
            Problem::OtherType => ("TYPE_MISMATCH", ""),
            Problem::LossyPromotion => ("LOSSY_PROMOTION", ""),
            Problem::OtherName => ("NAME_MISMATCH", "/name"),
            Problem::OtherSize { .. } => ("FIXED_SIZE_MISMATCH", "/size"),
            Problem::OtherLogicalType { .. } => ("LOGICAL_TYPE_CHANGED", "/logicalType"),
            Problem::MissingSymbols(_) => ("MISSING_ENUM_SYMBOLS", "/symbols"),
            // Java compares such an enum with the writer's whole record.
            Problem::MissingDefault(Type { kind: Kind::Enum(it), .. }) if it.default.is_some() => {
                ("TYPE_MISMATCH", "/type")
            }
            Problem::MissingDefault(_) => ("READER_FIELD_MISSING_DEFAULT_VALUE", ""),
            Problem::MissingBranch(_) => ("MISSING_UNION_BRANCH", ""),
            Problem::AmbiguousAlias => ("AMBIGUOUS_FIELD_ALIAS", "/aliases"),
            Problem::TooComplex => return ("COMPARISON_TOO_COMPLEX", "/".to_owned()),
        };
        let (mut path, mut rest) = (end.to_owned(), &self.site.path);
        while let Some((before, step)) = rest.0.as_deref() {
            path = match step {
                Step::Member(name) => format!("/{name}{path}"),
                Step::Field(position) => format!("/fields/{position}{path}"),
                Step::Branch(position) => format!("/{position}{path}"),
            };
            rest = before;
        }
        (kind, if path.is_empty() { "/".to_owned() } else { path })
    }

    /// The innermost finding that explains this one.
    pub fn cause(self: &Rc<Self>) -> &Rc<Self> {
        if let Problem::MissingBranch(Some(cause)) = &self.problem { cause } else { self }
    }
}
