#!/usr/bin/env python3
"""An example sink: writes readings into the table `readings` of SQLite. A record that comes again replaces its row."""

import sqlite3

from protocol import Fault, Json, serve

KEYS = [{"name": "database", "type": "path", "doc": "The file of SQLite.", "required": True}]


class ReadingsSink:
    def spec(self, request: Json) -> Json:
        return {"protocol": 1, "class": "example.ReadingsSink", "kind": "sink", "keys": KEYS}

    def open(self, request: Json) -> None:
        self.database = sqlite3.connect(request["config"]["database"], timeout=1)

    def put(self, request: Json) -> Json:
        """The answer follows the commit, because the worker then counts the records as delivered."""
        rows, rejected = [], []
        for index, record in enumerate(request["records"]):
            match record["value"]:
                case {"payload": {"sensor": str(sensor), "value": int(value)}} if (
                    type(value) is int and -(2**63) <= value < 2**63
                ):
                    rows.append(("{topic}/{topic_id}-{partition}@{offset}".format_map(record["origin"]), sensor, value))
                case _:
                    rejected.append({"index": index, "cause": "the value is not a reading"})
        try:
            with self.database:
                self.database.execute("create table if not exists readings (origin primary key, sensor, value)")
                self.database.executemany("replace into readings values (?, ?, ?)", rows)
        except sqlite3.OperationalError as error:
            raise Fault(f"SQLite: {error}") from None
        except sqlite3.DatabaseError as error:
            raise Fault(f"SQLite: {error}", "name another database") from None
        return {"rejected": rejected}


serve(ReadingsSink())
