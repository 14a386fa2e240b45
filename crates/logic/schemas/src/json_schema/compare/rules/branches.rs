//! The rules for `allOf`, `anyOf` and `oneOf`, and for a change of shape, which only those can make compatible.

use std::mem::discriminant;

use super::Check;
use crate::json_schema::compare::finding::{Problem, Step};
use crate::json_schema::compare::pairs::Pair;
use crate::json_schema::model::{NodeId, Operator, Shape};

type Combination<'a> = (Operator, &'a [NodeId]);

impl Check<'_, '_> {
    /// A reader needs one alternative that accepts the data, and a writer one condition that ensures acceptable data.
    pub(super) fn different_shapes(&mut self, writer: &Shape, reader: &Shape) {
        let candidates: Vec<Pair> = match (writer, reader) {
            (Shape::Nothing, _) | (_, Shape::Anything) => return,
            (_, Shape::Combined(operator, branches)) if *operator != Operator::All || branches.len() == 1 => {
                branches.iter().map(|branch| self.pair_of(self.pair.writer, *branch)).collect()
            }
            (Shape::Combined(operator, branches), _) if *operator == Operator::All || branches.len() == 1 => {
                branches.iter().map(|branch| self.pair_of(*branch, self.pair.reader)).collect()
            }
            _ => Vec::new(),
        };
        // All candidates are asked for at once, or this check would be repeated for each one that fails.
        if candidates.iter().filter(|pair| self.pairs.is_compatible(**pair)).count() == 0 {
            let similar = candidates.into_iter().find(|pair| self.have_same_shape(*pair));
            self.refuse(
                Step::Here,
                "TYPE_CHANGED",
                similar.map_or(Problem::Type(self.pair), Problem::Branch),
            );
        }
    }

    /// Each branch of the shorter list needs a compatible branch of its own in the other list.
    pub(super) fn combinations(
        &mut self,
        (written, writers): Combination<'_>,
        (read, readers): Combination<'_>,
    ) {
        let is_comparable = match (written, writers.len(), read, readers.len()) {
            (_, _, Operator::Any, _) | (_, 1, Operator::One, _) | (Operator::All, _, _, 1) | (_, 1, _, 1) => {
                true
            }
            _ => written == read,
        };
        if !is_comparable {
            return self.refuse(Step::Here, "COMBINED_TYPE_CHANGED", Problem::Operator { written, read });
        }
        let branches = Problem::Branches(self.pair);
        if read == Operator::All && readers.len() > writers.len() {
            self.refuse(Step::Here, "PRODUCT_TYPE_EXTENDED", branches);
        }
        if written != Operator::All && writers.len() > readers.len() {
            self.refuse(Step::Here, "SUM_TYPE_NARROWED", branches);
        }
        let (writers, readers) = self.unmatched(writers, readers);
        if let ([writer, ..], [_, ..]) = (&writers[..], &readers[..]) {
            let similar =
                readers.iter().map(|it| self.pair_of(*writer, *it)).find(|it| self.have_same_shape(*it));
            self.refuse(
                Step::Here,
                "COMBINED_TYPE_SUBSCHEMAS_CHANGED",
                similar.map_or(branches, Problem::Branch),
            );
        }
    }

    fn have_same_shape(&self, pair: Pair) -> bool {
        discriminant(&self.writers[pair.writer].shape) == discriminant(&self.readers[pair.reader].shape)
    }
}
