"""Decides whether both interpreters agree on a case, and which deliberate differences that takes."""

import json
from typing import NamedTuple

from harness.topologies import shrinking
from harness.topologies.cases import Answer, Case, Mismatch, mismatches, without
from harness.topologies.differences import AMENDMENTS, JAVA_FLAGS, RUST_FLAGS, TOLERANCES
from harness.topologies.interpreters import Interpreter


class Verdict(NamedTuple):
    """`case` and `expected` include the differences."""

    case: Case
    expected: Answer
    differences: list[str]
    mismatches: list[Mismatch]


class Judge(NamedTuple):
    java: Interpreter
    rust: Interpreter

    def verdict(self, case: Case) -> Verdict:
        """It names only differences without which the case fails."""
        verdict = self.compare(case, [])
        if not verdict.mismatches or not (needed := fitting(case)):
            return verdict
        verdict = self.compare(case, needed)
        for name in [] if verdict.mismatches else needed:
            others = [other for other in needed if other != name]
            if others and not (plainer := self.compare(case, others)).mismatches:
                verdict, needed = plainer, others
        return verdict

    def compare(self, case: Case, amendments: list[str]) -> Verdict:
        for name in amendments:
            case = AMENDMENTS[name](case)
        # Without the other side's flags, an interpreter often has the answer already.
        java, rust = self.java(without(case, *RUST_FLAGS)), self.rust(without(case, "amended", *JAVA_FLAGS))
        differences = list(amendments)
        for tolerance in TOLERANCES:
            if java != rust and (tolerated := java | tolerance(java, rust)) != java:
                java = tolerated
                differences.append(tolerance.__name__)
        return Verdict(case, java, differences, mismatches(java, rust))

    def explain(self, case: Case) -> str:
        """A small case that fails like this one, and its first mismatches."""
        found = lambda case: self.compare(case, fitting(case)).mismatches
        has_error = lambda mismatches: any(each.subject == "error" for each in mismatches)
        first = found(case)
        fails = lambda smaller: bool(again := found(smaller)) and has_error(again) == has_error(first)
        shorter = case | {"steps": [*case["steps"][: first[0].step], {"commit": True}]}
        small = shrinking.shrink(shorter if fails(shorter) else case, fails)
        lines = [f"{each.subject}\n  Java: {each.java}\n  Rust: {each.rust}" for each in found(small)[:3]]
        return "\n".join([json.dumps(small, ensure_ascii=False), *lines])


def fitting(case: Case) -> list[str]:
    """The amendments that change a case, by themselves or after the earlier ones."""
    names, amended = [], case
    for name, amend in AMENDMENTS.items():
        if amend(case) != case or amend(amended) != amended:
            names.append(name)
            amended = amend(amended)
    return names
