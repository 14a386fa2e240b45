"""The share of a node's instructions that its metrics need, counted by callgrind.

The program needs line tables (`cargo build --profile bench-quick`), so that inlined functions are found by their source files.
The kernel's instructions are not counted, so that the share of all instructions is smaller.
"""

import collections
import pathlib
import re
from collections.abc import Iterator, Mapping

from harness import processes
from harness.clients import kcat
from harness.costs.counts.counted import ON_DEMAND, Counted

RECORDS = 20_000
# The source files that only count or show.
METRICS = re.compile(
    r"crates/\w+/(metrics/|net/src/server/request_metrics/|protocol/src/error_counts|broker/src/partition/traffic)"
)
# Records of 1 KB: in a batch of 100 KB, and each in a batch of its own.
LOADS = {"batches of 100 KB": 100_000, "batches of one record": 1}


def measured() -> Iterator[tuple[str, float, str]]:
    """The share of metrics in the instructions of producing and consuming, by the size of the batches."""
    lines = [b"%01023d" % number for number in range(RECORDS)]
    for title, batch_bytes in LOADS.items():
        with Counted(ON_DEMAND) as node:
            produce = lambda: kcat.produce(node, "t", lines, "-X", "acks=all", "-X", f"batch.size={batch_bytes}")
            produce()
            node.count("on")
            produce()
            kcat.consume(node, "t", "-e", "-o", f"-{RECORDS}", format="x")
            node.count("off")
            node.stop()
            yield f"share of metrics, {title}", share(node.counts, node.binary()), "%"


def share(counts: pathlib.Path, binary: str) -> float:
    """The percentage of instructions in lines of METRICS, wherever they were inlined."""
    costs = instructions(counts)
    own = {address: cost for (program, address), cost in costs.items() if program == pathlib.Path(binary).name}
    sources = sources_of(own, binary)
    if not any("request_metrics" in source for source in sources.values()):
        raise SystemExit(f"{binary} has no line tables: build it with cargo build --profile bench-quick")
    found = sum(cost for address, cost in own.items() if METRICS.search(sources.get(address, "")))
    return 100 * found / sum(costs.values())


def instructions(counts: pathlib.Path) -> Mapping[tuple[str, int], int]:
    """Instructions by program and address, without those of called functions."""
    costs: collections.Counter[tuple[str, int]] = collections.Counter()
    programs: dict[str, str] = {}
    program, address, is_call = "", 0, False
    for line in counts.read_text().splitlines():
        if named := re.match(r"(c?)ob=(\(\d+\))(?: .*/([^/]+))?", line):
            programs.setdefault(named[2], named[3] or "")
            program = program if named[1] else programs[named[2]]
        elif line.startswith("calls="):
            is_call = True
        elif line[:1] in set("0123456789+-*"):
            place, _, cost = line.split()
            # Relative to the line before, unless it is whole.
            address = address if place == "*" else int(place, 0) + (0 if place.startswith("0x") else address)
            if not is_call:
                costs[program, address] += int(cost)
            is_call = False
    return costs


def sources_of(addresses: Mapping[int, int], binary: str) -> Mapping[int, str]:
    """The source files of each address: the inlined function's, and those of the functions around it."""
    asked = "\n".join(map(hex, addresses)).encode()
    told = processes.run(["addr2line", "-a", "-i", "-e", binary], stdin=asked, seconds=600).decode()
    blocks = re.split(r"^0x([0-9a-f]+)$", told, flags=re.MULTILINE)[1:]
    return {int(address, 16): lines for address, lines in zip(blocks[::2], blocks[1::2])}
