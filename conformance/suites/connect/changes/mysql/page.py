"""The example of docs/connect-mysql.md."""

import os
import pathlib
import sys

from harness.connect import lake_readers
from harness.connect.examples import Terminal
from harness.services.mariadb import USER
from suites.connect.changes.mysql.stage import Stage


def play(stage: Stage) -> None:
    with stage.case("the page leads from a table to Parquet files"):
        packages = pathlib.Path(lake_readers.library("duckdb").__path__[0]).parent
        path = f"{pathlib.Path(sys.executable).parent}:{os.environ['PATH']}"
        terminal = Terminal(stage.node, {"PATH": path, "PYTHONPATH": str(packages), "MYSQL_PWD": stage.database.password})
        port, client = stage.database.port, " ".join(stage.database.client())
        shown = {"mysql -u root": f"{client} -h 127.0.0.1 -P {port} -u {USER}", "=root": f"={USER}", "=localhost": "=127.0.0.1"}
        terminal.follow("mysql", shown | {"3306": str(port)})
