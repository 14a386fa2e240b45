"""The REST API of the control plane, as its administrator."""

import json
import pathlib
import ssl
import urllib.error
import urllib.request
from collections.abc import Iterator
from typing import Any

# The bridge of the pods. The control plane and all machines have this address, which exists only in the network of the suite.
ADDRESS, PORT, KUBELET_PORT = "10.197.0.1", 6443, 10250
SERVICES = "10.196.0.0/24"


class Api:
    """`scratch` is the directory of the control plane."""

    def __init__(self, scratch: pathlib.Path):
        self.token = (scratch / "tokens.csv").read_text().partition(",")[0]
        trusted = ssl.create_default_context(cafile=scratch / "server.crt")
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=trusted))

    def open(self, method: str, path: str, body: Any = None, seconds: float | None = 30) -> Any:
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": kind}
        content = None if body is None else json.dumps(body).encode()
        return self.opener.open(
            urllib.request.Request(f"https://{ADDRESS}:{PORT}{path}", content, headers, method=method), None, seconds
        )

    def send(self, method: str, path: str, body: Any = None) -> Any:
        """The answer; None if the object does not exist, or is not the expected one."""
        try:
            with self.open(method, path, body) as answer:
                return json.load(answer)
        except urllib.error.HTTPError as error:
            if error.code in (404, 409):
                return None
            raise RuntimeError(f"{method} {path}: {error.read().decode()}") from None

    def watch(self, path: str) -> Iterator[tuple[bool, Any]]:
        """Every object of a kind, and then each change of one: whether it still exists, and the object."""
        with self.open("GET", f"{path}?watch=true&resourceVersion=0&timeoutSeconds=86400", seconds=None) as events:
            for event in map(json.loads, events):
                yield event["type"] != "DELETED", event["object"]
