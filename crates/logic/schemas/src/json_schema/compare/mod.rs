//! Compares two schemas: first the verdicts of all pairs of nodes that matter, then a walk along the incompatible pairs.

mod finding;
mod nouns;
mod pairs;
mod rules;
mod wording;

use std::collections::BTreeSet;

use self::finding::{Finding, Problem, Step};
use self::pairs::{Pair, Pairs};
use super::Policy;
use super::model::Node;
use crate::{Direction, Incompatibility};

/// The budget of a comparison. A step is about one look-up in a map, and an ordinary property takes 15.
pub const STEPS_MAX: usize = 5_000_000;

const INCOMPATIBILITIES_MAX: usize = 100;

/// How many levels of a branch are searched for the cause of its incompatibility.
const CAUSE_DEPTH_MAX: usize = 32;

pub fn incompatibilities(
    new: &[Node],
    old: &[Node],
    direction: Direction,
    policy: Policy,
    steps_max: usize,
    steps: &mut usize,
) -> Vec<Incompatibility> {
    let schemas = match direction {
        Direction::Backward => [old, new],
        Direction::Forward => [new, old],
    };
    let mut pairs = Pairs::new(schemas, policy, steps_max);
    let roots = pairs.followed(Pair::default());
    // The first question queues the roots.
    pairs.is_compatible(roots);
    pairs.settle(|pairs, pair| rules::check(pairs, pair).is_empty());
    let mut found =
        if pairs.is_compatible(roots) { Vec::new() } else { report(&mut pairs, roots, direction) };
    if pairs.is_exhausted() && found.len() < INCOMPATIBILITIES_MAX {
        found.push(wording::too_complex(steps_max));
    }
    *steps += steps_max - pairs.steps_left();
    found
}

/// Lists the problems of `roots` and of the pairs inside, depth first.
fn report(pairs: &mut Pairs<'_>, roots: Pair, direction: Direction) -> Vec<Incompatibility> {
    let (mut found, mut steps, mut entered) = (Vec::new(), Vec::new(), BTreeSet::new());
    entered.insert(roots);
    let mut stack = vec![(roots, rules::check(pairs, roots).into_iter(), 0)];
    while found.len() < INCOMPATIBILITIES_MAX && !pairs.is_exhausted() {
        let Some((pair, findings, found_before)) = stack.last_mut() else { break };
        match findings.next() {
            Some(Finding::Own(step, kind, problem)) => {
                let mut steps = [&steps[..], &[step]].concat();
                let path = finding::path(&steps);
                let cause = cause(pairs, problem, &mut steps);
                if !pairs.is_exhausted() {
                    let (reason, advice) = wording::explain(pairs, cause, &steps, direction);
                    pairs.spend(path.len());
                    found.push(Incompatibility { kind, path, reason, advice });
                }
            }
            Some(Finding::Inner(step, inner)) if entered.insert(inner) => {
                steps.push(step);
                stack.push((inner, rules::check(pairs, inner).into_iter(), found.len()));
            }
            Some(Finding::Inner(..)) => {}
            None => {
                // A shared definition is reported at each use. A pair that only led into a circle is not entered again,
                // because the number of such ways can be exponential.
                if found.len() > *found_before {
                    entered.remove(pair);
                }
                stack.pop();
                steps.pop();
            }
        }
    }
    found
}

/// The problem to explain; the way to it is appended to `steps`. Kind and path end at a combination, but a person needs to know
/// what has changed inside the branch.
fn cause<'a>(pairs: &mut Pairs<'a>, mut problem: Problem<'a>, steps: &mut Vec<Step<'a>>) -> Problem<'a> {
    let mut entered = Vec::new();
    while let Problem::Branch(pair) = problem
        && entered.len() < CAUSE_DEPTH_MAX
    {
        entered.push(pair);
        let next = rules::check(pairs, pair)
            .into_iter()
            .map(|finding| match finding {
                Finding::Own(step, _, problem) => (step, problem),
                Finding::Inner(step, inner) => (step, Problem::Branch(inner)),
            })
            .find(|(_, problem)| !matches!(problem, Problem::Branch(inner) if entered.contains(inner)));
        let Some((step, inner)) = next else { break };
        steps.push(step);
        problem = inner;
    }
    problem
}
