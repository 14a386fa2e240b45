"""The operators that both interpreters know."""

from typing import NamedTuple

WINDOWS = ["tumbling", "hopping", "sliding", "session", "custom"] * 2 + ["unlimited"]
JOINS = {"stream": ["inner", "left", "outer"], "self": ["inner"]}
JOINS |= dict.fromkeys(["table", "global", "foreign_key"], ["inner", "left"])
STORES = ["key_value", "timestamped", "lru", "window", "session", "versioned", "global"]


class Operator(NamedTuple):
    """The kinds of its inputs and of its result, and how often it is chosen. Weight 0 means only when another needs it."""

    inputs: str
    result: str
    weight: float


ROWS = [
    ("source", "stream streams", Operator("", "stream", 0)),
    ("source", "table", Operator("", "table", 0)),
    ("source", "global_table", Operator("", "global", 0)),
    ("store", " ".join(STORES), Operator("", "store", 0)),
    ("stream", "filter filter_not map map_values map_values_with_key try_map_values", Operator("stream", "stream", 1)),
    ("stream", "flat_map flat_map_values select_key peek split repartition through", Operator("stream", "stream", 1)),
    ("stream", "again", Operator("source", "stream", 3)),
    ("stream", "merge", Operator("stream stream", "stream", 3)),
    ("stream", "to_table", Operator("stream", "table", 3)),
    ("stream", "for_each print to to_chosen to_partitions", Operator("stream", "nothing", 0.7)),
    ("grouped", "count reduce aggregate", Operator("stream", "table", 4)),
    ("grouped", "cogroup", Operator("stream stream", "table", 3)),
    ("table", "filter filter_not map_values transform_values count reduce aggregate", Operator("table", "table", 2)),
    ("table", "join left_join outer_join", Operator("table table", "table", 2)),
    ("table", "suppress", Operator("unversioned_table", "table", 3)),
    ("table", "to_stream", Operator("table", "stream", 6)),
    ("windowed", "filter map_values suppress", Operator("windowed", "windowed", 0.7)),
    ("windowed", "suppress_until_close", Operator("windowed", "windowed", 3)),
    ("windowed", "join left_join outer_join", Operator("windowed same_windows", "windowed", 0.5)),
    ("windowed", "aggregate", Operator("windowed", "table", 1)),
    ("windowed", "to_rekeyed", Operator("windowed", "stream", 2)),
    ("join", "stream", Operator("stream stream", "stream", 7)),
    ("join", "self", Operator("stream", "stream", 1)),
    ("join", "table", Operator("stream table", "stream", 7)),
    ("join", "global", Operator("stream global", "stream", 2)),
    ("join", "foreign_key", Operator("table table", "table", 5)),
    ("processor", "process", Operator("stream", "stream", 7)),
    ("processor", "process_values", Operator("stream", "stream", 3)),
]
OPERATORS = {f"{family}.{verb}": operator for family, verbs, operator in ROWS for verb in verbs.split()}
