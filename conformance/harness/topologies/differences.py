"""The deliberate differences from Java, which docs/differences.md explains.

A case first runs unchanged. If the answers differ, it runs again with amendments, each of which changes one rule. All records
must then be equal. A tolerance instead ignores one detail of the answers.
"""

import functools
from collections.abc import Callable

from harness.topologies.cases import Answer, Case, Node, by_id, joined_windows, step_of, windows_above, without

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
}
RUST_FLAGS: dict[str, Callable[[Node], bool]] = {
    "repairs_of_foreign_keys": lambda node: node["op"] == "join.foreign_key",
    "null_keys_in_repartitions": lambda node: (
        node["op"] in ("stream.repartition", "join.self") or node.keys() >= {"group_by", "nulls"}
    ),
}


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


def lookups_of_expired_windows(case: Case) -> Case:
    """On both sides, windows do not expire if a join looks them up, or if a processor reads them through a cache."""
    windows = [node for node in joined_windows(by_id(case)) if node["window"] != "unlimited"]
    windows += [node for node in case["nodes"] if node["op"] in ("store.window", "store.session") and "cached" in node]
    return case | {"nodes": [node | {"retention": 1 << 50} if node in windows else node for node in case["nodes"]]}


def tombstones_in_backward_scans(case: Case) -> Case:
    """On both sides, a window store has no cache if it has deletions and is read backward."""
    deleting = [node for node in case["nodes"] if "nulls" in node]
    stores = [node["id"] if node.get("window") == "sliding" else node.get("store") for node in deleting]
    is_concerned = lambda node: node["id"] in stores and "size" in node
    return case | {"nodes": [without(node, "cached") if is_concerned(node) else node for node in case["nodes"]]}


def joins_of_cached_tables(case: Case) -> Case:
    """Both sides commit each record, so that no join meets the cached updates of other records."""
    has_join = "empty_caches" not in case and any(node["op"].endswith("join") for node in case["nodes"])
    return without(case, "manual_commits") if has_join else case


# Those that change both sides come first, because the judge tries to do without them in this order.
AMENDMENTS: dict[str, Callable[[Case], Case]] = {
    **{each.__name__: each for each in [joins_of_cached_tables, tombstones_in_backward_scans, lookups_of_expired_windows]},
    "suppress_waits_for_the_aggregate": suppress_waits_for_the_aggregate,
    **{name: functools.partial(with_flag, name) for name in RUST_FLAGS | JAVA_FLAGS},
}


def order_in_suppress_changelog(case: Case, java: Answer, rust: Answer) -> Answer:
    """Different keys of one step may change places."""
    ordered = lambda lines: sorted(lines, key=lambda line: (step_of(line), line.split(" ")[1]))
    topics = [f"app-{node['id']}-store-changelog" for node in case["nodes"] if "suppress" in node["op"]]
    return {topic: rust[topic] for topic in topics if topic in rust and ordered(rust[topic]) == ordered(java.get(topic, []))}


def numbers_after_global_stores(case: Case, java: Answer, rust: Answer) -> Answer:
    """The gaps in Java's numbers of subtopologies are closed."""
    if not any("global" in node["op"] for node in case["nodes"]):
        return {}
    facts = [line.split(" ", 2) for line in java.get("subtopologies", [])]
    numbers = sorted({int(number) for _, number, _ in facts})
    return {"subtopologies": sorted(f"0 {numbers.index(int(number))} {fact}" for _, number, fact in facts)}


def compaction_of_duplicates(case: Case, java: Answer, rust: Answer) -> Answer:
    """The changelog of a processor's window store with duplicates is also compacted."""
    topics = [f"app-{node['id']}-changelog" for node in case["nodes"] if "duplicates" in node]
    compacted = lambda line: line.replace("=delete", "=compact,delete") if line.split()[3] in topics else line
    return {"subtopologies": list(map(compacted, java.get("subtopologies", [])))}


def complete_copartition_groups(case: Case, java: Answer, rust: Answer) -> Answer:
    """Java's groups can overlap, and lack the sources above a suppress or a cogroup.

    For a cogroup with repartition topics, Java groups the topics before them. Then Rust only has to group each of them.
    """
    theirs, ours = ([set(line.split()[1:]) for line in each.get("copartitioned", [])] for each in (java, rust))
    cogroups = [node["id"] for node in case["nodes"] if node["op"] == "grouped.cogroup"]
    topics = {line.split()[3] for line in java.get("subtopologies", [])}
    repartitioned = [topics & {f"app-{name}-0-repartition", f"app-{name}-1-repartition"} for name in cogroups]
    overlaps = sum(map(len, theirs)) > len(set().union(*theirs))
    if not ours or not (cogroups or overlaps or any("suppress" in node["op"] for node in case["nodes"])):
        return {}
    needed = repartitioned if any(repartitioned) else theirs
    return {"copartitioned": rust["copartitioned"]} if all(any(group <= own for own in ours) for group in needed) else {}


# Each returns replacements for subjects of Java's answer.
TOLERANCES = [order_in_suppress_changelog, numbers_after_global_stores, compaction_of_duplicates, complete_copartition_groups]
