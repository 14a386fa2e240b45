"""The files and commands of docs/connect-java.md, with the addresses of a run in place of the page's."""

import json
import re
from collections.abc import Mapping
from typing import Any

from harness.checks import search, true
from harness.nodes import brokers

TEXT = (brokers.ROOT / "docs/connect-java.md").read_text()


def file(name: str, addresses: Mapping[str, str] | None = None) -> str:
    """The block after the sentence that ends with this name. A missing address fails, so that no run uses the page's."""
    text = search(rf"(?s)`{re.escape(name)}`:\n\n```text\n(.*?)```", TEXT)[1]
    for shown, actual in (addresses or {}).items():
        true(shown in text, f"{name} lacks {shown}")
        text = text.replace(shown, actual)
    return text


def worker(bootstrap: str) -> str:
    """The properties of a worker."""
    return file("worker.properties", {"localhost:9092": bootstrap})


def connector(name: str, addresses: Mapping[str, str] | None = None) -> dict[str, Any]:
    """The request in the file of this name."""
    return json.loads(file(name, addresses))


def acls() -> list[list[str]]:
    """The arguments of each `milena acl allow`."""
    return [command.split() for command in re.findall(r"`milena (acl allow [^`]+)`", TEXT)]
