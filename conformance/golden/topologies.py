"""Records Java's answers for some cases of the suite `streams-operators`, in crates/logic/topology/testdata.

cd conformance && python3 -m golden.topologies

The cases are the first in which each operator has output, and the first with each deliberate difference.
"""

import collections
import gzip
import json

from harness.checks import equal, true
from harness.nodes import brokers
from harness.topologies import coverage, interpreters
from harness.topologies.generator import generate
from harness.topologies.judge import Judge

FILE = brokers.ROOT / "crates/logic/topology/testdata/java.json.gz"
BYTES_MAX = 300_000
CASES_FOR_EACH = 2
# These seeds have caches of the size 0, and a stream that is merged with itself. Both have shown bugs.
REGRESSIONS = [3, 28, 161]


def main() -> None:
    counts: collections.Counter[str] = collections.Counter()
    kept = []
    with interpreters.java() as java, interpreters.rust() as rust:
        for seed in dict.fromkeys([*REGRESSIONS, *range(500)]):
            case, expected, differences, mismatches = Judge(java, rust).verdict(generate(seed))
            equal(mismatches, [], f"the mismatches of seed {seed}")
            shown = [*coverage.exercised(case, expected), *differences]
            # A test cannot read its own standard output.
            if "printed" not in expected and (seed in REGRESSIONS or any(counts[name] < CASES_FOR_EACH for name in shown)):
                counts.update(shown)
                kept.append([seed, case, expected])
    equal(coverage.FEATURES - counts.keys(), {"stream.print"}, "operators and options without output")
    packed = gzip.compress(json.dumps(kept, sort_keys=True, separators=(",", ":")).encode(), mtime=0)
    true(len(packed) <= BYTES_MAX, f"the file would have {len(packed)} bytes")
    FILE.write_bytes(packed)
    print(f"{len(kept)} cases in {len(packed)} bytes")


if __name__ == "__main__":
    main()
