"""Event patterns have the verdicts of AWS's own matcher, for generated patterns and events.

A seed gives 20 patterns and 20 events. Both programs judge each pair alone, and Milena's also matches with an index of all 20.
AWS's matcher misses a few matches. Where the two differ, it judges the parts of the pattern one by one, and then has to agree.
`MILENA_SEEDS=17,42` runs single seeds.
"""

import collections
import json
import os
from typing import Any

from harness import processes
from harness.checks import case, equal, true
from harness.rules import judges
from harness.rules.generator import Generator

INCLUDES_KAFKA = "needs no broker, and compares Milena's verdicts with those of AWS's matcher"
PATTERNS, EVENTS = 20, 20
SEEDS_AT_A_TIME = 10_000


def run(world: Any) -> None:
    chosen = [int(seed) for seed in os.environ.get("MILENA_SEEDS", "").split(",") if seed]
    seeds = chosen or list(range(world.amount(25_000, 500)))
    counts: collections.Counter[str] = collections.Counter()
    with case("both refuse the same patterns, and find the same matches"):
        differences = []
        for first in range(0, len(seeds), SEEDS_AT_A_TIME):
            differences += compare(seeds[first : first + SEEDS_AT_A_TIME], counts)
        print(", ".join(f"{count:,} {name}" for name, count in counts.items()), flush=True)
        equal(sorted(differences, key=len)[:5], [], f"the shortest of {len(differences)} differences")
    if not chosen:
        with case("the cases have refusals, matches and mismatches"):
            true(counts["refused"] > counts["patterns"] / 50, "refusals")
            true(0.05 < counts["matches"] / counts["pairs"] < 0.5, "the share of matches")


def compare(seeds: list[int], counts: collections.Counter[str]) -> list[str]:
    cases = []
    for seed in seeds:
        generator = Generator(seed)
        cases.append((seed, [generator.pattern() for _ in range(PATTERNS)], [generator.event() for _ in range(EVENTS)]))
    lines = [line for _, patterns, events in cases for line in ("C", *map("P ".__add__, patterns), *map("E ".__add__, events))]
    answers = lambda command: processes.run([*command, "--alone"], "\n".join(lines).encode(), seconds=1800).decode().splitlines()
    both, differences = zip(answers(judges.java()), answers(judges.rust()), strict=True), []
    doubted: list[tuple[int, str, str, bool]] = []
    for seed, patterns, events in cases:
        verdicts, matches = [next(both) for _ in patterns], [next(both) for _ in events]
        accepted = [pattern for pattern, (java, _) in zip(patterns, verdicts, strict=True) if java == "ok"]
        counts.update(patterns=PATTERNS, refused=PATTERNS - len(accepted), events=EVENTS, pairs=len(accepted) * EVENTS)
        if wrong := [
            f"seed {seed}: AWS: {java}: {it}" for it, (java, rust) in zip(patterns, verdicts, strict=True) if java != rust
        ]:
            differences += wrong
            continue
        for event, (java, rust) in zip(events, matches, strict=True):
            expected = set(json.loads(java))
            counts["matches"] += len(expected)
            doubted += [(seed, accepted[number], event, number not in expected) for number in expected ^ set(json.loads(rust))]
    pairs = "".join(f"{pattern}\n{event}\n" for _, pattern, event, _ in doubted)
    again = processes.run(judges.java("Parts"), pairs.encode(), seconds=1800).split()
    for (seed, pattern, event, matches), second in zip(doubted, again, strict=True):
        if json.loads(second) == matches:
            counts["verdicts that AWS's matcher reverses for the parts of the pattern"] += 1
        else:
            differences.append(f"seed {seed}: AWS: {not matches}: {pattern} with {event}")
    return differences
