"""Compares records with those of Debezium."""

import json
from collections.abc import Iterator
from typing import Any

CLOCKS = ("ts_ms", "ts_us", "ts_ns")


def blank(members: dict[str, Any], *names: str) -> None:
    members.update({name: type(members[name]).__name__ for name in names if name in members})


def differences(ours: Any, java: Any, path: str) -> Iterator[tuple[str, Any, Any]]:
    """The places at which two values differ, also in the order of members or in the type of a number."""
    if json.dumps(ours) == json.dumps(java):
        return
    if path.endswith("/fields") and isinstance(ours, list) and isinstance(java, list):
        ours, java = ({each["field"]: each for each in fields} for fields in (ours, java))
    inner = []
    if isinstance(ours, dict) and isinstance(java, dict):
        for name in ours | java:
            inner += list(differences(ours.get(name, "missing"), java.get(name, "missing"), f"{path}/{name}"))
    yield from inner or [(path, ours, java)]
