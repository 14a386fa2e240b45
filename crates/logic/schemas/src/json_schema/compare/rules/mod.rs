//! The rules for one pair of nodes. They do not descend: for the nodes inside, they ask for the verdict so far.

mod branches;
mod containers;
mod matching;
mod undeclared;
mod values;

use std::mem::discriminant;

use super::finding::{Finding, Problem, Step, Value};
use super::pairs::{Pair, Pairs};
use crate::json_schema::Policy;
use crate::json_schema::model::{Node, NodeId, Shape};

/// Why the reader of `pair` may refuse data of the writer. Neither node is a reference.
pub fn check<'a>(pairs: &mut Pairs<'a>, pair: Pair) -> Vec<Finding<'a>> {
    let [writers, readers] = pairs.schemas(pair);
    let (writer, reader) = (&writers[pair.writer], &readers[pair.reader]);
    pairs.spend(writer.shape.weight() + reader.shape.weight());
    let mut check = Check { pairs, pair, writers, readers, findings: Vec::new() };
    if discriminant(&writer.shape) == discriminant(&reader.shape) {
        check.same_shapes(&writer.shape, &reader.shape);
        check.bounds(&writer.bounds, &reader.bounds);
    } else if !(writer.is_connect_bytes && reader.is_connect_bytes) {
        check.different_shapes(&writer.shape, &reader.shape);
    }
    if let Some(((written, unit), (read, other))) =
        writer.connect_time.as_deref().zip(reader.connect_time.as_deref())
        && unit != other
    {
        check.constraint("title", "TIME_UNIT_CHANGED", Some(Value::String(written)), Value::String(read));
    }
    check.findings
}

struct Check<'a, 'p> {
    pairs: &'p mut Pairs<'a>,
    pair: Pair,
    writers: &'a [Node],
    readers: &'a [Node],
    findings: Vec<Finding<'a>>,
}

impl<'a> Check<'a, '_> {
    fn same_shapes(&mut self, writer: &'a Shape, reader: &'a Shape) {
        match (writer, reader) {
            (Shape::Object(written), Shape::Object(read)) => self.objects(written, read),
            (Shape::Array(written), Shape::Array(read)) => self.arrays(written, read),
            (Shape::Combined(written, writers), Shape::Combined(read, readers)) => {
                self.combinations((*written, writers), (*read, readers));
            }
            (Shape::Not(written), Shape::Not(read)) => {
                // The writer must exclude all that the reader excludes.
                let swapped = Pair { writer: *read, reader: *written, is_swapped: !self.pair.is_swapped };
                if !self.pairs.is_compatible(swapped) {
                    self.refuse(Step::Keyword("not"), "NOT_TYPE_EXTENDED", Problem::Stricter("not"));
                }
            }
            (Shape::Conditional(written), Shape::Conditional(read)) => self.conditionals(*written, *read),
            _ => self.values(writer, reader),
        }
    }

    /// Both conditions must select the same values. The branches are then compared like any other schemas.
    fn conditionals(&mut self, written: [Option<NodeId>; 3], read: [Option<NodeId>; 3]) {
        let ([Some(condition), Some(_), _] | [Some(condition), _, Some(_)]) = read else { return };
        let is_same = written[0].is_some_and(|written| {
            let swapped = Pair { writer: condition, reader: written, is_swapped: !self.pair.is_swapped };
            self.is_compatible(written, condition) && self.pairs.is_compatible(swapped)
        });
        if !is_same {
            self.refuse(Step::Keyword("if"), "CONDITION_CHANGED", Problem::Stricter("if"));
        }
        self.subschemas("then", written[1], read[1]);
        self.subschemas("else", written[2], read[2]);
    }

    /// Compares the schemas in a keyword that constrains nothing when it is absent.
    fn subschemas(&mut self, keyword: &'static str, written: Option<NodeId>, read: Option<NodeId>) {
        match (written, read) {
            (Some(written), Some(read)) => _ = self.include(Step::Keyword(keyword), written, read),
            (None, Some(_)) => {
                self.refuse(Step::Keyword(keyword), "SCHEMA_ADDED", Problem::Stricter(keyword))
            }
            (_, None) => {}
        }
    }

    fn pair_of(&self, writer: NodeId, reader: NodeId) -> Pair {
        self.pairs.followed(Pair { writer, reader, ..self.pair })
    }

    fn is_compatible(&mut self, writer: NodeId, reader: NodeId) -> bool {
        self.pairs.is_compatible(Pair { writer, reader, ..self.pair })
    }

    /// Makes the problems of two inner nodes problems of this pair, and returns whether there are any.
    fn include(&mut self, step: Step<'a>, writer: NodeId, reader: NodeId) -> bool {
        let has_problems = !self.is_compatible(writer, reader);
        if has_problems {
            self.findings.push(Finding::Inner(step, self.pair_of(writer, reader)));
        }
        has_problems
    }

    fn refuse(&mut self, step: Step<'a>, kind: &'static str, problem: Problem<'a>) {
        if self.pairs.policy == Policy::Strict || !ALLOWED_IF_LENIENT.contains(&kind) {
            self.findings.push(Finding::Own(step, kind, problem));
        }
    }
}

const ALLOWED_IF_LENIENT: [&str; 9] = [
    "ADDITIONAL_PROPERTIES_NARROWED",
    "ADDITIONAL_PROPERTIES_REMOVED",
    "OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL",
    "PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
    "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL",
    "PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
    "REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_OPEN_CONTENT_MODEL",
    "UNEVALUATED_PROPERTIES_NARROWED",
    "UNEVALUATED_PROPERTIES_REMOVED",
];
