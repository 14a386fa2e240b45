"""The operators of `milena-streams` give the records of Java's, in generated topologies with generated input.

`MILENA_SEEDS=17,42` runs single cases. `conformance/topologies/README.md` explains the comparison.
"""

import collections
import os

from harness.checks import case, equal
from harness.topologies import coverage, foreign_keys, interpreters
from harness.topologies.generator import generate
from harness.topologies.judge import Judge

INCLUDES_KAFKA = "compares the records of Rust's operators with those of Java's"
EXPLAINED_MAX = 3


def run(world) -> None:
    chosen = [int(seed) for seed in os.environ.get("MILENA_SEEDS", "").split(",") if seed]
    seeds = chosen or range(world.amount(10_000, 500))
    exercised, differences = collections.Counter(), collections.Counter()
    with case("all topics are equal in Java and in Rust"), interpreters.java() as java, interpreters.rust() as rust:
        judge, failed, lines = Judge(java, rust), [], 0
        for seed in seeds:
            verdict = judge.verdict(generate(seed))
            if verdict.mismatches:
                failed.append(seed)
                continue
            exercised.update(coverage.exercised(verdict.case, verdict.expected))
            differences.update(verdict.differences or ["none"])
            lines += sum(map(len, verdict.expected.values()))
        print(f"{len(seeds) - len(failed)} of {len(seeds)} cases are equal, with {lines} lines")
        show("cases by deliberate difference", differences)
        show("cases in which an operator or an option had output", exercised)
        for seed in failed[:EXPLAINED_MAX]:
            print(f"seed {seed}, shrunk: {judge.explain(generate(seed))}")
        equal(failed, [], "the seeds with mismatches")
    with case("foreign-key joins with repairs give the rows of a relational join"), interpreters.rust() as rust:
        judged = [seed for seed in seeds if foreign_keys.judged(generate(seed))]
        print(f"the model judges {len(judged)} cases")
        wrong = {seed: found[0] for seed in judged if (found := foreign_keys.mismatches(generate(seed), rust))}
        equal(wrong, {}, "the first mismatch of each seed")
    if not chosen:
        with case("each operator had output"):
            equal(sorted(coverage.FEATURES - exercised.keys()), [], "operators and options without output")


def show(title: str, counts: collections.Counter) -> None:
    print(f"{title}:", *(f"{count:8} {name}" for name, count in sorted(counts.items())), sep="\n", flush=True)
