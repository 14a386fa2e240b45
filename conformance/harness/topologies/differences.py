"""The deliberate differences from Java, which docs/differences.md explains.

A case first runs unchanged. If the answers differ, it runs again with amendments, each of which changes one rule. All records
must then be equal. A tolerance instead ignores one detail of the answers.
"""

import functools
import itertools
from collections.abc import Callable

from harness.topologies.cases import Answer, Case, Node, by_id, windows_above, without

# The amendments that an interpreter implements, and the nodes that they concern.
JAVA_FLAGS: dict[str, Callable[[Node], bool]] = {
    "needed_windows_stay": lambda node: node.get("window", "unlimited") != "unlimited",
    "one_time_for_cogroups": lambda node: "window" in node and node["op"] == "grouped.cogroup",
    "old_values_of_windows": lambda node: "window" in node and not node.keys() & {"cached", "on_close"},
    "old_values_of_suppress": lambda node: "suppress" in node["op"],
    "old_values_of_tables": lambda node: computes_old_values(node) and not node.keys() & {"cached", "window"},
    "order_of_punctuations": lambda node: "punctuate" in node,
    "null_keys_with_grace": lambda node: node["op"] == "join.table" and "grace" in node,
    "prompt_outer_results": lambda node: node["op"] == "join.stream" and node["kind"] != "inner",
    "null_keys_in_repartitions": lambda node: node["op"].startswith(("stream.repartition", "join.self", "grouped.")),
    "joins_of_cached_tables": lambda node: node["op"].endswith("join"),
    "tombstones_in_backward_scans": lambda node: node.get("window") == "sliding" and node.keys() >= {"cached", "nulls"},
}
# `foreign_keys.py` judges what this flag switches off.
RUST_FLAGS: dict[str, Callable[[Node], bool]] = {"repairs_of_foreign_keys": lambda node: node["op"] == "join.foreign_key"}


def computes_old_values(node: Node) -> bool:
    return "stored" in node and (node["op"].startswith("grouped.") or node["op"].endswith("join"))


def with_flag(name: str, case: Case) -> Case:
    nodes = [without(node, "cached") for node in case["nodes"]] if "empty_caches" in case else case["nodes"]
    if not any(map((JAVA_FLAGS | RUST_FLAGS)[name], nodes)):
        return case
    return case | {name: True} | ({"amended": True} if name in JAVA_FLAGS else {})


def suppress_waits_for_the_aggregate(case: Case) -> Case:
    """Java's suppress waits 1 ms longer for windows that include their ends."""

    def amended(node: Node) -> Node:
        windows = windows_above(by_id(case), node) if node["op"] == "windowed.suppress_until_close" else []
        if not windows or windows[0]["window"] not in ("sliding", "session"):
            return node
        return node | {"wait": 1 + max(each["grace"] + each["size"] * (each["window"] == "session") for each in windows)}

    return case | {"nodes": [amended(node) for node in case["nodes"]]}


def reads_through_caches(case: Case) -> Case:
    """Java's processors read a twin of their store that has no cache."""
    is_cached = lambda node: node["op"].startswith("store.") and "cached" in node
    return case | {"nodes": [node | {"twin": True} if is_cached(node) else node for node in case["nodes"]]}


AMENDMENTS: dict[str, Callable[[Case], Case]] = {
    **{each.__name__: each for each in [suppress_waits_for_the_aggregate, reads_through_caches]},
    **{name: functools.partial(with_flag, name) for name in RUST_FLAGS | JAVA_FLAGS},
}


def groups_that_java_refuses(java: Answer, rust: Answer) -> Answer:
    """Java cannot send its copartition groups, so Rust's are not compared."""
    return {"copartitioned": rust.get("copartitioned", [])} if java.get("copartitioned") == ["0 refused"] else {}


def order_of_colliding_topics(java: Answer, rust: Answer) -> Answer:
    """Topics of a copartition group may change places if they have the same place in Java's hash table."""
    groups = lambda answer: [(set(names), [*map(place, names)]) for names in map(str.split, answer.get("copartitioned", []))]
    return {"copartitioned": rust["copartitioned"]} if groups(rust) and groups(rust) == groups(java) else {}


def overlaps_of_colliding_topics(java: Answer, rust: Answer) -> Answer:
    """That order also decides which of two groups a join extends. The overlapping groups must connect the same topics."""
    theirs, ours = ([frozenset(line.split()[2:]) for line in answer.get("copartitioned", [])] for answer in (java, rust))
    shared = [(topic, first) for first, second in itertools.permutations(theirs, 2) for topic in first & second]
    collides = any(place(topic) == place(other) for topic, group in shared for other in group - {topic})
    return {"copartitioned": rust["copartitioned"]} if collides and connected(theirs) == connected(ours) else {}


def place(topic: str) -> int:
    code = functools.reduce(lambda code, letter: (code * 31 + ord(letter)) % 2**32, topic, 0)
    return (code ^ code >> 16) % 16


def connected(groups: list[frozenset[str]]) -> set[frozenset[str]]:
    """Unites the groups that overlap."""
    united: set[frozenset[str]] = set()
    for group in groups:
        touched = {other for other in united if other & group}
        united = (united - touched) | {group.union(*touched)}
    return united


# Each returns replacements for subjects of Java's answer.
TOLERANCES = [groups_that_java_refuses, order_of_colliding_topics, overlaps_of_colliding_topics]
