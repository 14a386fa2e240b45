"""Makes a case from a seed: a topology in which any operator can follow any other that fits, and its input."""

import random
from typing import Any

from harness.topologies import steps
from harness.topologies.cases import (
    Case,
    Node,
    is_versioned,
    joined_windows,
    owner,
    result_kind,
    suppressed_windows_of_versions,
    windows_above,
)
from harness.topologies.operators import JOINS, OPERATORS, STORES, WINDOWS

MAKERS = {"stream": ["source.stream"] * 7 + ["source.streams"], "table": ["source.table"], "global": ["source.global_table"]}


def generate(seed: int) -> Case:
    draft = Draft(seed)
    weights = [operator.weight for operator in OPERATORS.values()]
    for op in draft.random.choices(list(OPERATORS), weights, k=draft.random.choice([1, 2, 3, 4, 5, 6, 9])):
        draft.add(op)
    # Java fails at the start if a join looks up a windowed cogroup, or if one passes versions on to a suppress.
    for node in joined_windows(draft.nodes) + suppressed_windows_of_versions(draft.nodes):
        node.update({"op": node["op"].replace("cogroup", "aggregate"), "from": node["from"][:1]})
    used = {name for node in draft.nodes.values() for name in node["from"]}
    for name, node in draft.nodes.items():
        if result_kind(node) in ("stream", "table", "windowed") and (name not in used or draft.chance(0.3)):
            node["tap"] = True
        # These joins and windows are so rare that each has to count.
        if (node["op"] == "join.table" and "grace" in node) or node.get("window") == "unlimited":
            node["tap"] = True
        # Java's stores give all windows the same length, which would show in later operators.
        if node.get("window") == "custom" and name not in used:
            node |= draft.flags(uneven=0.6)
    case = {"nodes": list(draft.nodes.values()), "clock": draft.random.randrange(20)}
    case |= draft.flags(manual_commits=0.3, empty_caches=0.1)
    tables = [node for node in draft.nodes.values() if node["op"] == "source.table"]
    if tables and not any(node.keys() & {"unlogged", "configured"} for node in tables):
        case |= draft.flags(reuses_sources=0.2)
    return case | {"steps": steps.generate(draft.random, case)}


class Draft:
    """The nodes so far, by their ids."""

    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.nodes: dict[str, Node] = {}
        # Java keeps versions only in RocksDB, which is slow to open, so they are concentrated in a few cases.
        self.has_versions = self.chance(0.1)

    def add(self, op: str, **given: Any) -> str:
        inputs: list[str] = []
        for kind in OPERATORS[op].inputs.split():
            inputs.append(self.choose(kind, inputs))
        node = {"op": op, "from": inputs, "salt": self.random.randrange(1 << 31)} | self.flags(nulls=0.3) | given
        node |= self.options(node)
        name = f"n{len(self.nodes)}"
        self.nodes[name] = {"id": name} | node
        return name

    def choose(self, kind: str, others: list[str]) -> str:
        """An input: mostly the latest result, which makes chains, and otherwise any, which makes forks and diamonds."""
        if kind == "source":
            sources = [name for name, node in self.nodes.items() if node["op"] == "source.stream"]
            return self.random.choice(sources) if sources else self.add("source.stream")
        if kind == "same_windows":
            first = windows_above(self.nodes, self.nodes[others[0]])[0]
            return self.add("grouped.aggregate", **{key: first[key] for key in ("window", "size", "advance") if key in first})
        fitting = [name for name, node in self.nodes.items() if result_kind(node) == kind.removeprefix("unversioned_")]
        fitting = [name for name in fitting if name not in map(owner, others) or self.chance(0.1)]
        if kind == "unversioned_table":
            fitting = [name for name in fitting if not is_versioned(self.nodes, name)]
        if fitting and self.chance(0.9):
            name = fitting[-1] if self.chance(0.6) else self.random.choice(fitting)
            return name + (self.random.choice(["", ".1", ".2"]) if self.nodes[name]["op"] == "stream.split" else "")
        if kind == "windowed":
            op = self.random.choice(["count", "reduce", "aggregate", "cogroup"])
            return self.add(f"grouped.{op}", window=self.random.choice(WINDOWS))
        name = self.add(self.random.choice(MAKERS[kind.removeprefix("unversioned_")]))
        if kind == "unversioned_table":
            self.nodes[name].pop("history", None)
        return name

    def options(self, node: Node) -> Node:
        match node["op"].split("."):
            case ["source", "global_table"]:
                return {"stored": True}
            case ["source", verb]:
                return self.flags(extract_time=0.15) | (self.rows(0.7) if verb == "table" else {})
            case ["stream", "repartition"]:
                return self.flags(partitions=0.3)
            case ["stream", "to_table"]:
                return self.rows(0.6)
            case ["grouped", _]:
                return self.flags(group_by=0.25) | (self.window(node) if "window" in node or self.chance(0.5) else self.rows(1))
            case [_, "count" | "reduce" | "aggregate"]:
                return self.rows(1)
            case ["table", "transform_values"]:
                # Java fails if a lookup runs a transformer that has a store.
                store = self.store(0.3, ["key_value"])
                return store | self.rows(1 if store else 0.3) | self.flags(revives=0.3)
            case ["table" | "windowed", "filter" | "filter_not" | "map_values" | "join" | "left_join" | "outer_join"]:
                return self.rows(0.4) if node["op"].startswith("table") else self.flags(stored=0.2)
            case [_, "suppress"]:
                limits: list[Node] = [{}, {}, {"records_max": self.random.randint(1, 3)}, {"bytes_max": self.span(1) * 40}]
                return {"wait": self.span(0)} | self.random.choice(limits)
            case ["join", verb]:
                return self.join(node, verb)
            case ["processor", verb]:
                kinds = ["versioned"] if self.has_versions else [kind for kind in STORES if kind != "versioned"]
                return self.store(0.8, kinds) | (self.flags(child=0.3, edits=0.4) | self.schedule() if verb == "process" else {})
            case ["store", kind]:
                return self.store_options(kind)
        return {}

    def rows(self, stored: float) -> Node:
        if self.has_versions and self.chance(stored * 0.7):
            return {"stored": True, "history": self.span(0) * 2} | self.changelog()
        return {"stored": True} | self.flags(cached=0.6) | self.changelog() if self.chance(stored) else {}

    def changelog(self) -> Node:
        return self.flags(unlogged=0.05) or self.flags(configured=0.05)

    def window(self, node: Node) -> Node:
        kind, size, grace = node.get("window") or self.random.choice(WINDOWS), node.get("size") or self.span(1), self.grace()
        options = {"window": kind, "size": size, "stored": True} | self.flags(cached=0.5) | self.changelog()
        if kind == "unlimited":
            return options
        if kind == "hopping":
            options["advance"] = node.get("advance") or self.random.randint((size + 2) // 3, size)
        if self.chance(0.3):
            options["retention"] = 2 * size + grace + self.span(0)
        if node["op"] != "grouped.cogroup" and kind != "custom":
            options |= self.flags(on_close=0.25)
        return options | {"grace": grace}

    def join(self, node: Node, verb: str) -> Node:
        options: Node = {"kind": self.random.choice(JOINS[verb])} | self.flags(with_key=0.4 * (verb != "foreign_key"))
        if verb in ("stream", "self"):
            return options | {"before": self.span(0), "after": self.span(0), "grace": self.grace()}
        if verb == "table" and (history := self.nodes[node["from"][1]].get("history")) and self.chance(0.7):
            return options | {"grace": self.random.randrange(history)}
        return options | (self.rows(0.5) if verb == "foreign_key" else {})

    def store(self, probability: float, kinds: list[str]) -> Node:
        if not self.chance(probability):
            return {}
        shared = [name for name, node in self.nodes.items() if node["op"].removeprefix("store.") in kinds]
        return {"store": shared[-1] if shared and self.chance(0.6) else self.add(f"store.{self.random.choice(kinds)}")}

    def store_options(self, kind: str) -> Node:
        size = self.span(1)
        match kind:
            case "global":
                return {}
            case "lru":
                return {"size": self.random.randint(1, 3)}
            case "versioned":
                return {"history": self.span(0) * 2}
            case "window" | "session":
                options = {"size": size, "retention": size + self.span(0)}
                return options | (self.flags(duplicates=0.3 * (kind == "window")) or self.flags(cached=0.3))
        return self.flags(cached=0.3) | self.changelog()

    def schedule(self) -> Node:
        if self.chance(0.4):
            return {}
        options: Node = {"punctuate": self.random.choice(["stream_time", "wall_clock"]), "interval": self.span(1)}
        options |= {"anchor": self.random.randrange(30)} if self.chance(0.3) else {}
        return options | ({"cancels_after": 3} if self.chance(0.2) else {}) | self.flags(schedules_late=0.2)

    def span(self, least: int) -> int:
        """Milliseconds. They are so few that records often fall on the boundaries."""
        return self.random.choice([least, 1, 2, 3, 5, 5, 8, 10])

    def grace(self) -> int:
        return self.span(0) if self.chance(0.7) else 0

    def flags(self, **probabilities: float) -> Node:
        return {name: True for name, probability in probabilities.items() if self.chance(probability)}

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability
