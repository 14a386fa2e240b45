"""Which operators and options a case has exercised. A node counts only if its own output was compared, and is not empty."""

from collections.abc import Iterator

from harness.topologies.cases import Answer, Case, Node, by_id
from harness.topologies.operators import JOINS, OPERATORS, WINDOWS

OPTIONS = """anchor bytes_max cached cancels_after child configured duplicates empty_caches extract_time group_by history
    manual_commits partitions records_max retention reuses_sources uneven unlogged""".split()
FEATURES = {
    *OPERATORS,
    *(f"{op} {window}" for op in OPERATORS if op.startswith("grouped.") for window in ["by key", *WINDOWS]),
    *(f"on_close {window}" for window in WINDOWS if window not in ("unlimited", "custom")),
    *(f"join.{verb} {kind}" for verb, kinds in JOINS.items() for kind in kinds),
    *(f"join.{verb} with_key" for verb in JOINS if verb != "foreign_key"),
    "join.table grace",
    "punctuate stream_time",
    "punctuate wall_clock",
    *OPTIONS,
}


def exercised(case: Case, answer: Answer) -> set[str]:
    nodes = by_id(case)
    seen = [node for node in nodes.values() if has_output(node, case, answer)]
    seen += [nodes[node["store"]] for node in seen if "store" in node]
    seen += [nodes[node["from"][1]] for node in seen if node["op"] == "join.global" and node["kind"] == "inner"]
    return FEATURES & {name for node in seen for name in [*case, *names(node)]}


def has_output(node: Node, case: Case, answer: Answer) -> bool:
    if node["op"] == "stream.to":
        return "shared" in answer and all(other["op"] != "stream.to_chosen" for other in case["nodes"])
    if node["op"] == "stream.print":
        return "printed" in answer
    return f"out-{node['id']}" in answer or f"seen-{node['id']}" in answer


def names(node: Node) -> Iterator[str]:
    op = node["op"]
    yield from [op, f"{op} {node.get('kind') or node.get('window', 'by key')}", f"punctuate {node.get('punctuate')}"]
    for option in node:
        yield from [option, f"{op} {option}", f"{option} {node.get('window')}"]
