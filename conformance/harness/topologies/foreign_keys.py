"""A model of foreign-key joins. It judges Rust's repairs, which Java lacks.

After each commit, the rows of the result must be the relational join of the rows of the inputs.
"""

import functools
import urllib.parse

from harness.topologies.cases import Answer, Case, Mismatch, Node, by_id, is_versioned, owner, step_of
from harness.topologies.interpreters import Interpreter

Rows = dict[str, str]
KEYS = ["a", "b", "ab", "é", "a", "b", "", None]


def judged(case: Case) -> list[Node]:
    """The joins whose tables are the last updates of their keys. That is not so with versions, or with `revives`."""
    nodes = by_id(case)

    def revives(name: str) -> bool:
        node = nodes[owner(name)]
        return "stored" not in node and ("revives" in node or any(map(revives, node["from"])))

    is_plain = lambda name: not is_versioned(nodes, name) and not revives(name)
    return [node for node in case["nodes"] if node["op"] == "join.foreign_key" and all(map(is_plain, tables(node)))]


def mismatches(case: Case, rust: Interpreter) -> list[Mismatch]:
    """The model's rows take the place of Java's."""
    if not (joins := judged(case)):
        return []
    tapped = {name for join in joins for name in tables(join)}
    answer = rust(case | {"nodes": [node | {"tap": True} if node["id"] in tapped else node for node in case["nodes"]]})
    found = [Mismatch(step_of(line), "error", None, line) for line in answer.get("error", [])]
    for number, step in enumerate(case["steps"], 1):
        for join in joins if "commit" in step or "manual_commits" not in case else []:
            left, right, result = (rows(answer, name, number) for name in tables(join))
            if result != (expected := joined(join, left, right)):
                found.append(Mismatch(number, f"the rows of {join['id']}", str(expected), str(result)))
    return found


def tables(join: Node) -> list[str]:
    return [*join["from"], join["id"]]


def rows(answer: Answer, table: str, step: int) -> Rows:
    last = dict(line.split(" ")[1:3] for line in answer.get(f"out-{table}", []) if step_of(line) <= step)
    return {urllib.parse.unquote(key): urllib.parse.unquote(value) for key, value in last.items() if value != "~"}


def joined(join: Node, left: Rows, right: Rows) -> Rows:
    """The closures are those of `Node.java`. An empty right row counts as null, because Java's format cannot carry it."""
    mix = lambda code, byte: (code ^ byte) * 16777619 % 2**32
    pick = lambda count, text: (functools.reduce(mix, text.encode(), join["salt"]) >> 8) % count
    result = {}
    for key, row in left.items():
        foreign = KEYS[pick(8 if "nulls" in join else 7, f"({key},{row})")]
        partner = None if foreign is None else right.get(foreign)
        text = f"({row},{partner or 'null'})"
        if (partner or join["kind"] == "left") and not ("nulls" in join and pick(5, text) == 0):
            result[key] = text if len(text.encode()) <= 24 else f"#{pick(1 << 24, text)}"
    return result
