"""Cases and answers as JSON, and what can be read from them."""

import itertools
from typing import Any, NamedTuple

from harness.topologies.operators import OPERATORS

Case = dict[str, Any]
Node = dict[str, Any]
Step = dict[str, Any]
# Lines by subject, which is mostly a topic. Each line begins with the number of its step.
Answer = dict[str, list[str]]


class Mismatch(NamedTuple):
    """The first line of a subject in which two answers differ."""

    step: int
    subject: str
    java: str | None
    rust: str | None


def mismatches(java: Answer, rust: Answer) -> list[Mismatch]:
    """One for each subject that differs, the earliest first."""
    found = []
    for subject in java.keys() | rust.keys():
        if java.get(subject) != rust.get(subject):
            pairs = itertools.zip_longest(java.get(subject, []), rust.get(subject, []))
            pair = next(pair for pair in pairs if pair[0] != pair[1])
            found.append(Mismatch(min(step_of(line) for line in pair if line), subject, *pair))
    return sorted(found)


def step_of(line: str) -> int:
    return int(line.partition(" ")[0])


def without(options: dict[str, Any], *names: str) -> dict[str, Any]:
    return {name: value for name, value in options.items() if name not in names}


def by_id(case: Case) -> dict[str, Node]:
    return {node["id"]: node for node in case["nodes"]}


def owner(result: str) -> str:
    """The id of the node that has a result, such as `n3` for the branch `n3.1`."""
    return result.partition(".")[0]


def needs(node: Node) -> list[str]:
    """The ids of the inputs and of the store of a node."""
    return [*map(owner, node["from"]), *([node["store"]] if "store" in node else [])]


def result_kind(node: Node) -> str:
    return "windowed" if "window" in node else OPERATORS[node["op"]].result


def input_topics(case: Case) -> list[str]:
    sources = [node for node in case["nodes"] if node["op"].startswith("source.") or node["op"] == "store.global"]
    return [f"in-{node['id']}" for node in sources] + [f"in-{node['id']}.1" for node in sources if node["op"] == "source.streams"]


def is_versioned(nodes: dict[str, Node], name: str) -> bool:
    """Whether a table has versions, or may inherit them."""
    node = nodes[owner(name)]
    return "history" in node if "stored" in node else any(is_versioned(nodes, parent) for parent in node["from"])


def windows_above(nodes: dict[str, Node], node: Node) -> list[Node]:
    """The aggregates from which a windowed table comes."""
    return [node] if "window" in node else [each for name in node["from"] for each in windows_above(nodes, nodes[name])]


def joined_windows(nodes: dict[str, Node]) -> list[Node]:
    joins = [node for node in nodes.values() if node["op"].startswith("windowed.") and node["op"].endswith("join")]
    return [each for join in joins for each in windows_above(nodes, join)]


def suppressed_windows_of_versions(nodes: dict[str, Node]) -> list[Node]:
    """The windowed aggregates between a versioned table and a `suppress`."""
    suppressing = [node for node in nodes.values() if node["op"].startswith("windowed.suppress")]
    windows = [each for node in suppressing for each in windows_above(nodes, node)]
    return [each for each in windows if any(is_versioned(nodes, name) for name in each["from"])]
