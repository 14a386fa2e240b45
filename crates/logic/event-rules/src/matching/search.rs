//! Decides whether an event matches a branch. Fields below an array have to match in the same element.
//!
//! The search takes a value for one field after the other, and thereby *chooses* the elements around that value. It goes back to
//! try another value only if a choice has hidden something from a later field.
//!
//! `{"exists": false}` sees only the choices of the fields before it, in the order of their paths. That is what EventBridge does.

use std::sync::Arc;

use super::leaves::{Leaf, Leaves};
use super::paths::PathId;
use crate::pattern::Field;

/// A pattern may take this many steps for an event, and further ones for each byte of the event.
const STEPS: usize = 1 << 20;
const STEPS_PER_BYTE: usize = 64;

/// A pattern would need too much time for an event: the event has very many values, and the pattern very many tests or
/// combinations for them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the pattern needs too much time for this event")]
pub struct TooCostly;

pub(super) type Fields<'a> = &'a [(PathId, Arc<Field>)];

pub(super) struct Search<'a> {
    leaves: &'a Leaves<'a>,
    /// For each array.
    choices: Vec<Option<Choice>>,
    /// The arrays with a choice, the latest last.
    chosen: Vec<usize>,
    /// How often `{"exists": false}` has seen a value that another choice might hide.
    blocked_absences: usize,
    steps_left: usize,
}

#[derive(Clone, Copy)]
struct Choice {
    element: usize,
    /// Whether a later field might have matched with another element.
    has_mattered: bool,
}

impl<'a> Search<'a> {
    pub fn new(leaves: &'a Leaves<'a>) -> Self {
        Self {
            leaves,
            choices: vec![None; leaves.array_ends.len()],
            chosen: Vec::new(),
            blocked_absences: 0,
            steps_left: 0,
        }
    }

    /// Gives the next pattern all of its steps.
    pub fn renewed(&mut self) -> &mut Self {
        self.steps_left = STEPS + STEPS_PER_BYTE * self.leaves.event_bytes;
        self
    }

    /// Whether one of the branches of a pattern matches.
    pub fn any<'b>(&mut self, branches: impl IntoIterator<Item = Fields<'b>>) -> Result<bool, TooCostly> {
        for fields in branches {
            let outcome = self.matches(fields);
            self.take_back(0);
            if outcome != Ok(false) {
                return outcome;
            }
        }
        Ok(false)
    }

    fn matches(&mut self, fields: Fields<'_>) -> Result<bool, TooCostly> {
        let Some(((path, field), later)) = fields.split_first() else { return Ok(true) };
        self.spend(1)?;
        let mut rest = self.leaves.at(*path);
        let mut is_absent = true;
        while let Some(leaf) = self.next_visible(&mut rest)? {
            is_absent = false;
            self.blocked_absences += usize::from(field.may_be_absent && leaf.element.is_some());
            self.spend(field.tests.iter().map(|test| test.steps(leaf.span.len())).sum())?;
            if field.tests.iter().any(|test| test.passes(&leaf.value, leaf.number())) {
                let (before, blocked_absences) = (self.chosen.len(), self.blocked_absences);
                self.choose(leaf);
                if self.matches(later)? {
                    return Ok(true);
                }
                if !self.take_back(before) && self.blocked_absences == blocked_absences {
                    return Ok(false);
                }
            }
        }
        Ok(is_absent && field.may_be_absent && self.matches(later)?)
    }

    /// Takes the next leaf that is in no other element than a chosen one.
    fn next_visible(&mut self, rest: &mut &'a [Leaf<'a>]) -> Result<Option<&'a Leaf<'a>>, TooCostly> {
        let leaves = self.leaves;
        while let Some(leaf) = rest.first() {
            self.spend(1 + leaves.around(leaf).count())?;
            let hidden_until = leaves.around(leaf).find_map(|element| {
                let array = leaves.elements[element].array;
                let choice = self.choices[array].as_mut().filter(|choice| choice.element != element)?;
                choice.has_mattered = true;
                let start = leaves.elements[choice.element].start;
                Some(if leaf.span.start < start { start } else { leaves.array_ends[array] })
            });
            let Some(end) = hidden_until else { return Ok(rest.split_off_first()) };
            // A value directly in the array is in no element, and stays visible.
            let hidden =
                if leaves.has_mixed_arrays { 1 } else { rest.partition_point(|it| it.span.start < end) };
            *rest = &rest[hidden..];
        }
        Ok(None)
    }

    fn choose(&mut self, leaf: &Leaf<'_>) {
        for element in self.leaves.around(leaf) {
            let array = self.leaves.elements[element].array;
            if self.choices[array].is_none() {
                self.choices[array] = Some(Choice { element, has_mattered: false });
                self.chosen.push(array);
            }
        }
    }

    /// Undoes all but the first `kept` choices. Returns whether one of them has mattered.
    fn take_back(&mut self, kept: usize) -> bool {
        let undone = self.chosen.drain(kept..).filter_map(|array| self.choices[array].take());
        undone.fold(false, |any, choice| any | choice.has_mattered)
    }

    fn spend(&mut self, steps: usize) -> Result<(), TooCostly> {
        self.steps_left = self.steps_left.checked_sub(steps).ok_or(TooCostly)?;
        Ok(())
    }
}
