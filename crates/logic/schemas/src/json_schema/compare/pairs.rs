//! The state of a comparison: which pairs of nodes are known to be incompatible, which must be checked, and the budget.
//!
//! A pair counts as compatible until its check finds a problem. Then the pairs that relied on it are checked again. A verdict
//! changes at most once, so this ends also for recursive schemas, and it needs no stack.

use std::collections::{BTreeMap, BTreeSet};

use crate::data::Steps;
use crate::json_schema::Policy;
use crate::json_schema::model::{Node, NodeId, followed};
use crate::json_schema::pattern::Pattern;

/// The cost of a new pair, through which the budget also bounds memory.
const STEPS_PER_PAIR: usize = 10;

/// The question whether one node accepts the data of another. The default is the pair of the roots.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Pair {
    pub writer: NodeId,
    pub reader: NodeId,
    /// Whether the two schemas have changed roles, as they do inside `not`.
    pub is_swapped: bool,
}

pub struct Pairs<'a> {
    pub policy: Policy,
    /// The writer's schema and the reader's.
    schemas: [&'a [Node]; 2],
    /// In the order of their first use.
    verdicts: Vec<Verdict>,
    positions: BTreeMap<Pair, usize>,
    unchecked: BTreeSet<usize>,
    /// The position of the pair that is being checked.
    current: usize,
    patterns: BTreeMap<&'a str, Option<Pattern>>,
    steps_left: usize,
}

struct Verdict {
    pair: Pair,
    is_compatible: bool,
    /// The positions of the pairs that were told that this one is compatible.
    dependents: Vec<usize>,
}

impl<'a> Pairs<'a> {
    pub fn new(schemas: [&'a [Node]; 2], policy: Policy, steps_left: usize) -> Self {
        let (verdicts, positions, unchecked, patterns) = Default::default();
        Self { policy, schemas, verdicts, positions, unchecked, current: 0, patterns, steps_left }
    }

    /// The lists that contain the pair's writer and its reader.
    pub fn schemas(&self, pair: Pair) -> [&'a [Node]; 2] {
        [self.schemas[usize::from(pair.is_swapped)], self.schemas[usize::from(!pair.is_swapped)]]
    }

    /// The pair with targets in the place of references.
    pub fn followed(&self, pair: Pair) -> Pair {
        let [writers, readers] = self.schemas(pair);
        Pair { writer: followed(writers, pair.writer), reader: followed(readers, pair.reader), ..pair }
    }

    /// The verdict so far. A new pair is queued for its check.
    pub fn is_compatible(&mut self, pair: Pair) -> bool {
        let pair = self.followed(pair);
        let position = *self.positions.entry(pair).or_insert(self.verdicts.len());
        if position == self.verdicts.len() {
            self.verdicts.push(Verdict { pair, is_compatible: true, dependents: Vec::new() });
            self.unchecked.insert(position);
            self.spend(STEPS_PER_PAIR);
        }
        self.spend(1);
        let verdict = &mut self.verdicts[position];
        if verdict.is_compatible && verdict.dependents.last() != Some(&self.current) {
            verdict.dependents.push(self.current);
        }
        verdict.is_compatible
    }

    /// Checks pairs until all verdicts are final or the budget is spent.
    pub fn settle(&mut self, passes: fn(&mut Self, Pair) -> bool) {
        // The newest pair comes first, so that an object is checked again once, not once for each property that fails.
        while let Some(position) = self.unchecked.pop_last().filter(|_| !self.is_exhausted()) {
            self.current = position;
            let pair = self.verdicts[position].pair;
            // An incompatible pair is checked again, too: the report needs the verdicts of all branches that it tries now.
            if !passes(self, pair) {
                self.verdicts[position].is_compatible = false;
                self.unchecked.extend(std::mem::take(&mut self.verdicts[position].dependents));
            }
        }
    }

    /// Queues the current check again if it has asked for new pairs, and returns whether it did.
    pub fn postpone(&mut self) -> bool {
        self.unchecked.last() > Some(&self.current) && self.unchecked.insert(self.current)
    }

    /// Whether the regular expression `source` occurs in `name`. `None` if it cannot be run, or the budget is spent.
    pub fn search(&mut self, source: &'a str, name: &str) -> Option<bool> {
        if self.is_exhausted() {
            return None;
        }
        self.spend(1 + source.len() / 16);
        let mut steps = Steps(self.steps_left);
        let pattern = self.patterns.entry(source).or_insert_with(|| Pattern::compile(source, &mut steps));
        let occurs = pattern.as_ref().and_then(|pattern| pattern.occurs_in(name, &mut steps).ok());
        self.steps_left = steps.0;
        occurs
    }

    pub fn spend(&mut self, steps: usize) {
        self.steps_left = self.steps_left.saturating_sub(steps);
    }

    pub fn steps_left(&self) -> usize {
        self.steps_left
    }

    /// Whether the budget is spent. The result of a check that ends after that has no meaning.
    pub fn is_exhausted(&self) -> bool {
        self.steps_left == 0
    }
}
