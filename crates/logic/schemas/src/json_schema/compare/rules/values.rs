//! The rules for strings, numbers, constants, and for the limits of all types.

use super::Check;
use crate::json::Decimal;
use crate::json_schema::compare::finding::{Problem, Step, Value};
use crate::json_schema::limits::Bound;
use crate::json_schema::model::{STRING_KEYWORDS, Shape};

impl<'a> Check<'a, '_> {
    /// Compares two shapes of the same kind that contain no nodes.
    pub(super) fn values(&mut self, writer: &'a Shape, reader: &'a Shape) {
        match (writer, reader) {
            (Shape::String { keywords: written }, Shape::String { keywords: read }) => {
                for (at, [keyword, added, changed]) in STRING_KEYWORDS.into_iter().enumerate() {
                    let written = written[at].as_deref();
                    if let Some(read) = read[at].as_deref().filter(|read| written != Some(read)) {
                        let kind = if written.is_some() { changed } else { added };
                        self.constraint(keyword, kind, written.map(Value::String), Value::String(read));
                    }
                }
            }
            (
                Shape::Number { is_integer: writes_integers, multiple_of: written },
                Shape::Number { is_integer: reads_integers, multiple_of: read },
            ) => {
                if *reads_integers && !writes_integers {
                    self.refuse(Step::Here, "TYPE_NARROWED", Problem::Type(self.pair));
                }
                if let Some(read) = read {
                    self.divisors(written.as_ref(), read);
                }
            }
            (Shape::Const(written), Shape::Const(read)) if written != read => {
                self.constraint("const", "ENUM_ARRAY_CHANGED", Some(Value::Json(written)), Value::Json(read));
            }
            (Shape::Enum(written), Shape::Enum(read)) if !written.is_subset(read) => {
                let kind = if read.is_subset(written) { "ENUM_ARRAY_NARROWED" } else { "ENUM_ARRAY_CHANGED" };
                self.refuse(Step::Keyword("enum"), kind, Problem::Enum { written, read });
            }
            (Shape::MetaSchema(written), Shape::MetaSchema(read)) if written != read => {
                self.refuse(Step::Here, "TYPE_CHANGED", Problem::Type(self.pair));
            }
            _ => {}
        }
    }

    pub(super) fn bounds(&mut self, writer: &'a [Bound], reader: &'a [Bound]) {
        for read in reader {
            let keyword = read.limit.keyword;
            let written = writer.iter().find(|bound| bound.limit.keyword == keyword);
            let kind = match written {
                None => read.limit.added,
                Some(written) if read.is_tighter_than(written) => read.limit.tightened,
                Some(_) => continue,
            };
            self.constraint(keyword, kind, written.map(|it| Value::Json(&it.text)), Value::Json(&read.text));
        }
    }

    pub(super) fn constraint(
        &mut self,
        keyword: &'static str,
        kind: &'static str,
        written: Option<Value<'a>>,
        read: Value<'a>,
    ) {
        self.refuse(Step::Keyword(keyword), kind, Problem::Constraint { keyword, written, read });
    }

    fn divisors(&mut self, written: Option<&'a Decimal>, read: &'a Decimal) {
        let kind = match written {
            None => "MULTIPLE_OF_ADDED",
            Some(written) if written.is_multiple_of(read) => return,
            Some(written) if read.is_multiple_of(written) => "MULTIPLE_OF_EXPANDED",
            Some(_) => "MULTIPLE_OF_CHANGED",
        };
        self.constraint("multipleOf", kind, written.map(Value::Number), Value::Number(read));
    }
}
