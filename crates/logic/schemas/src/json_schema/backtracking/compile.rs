//! Turns the tree of an expression into instructions. A counted repetition is written out, and its copies share their classes.

use std::collections::BTreeMap;
use std::ptr;

use fancy_regex::{Expr, LookAround};
use regex_syntax::hir::{Class, ClassUnicode, ClassUnicodeRange, HirKind};

use super::{Instruction, Program, Purpose, Way};
use crate::data::Steps;

/// The most nodes after the repetitions are written out.
const NODES_MAX: usize = 150_000;
/// About half the bytes of a node's instructions.
const STEPS_PER_NODE: usize = 24;

impl Program {
    /// `None` if the expression is too large or has syntax that Java lacks, or if the steps are spent.
    pub fn compile(root: &Expr, steps: &mut Steps) -> Option<Self> {
        let mut compiler = Compiler {
            program: Self::default(),
            indexes: BTreeMap::new(),
            groups: 0,
            nodes_left: NODES_MAX,
            steps,
        };
        compiler.index(root)?;
        compiler.program.slots = 2 * compiler.groups;
        compiler.node(root, Way::Forward)?;
        compiler.add(Instruction::Accept);
        Some(compiler.program)
    }
}

struct Compiler<'a> {
    program: Program,
    /// For a group its first slot, and for a character its class.
    indexes: BTreeMap<*const Expr, usize>,
    groups: usize,
    nodes_left: usize,
    steps: &'a mut Steps,
}

impl Compiler<'_> {
    fn index(&mut self, node: &Expr) -> Option<()> {
        if is_character(node) {
            self.indexes.insert(ptr::from_ref(node), self.program.classes.len());
            self.program.classes.push(class(node)?);
        } else if let Expr::Group(_) = node {
            self.indexes.insert(ptr::from_ref(node), 2 * self.groups);
            self.groups += 1;
        }
        node.children_iter().try_for_each(|child| self.index(child))
    }

    fn node(&mut self, node: &Expr, way: Way) -> Option<()> {
        self.nodes_left = self.nodes_left.checked_sub(1)?;
        self.steps.spend(STEPS_PER_NODE).ok()?;
        let index = self.indexes.get(&ptr::from_ref(node)).copied();
        match node {
            _ if is_character(node) => self.add(Instruction::Read(index?, way)),
            Expr::Empty => {}
            Expr::Assertion(assertion) => self.add(Instruction::Assert(*assertion)),
            Expr::Concat(parts) if way == Way::Forward => {
                parts.iter().try_for_each(|it| self.node(it, way))?
            }
            Expr::Concat(parts) => parts.iter().rev().try_for_each(|it| self.node(it, way))?,
            Expr::Alt(branches) => self.alternatives(branches, way)?,
            Expr::Group(inner) => {
                let first = if way == Way::Forward { index? } else { index? + 1 };
                self.add(Instruction::Mark(first));
                self.node(inner, way)?;
                self.add(Instruction::Mark(first ^ 1));
            }
            Expr::Repeat { child, lo, hi, greedy } => {
                (0..*lo).try_for_each(|_| self.node(child, way))?;
                let choices = match *hi {
                    usize::MAX => vec![self.endless_round(child, way)?],
                    _ => (*lo..*hi).map(|_| self.after_gap(child, way)).collect::<Option<_>>()?,
                };
                let end = self.end();
                for at in choices {
                    self.program.instructions[at] = if *greedy {
                        Instruction::Either(at + 1, end)
                    } else {
                        Instruction::Either(end, at + 1)
                    };
                }
            }
            Expr::LookAround(inner, look) => match look {
                LookAround::LookAhead => self.nested(inner, Purpose::Required, Way::Forward)?,
                LookAround::LookAheadNeg => self.nested(inner, Purpose::Forbidden, Way::Forward)?,
                LookAround::LookBehind => self.nested(inner, Purpose::Required, Way::Backward)?,
                LookAround::LookBehindNeg => self.nested(inner, Purpose::Forbidden, Way::Backward)?,
            },
            Expr::AtomicGroup(inner) => self.nested(inner, Purpose::Atomic, way)?,
            Expr::Backref { group, casei } if way == Way::Forward && (1..=self.groups).contains(group) => {
                self.add(Instruction::ReadAgain { slot: 2 * (group - 1), ignores_case: *casei });
            }
            _ => return None,
        }
        Some(())
    }

    fn alternatives(&mut self, branches: &[Expr], way: Way) -> Option<()> {
        let (last, others) = branches.split_last()?;
        let mut exits = Vec::new();
        for branch in others {
            let choice = self.after_gap(branch, way)?;
            exits.push(self.gap());
            self.program.instructions[choice] = Instruction::Either(choice + 1, self.end());
        }
        self.node(last, way)?;
        for exit in exits {
            self.program.instructions[exit] = Instruction::Jump(self.end());
        }
        Some(())
    }

    /// Adds a loop, and returns the gap for the choice whether to enter it.
    fn endless_round(&mut self, body: &Expr, way: Way) -> Option<usize> {
        let choice = self.gap();
        if is_character(body) {
            self.node(body, way)?;
        } else {
            let slot = self.program.slots;
            self.program.slots += 1;
            self.add(Instruction::Mark(slot));
            self.node(body, way)?;
            self.add(Instruction::JumpIfAtMark { slot, to: self.end() + 2 });
        }
        self.add(Instruction::Jump(choice));
        Some(choice)
    }

    fn nested(&mut self, inner: &Expr, purpose: Purpose, way: Way) -> Option<()> {
        let start = self.after_gap(inner, way)?;
        self.add(Instruction::Accept);
        self.program.instructions[start] = Instruction::Nested { purpose, then: self.end() };
        Some(())
    }

    /// Adds a gap and a node, and returns the gap.
    fn after_gap(&mut self, node: &Expr, way: Way) -> Option<usize> {
        let gap = self.gap();
        self.node(node, way).map(|()| gap)
    }

    /// The place for an instruction whose target is not known yet.
    fn gap(&mut self) -> usize {
        self.add(Instruction::Accept);
        self.end() - 1
    }

    fn add(&mut self, instruction: Instruction) {
        self.program.instructions.push(instruction);
    }

    fn end(&self) -> usize {
        self.program.instructions.len()
    }
}

fn is_character(node: &Expr) -> bool {
    matches!(node, Expr::Any { .. } | Expr::Literal { .. } | Expr::Delegate { .. })
}

fn class(character: &Expr) -> Option<ClassUnicode> {
    let mut text = String::new();
    character.to_str(&mut text, 0);
    match regex_syntax::parse(&text).ok()?.into_kind() {
        HirKind::Class(Class::Unicode(class)) => Some(class),
        HirKind::Class(Class::Bytes(class)) => class.to_unicode_class(),
        HirKind::Literal(bytes) => {
            let only = str::from_utf8(&bytes.0).ok()?.parse().ok()?;
            Some(ClassUnicode::new([ClassUnicodeRange::new(only, only)]))
        }
        _ => None,
    }
}
