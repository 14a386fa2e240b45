//! Runs a regular expression by backtracking, and pays a step for each instruction.
//!
//! `fancy-regex` only parses here. Its own engine does not tell how much work a search took, so the many texts of one record could not
//! share a budget.

mod compile;

use fancy_regex::Assertion;
use regex_syntax::hir::ClassUnicode;

use crate::data::{Checked, Fault, Steps};

/// The most entries of the trail, which then has 48 MiB.
const TRAIL_MAX: usize = 2 << 20;

const UNSET: usize = usize::MAX;

/// A compiled expression.
#[derive(Debug, Default)]
pub struct Program {
    instructions: Vec<Instruction>,
    classes: Vec<ClassUnicode>,
    /// The number of positions that a search remembers: two for each group, and one for some loops.
    slots: usize,
}

/// A look-behind reads the text backwards.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Way {
    Forward,
    Backward,
}

#[derive(Clone, Copy, Debug)]
enum Instruction {
    /// Reads a character of the class with this index.
    Read(usize, Way),
    /// Reads again what lies between the positions in this slot and in the next.
    ReadAgain {
        slot: usize,
        ignores_case: bool,
    },
    Assert(Assertion),
    /// Continues at the first instruction, and if that fails at the second.
    Either(usize, usize),
    Jump(usize),
    /// Writes the position into a slot.
    Mark(usize),
    /// Leaves a loop whose round has read nothing.
    JumpIfAtMark {
        slot: usize,
        to: usize,
    },
    /// Runs the next instructions up to their `Accept`, and never returns into them.
    Nested {
        purpose: Purpose,
        then: usize,
    },
    Accept,
}

#[derive(Clone, Copy, Debug)]
enum Purpose {
    Required,
    Forbidden,
    /// Required, and what it reads is passed.
    Atomic,
}

/// What a failure does, from the last entry on.
enum Undo {
    Retry { next: usize, at: usize },
    Restore { slot: usize, mark: usize },
}

impl Program {
    /// Whether a part of the text matches. Fails if the steps are spent.
    pub fn occurs_in(&self, text: &str, steps: &mut Steps) -> Checked<bool> {
        steps.spend(self.slots / 8)?;
        let mut search =
            Search { program: self, text, steps, marks: vec![UNSET; self.slots], trail: Vec::new() };
        for start in (0..=text.len()).filter(|at| text.is_char_boundary(*at)) {
            if search.run(0, start)?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

struct Search<'a> {
    program: &'a Program,
    text: &'a str,
    steps: &'a mut Steps,
    marks: Vec<usize>,
    trail: Vec<Undo>,
}

impl Search<'_> {
    /// The position at which the instructions from `next` on accept. The parser's limit of nesting bounds the recursion.
    fn run(&mut self, next: usize, at: usize) -> Checked<Option<usize>> {
        let base = self.trail.len();
        self.remember(Undo::Retry { next, at })?;
        while self.trail.len() > base
            && let Some(undo) = self.trail.pop()
        {
            match undo {
                Undo::Restore { slot, mark } => self.marks[slot] = mark,
                Undo::Retry { next, at } => {
                    let Some(end) = self.attempt(next, at)? else { continue };
                    self.steps.spend((self.trail.len() - base) / 8)?;
                    self.trail.extract_if(base.., |undo| matches!(undo, Undo::Retry { .. })).for_each(drop);
                    return Ok(Some(end));
                }
            }
        }
        Ok(None)
    }

    /// Follows one path until it accepts or fails.
    fn attempt(&mut self, mut next: usize, mut at: usize) -> Checked<Option<usize>> {
        loop {
            self.steps.spend(1)?;
            let instruction = self.program.instructions[next];
            let mut reached = Some(at);
            next += 1;
            match instruction {
                Instruction::Accept => return Ok(reached),
                Instruction::Read(class, way) => reached = self.read(class, way, at),
                Instruction::ReadAgain { slot, ignores_case } => {
                    let Some(earlier) = self.text.get(self.marks[slot]..self.marks[slot + 1]) else {
                        return Ok(None);
                    };
                    self.steps.read(earlier)?;
                    let is_equal = |found: &&str| {
                        *found == earlier || ignores_case && found.eq_ignore_ascii_case(earlier)
                    };
                    reached =
                        self.text[at..].get(..earlier.len()).filter(is_equal).map(|found| at + found.len());
                }
                Instruction::Assert(assertion) => reached = holds(assertion, self.text, at).then_some(at),
                Instruction::Either(first, second) => {
                    self.remember(Undo::Retry { next: second, at })?;
                    next = first;
                }
                Instruction::Mark(slot) => {
                    self.remember(Undo::Restore { slot, mark: self.marks[slot] })?;
                    self.marks[slot] = at;
                }
                Instruction::JumpIfAtMark { slot, .. } if self.marks[slot] != at => {}
                Instruction::Jump(to) | Instruction::JumpIfAtMark { to, .. } => next = to,
                Instruction::Nested { purpose, then } => {
                    let end = self.run(next, at)?;
                    next = then;
                    reached = match purpose {
                        Purpose::Required => end.and(reached),
                        Purpose::Forbidden => end.xor(reached),
                        Purpose::Atomic => end,
                    };
                }
            }
            let Some(reached) = reached else { return Ok(None) };
            at = reached;
        }
    }

    fn read(&self, class: usize, way: Way, at: usize) -> Option<usize> {
        let ranges = self.program.classes[class].ranges();
        let is_member = |sign: &char| {
            ranges
                .get(ranges.partition_point(|range| range.end() < *sign))
                .is_some_and(|it| it.start() <= *sign)
        };
        Some(match way {
            Way::Forward => at + self.text[at..].chars().next().filter(is_member)?.len_utf8(),
            Way::Backward => at - self.text[..at].chars().next_back().filter(is_member)?.len_utf8(),
        })
    }

    fn remember(&mut self, undo: Undo) -> Checked {
        if self.trail.len() == TRAIL_MAX {
            return Err(Fault::unsupported("the text is too long for its pattern"));
        }
        self.trail.push(undo);
        Ok(())
    }
}

fn holds(assertion: Assertion, text: &str, at: usize) -> bool {
    let before = text[..at].chars().next_back();
    let after = text[at..].chars().next();
    let is_word = |side: Option<char>| side.is_some_and(regex_syntax::is_word_character);
    let ends_line =
        |side: Option<char>, crlf: bool| side.is_none_or(|sign| sign == '\n' || crlf && sign == '\r');
    match assertion {
        Assertion::StartText => before.is_none(),
        Assertion::EndText | Assertion::EndTextIgnoreTrailingNewlines { .. } => after.is_none(),
        Assertion::StartLine { crlf } | Assertion::StartLineOniguruma { crlf } => ends_line(before, crlf),
        Assertion::EndLine { crlf } => ends_line(after, crlf),
        Assertion::WordBoundary => is_word(before) != is_word(after),
        Assertion::NotWordBoundary => is_word(before) == is_word(after),
        Assertion::LeftWordBoundary => !is_word(before) && is_word(after),
        Assertion::RightWordBoundary => is_word(before) && !is_word(after),
        Assertion::LeftWordHalfBoundary => !is_word(before),
        Assertion::RightWordHalfBoundary => !is_word(after),
    }
}
