"""Makes a failing case small enough to be read."""

from collections.abc import Callable, Iterator

from harness.topologies.cases import Case, Node, by_id, input_topics, needs, owner, result_kind, without

# A case stays valid without any of these.
OPTIONAL = "nulls cached unlogged configured extract_time group_by on_close store edits punctuate anchor revives with_key".split()


def shrink(case: Case, fails: Callable[[Case], bool]) -> Case:
    """Removes nodes, steps and options for as long as the case still fails."""
    for reductions in (fewer_nodes, fewer_steps, fewer_options, fewer_nodes):
        tried = 0
        candidates = list(reductions(case))
        while tried < len(candidates):
            if fails(candidates[tried]):
                case = candidates[tried]
                candidates = list(reductions(case))
            else:
                tried += 1
    return case


def fewer_nodes(case: Case) -> Iterator[Case]:
    """Without a node and all below it; then with a node replaced by an input."""
    nodes = by_id(case)
    for name in nodes:
        gone = {name}
        for node in nodes.values():
            if gone.intersection(needs(node)):
                gone.add(node["id"])
        yield from with_nodes(case, [node for node in nodes.values() if node["id"] not in gone])
    for name, node in nodes.items():
        for parent in node["from"]:
            if result_kind(nodes[owner(parent)]) == result_kind(node):
                inputs = lambda other: [parent if owner(each) == name else each for each in other["from"]]
                yield from with_nodes(case, [other | {"from": inputs(other)} for other in nodes.values() if other is not node])


def with_nodes(case: Case, nodes: list[Node]) -> Iterator[Case]:
    used = {name for node in nodes for name in needs(node)}
    nodes = [node for node in nodes if node["id"] in used or result_kind(node) not in ("store", "global")]
    smaller = case | {"nodes": [node if node["id"] in used else node | {"tap": True} for node in nodes]}
    topics = [None, *input_topics(smaller)]
    if nodes:
        yield smaller | {"steps": [step for step in case["steps"] if step.get("topic") in topics]}


def fewer_steps(case: Case) -> Iterator[Case]:
    """The last step, a commit, stays."""
    *steps, last = case["steps"]
    for end in range(len(steps), 0, -1):
        yield case | {"steps": [*steps[: end - 1], *steps[end:], last]}


def fewer_options(case: Case) -> Iterator[Case]:
    yield from (without(case, name) for name in ("manual_commits", "empty_caches", "reuses_sources") if name in case)
    if any("headers" in step for step in case["steps"]):
        yield case | {"steps": [without(step, "headers") for step in case["steps"]]}
    for node in case["nodes"]:
        for name in filter(node.__contains__, OPTIONAL):
            yield from with_nodes(case, [without(node, name) if other is node else other for other in case["nodes"]])
