"""docs/quickstart.md and docs/sql.md, with free ports. Commands know nothing but the address of the node."""

import os
import pathlib
import re
import sys
from typing import Any

from harness import processes
from harness.checks import case, equal, true
from harness.connect import examples, lake_readers
from harness.nodes.whole import SECONDS, Whole

MILENA_ONLY = "tests pages of Milena's manual"
START = "$ milena start --all &\n"


def run(world: Any) -> None:
    with Whole() as node:
        packages = pathlib.Path(lake_readers.library("duckdb").__path__[0]).parent
        path = f"{pathlib.Path(sys.executable).parent}:{os.environ['PATH']}"
        with case("at most fifteen lines lead from --all through a schema and a connector to the console"):
            terminal = examples.Terminal(node.start(), {"PATH": path, "PYTHONPATH": str(packages)})
            text = terminal.left["quickstart"]
            true(text.startswith(START) and len(text.splitlines()) <= 15, "the example begins with --all, and is short")
            shown, rest = text.removeprefix(START).split("$ ", 1)
            true(set(re.findall(r"(?m)^  (\w+)", shown)) <= set(node.addresses), f"the addresses: {node.addresses}")
            terminal.left["quickstart"] = f"$ {rest}"
            terminal.follow("quickstart")
            is_drawn = lambda page: "orders" in page and "lake" in page
            processes.wait_until(lambda: is_drawn(node.page("/flow")), SECONDS, "the page Flow", pause=0.5)
            true("pump" in node.page("/topics/orders/records"), "the console decodes the records")
        with case("DuckDB sums the records of a topic, and those of the lake"):
            terminal.follow("sql-topic")
            terminal.follow("sql-lake")
        with case("a second table keeps the schema of its topic"):
            (node.scratch / "more.csv").write_text("id,item,price,day\n3,lamp,10,2026-11-23\n")
            infer = ("more.csv", "--csv", "--infer-schema")
            true('"price", "type": "long"' in node.milena("produce", "new", *infer, "--dry-run"), "its own schema has a long")
            node.milena("produce", "orders", *infer)
            last = node.milena("consume", "orders", "--from-beginning", "--exit-at-end", "--decode").splitlines()[-1]
            equal(last, '{"id":3,"item":"lamp","price":10.00,"day":"2026-11-23"}', "the record")
        with case("all stop cleanly"):
            equal(processes.stop(node.process, SECONDS), 0, "the exit code")
