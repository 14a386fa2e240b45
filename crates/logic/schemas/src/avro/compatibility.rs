//! Decides whether a reader's schema reads all data of a writer's, as Java's `SchemaCompatibility` does.
//!
//! Three verdicts differ. Java ignores logical types, so it accepts another decimal scale or time unit. It accepts promotions that
//! change values. And an ambiguous alias makes Java fail even while it tries a union's branch that has the wrong name.

use super::budget::Budget;
use super::comparison::{Comparison, Findings, Search};
use super::finding::{Path, Problem, Site};
use super::model::{Type, TypeId};

/// Java's paths are not worth a long search.
const STEPS_IN_ORDER_MAX: usize = 200_000;

/// Why the type `reader` of `readers` does not read the type `writer` of `writers`. Adds its work to `steps`.
pub(super) fn compare<'a>(
    readers: &'a [Type],
    reader: TypeId,
    writers: &'a [Type],
    writer: TypeId,
    steps: &mut usize,
) -> Findings<'a> {
    let site = Site {
        reader: &readers[reader],
        writer: &writers[writer],
        field: None,
        path: Path::default(),
        depth: 0,
    };
    let mut run = |search, budget: Budget| {
        let steps_max = budget.steps_left();
        let mut comparison = Comparison::new(readers, writers, search, budget);
        let compared = comparison.pair(reader, writer, site.clone());
        *steps += steps_max - comparison.budget.steps_left();
        compared.unwrap_or_else(|finding| vec![finding])
    };
    let findings = run(Search::ByName, Budget::default());
    if !has_reasons(&findings) {
        return findings;
    }
    let as_in_java = run(Search::InOrder, Budget::of(STEPS_IN_ORDER_MAX));
    if has_reasons(&as_in_java) { as_in_java } else { findings }
}

fn has_reasons(findings: &Findings<'_>) -> bool {
    findings.first().is_some_and(|first| !matches!(first.problem, Problem::TooComplex))
}
