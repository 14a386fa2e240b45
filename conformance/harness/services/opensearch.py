"""One small node of OpenSearch on loopback. micromamba installs conda-forge's package and its Java for the life of the server."""

import os
import shutil
from collections.abc import Sequence
from typing import Any

from harness import processes
from harness.checks import true
from harness.connect.rest import Rest
from harness.nodes import brokers
from harness.services.postgres import unprivileged

PACKAGE = "opensearch=3.5.0"
REQUEST_BYTES_MAX = 100_000
JVM = ["-Xms384m", "-Xmx384m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-javaagent:agent/opensearch-agent.jar"]
SETTINGS = {
    "network.host": "127.0.0.1",
    "discovery.type": "single-node",
    "http.max_content_length": f"{REQUEST_BYTES_MAX}b",
    "cluster.routing.allocation.disk.threshold_enabled": "false",
    "indices.breaker.total.use_real_memory": "false",
}


class OpenSearch(brokers.Node):
    """A server without TLS and logins, which the package does not have. It keeps its port and its data over a kill."""

    name = "OpenSearch"
    start_seconds = 600
    ready_pause_seconds = 0.5

    def __init__(self) -> None:
        super().__init__()
        self.url, self.rest = f"http://{self.bootstrap}", Rest(self.port)
        # Not in the cache: the server refuses to run as root, and root's cache is closed to other users.
        self.prefix, self.home = self.scratch / "programs", self.scratch / "home"

    def prepare(self) -> None:
        if self.home.exists():
            return
        true(shutil.which("micromamba"), "OpenSearch is installed with micromamba, which is missing")
        processes.run(
            ["micromamba", "create", "--yes", "--prefix", self.prefix, "--channel", "conda-forge", PACKAGE], seconds=900
        )
        for part in ("agent", "bin", "config", "lib", "modules/transport-netty4"):
            shutil.copytree(self.prefix / "libexec/opensearch" / part, self.home / part)
        for part in ("logs", "plugins", "tmp"):
            (self.home / part).mkdir()
        if owner := unprivileged():
            for path in (self.scratch, self.home, *self.home.rglob("*")):
                os.chown(path, owner["user"], owner["group"])

    def command(self) -> list[str]:
        """The package's script would start three further JVMs before this one."""
        paths = {
            "opensearch.path.home": self.home,
            "opensearch.path.conf": self.home / "config",
            "java.io.tmpdir": self.home / "tmp",
        }
        properties = paths | {"opensearch.distribution.type": "tar", "log4j2.disable.jmx": "true", "io.netty.noUnsafe": "true"}
        settings = SETTINGS | {"http.port": self.port, "transport.port": processes.free_port()}
        java = [str(self.prefix / "bin/java"), *JVM, *(f"-D{key}={value}" for key, value in properties.items())]
        main = ["-cp", f"{self.home}/lib/*", "org.opensearch.bootstrap.OpenSearch"]
        return [*java, *main, *(f"-E{key}={value}" for key, value in settings.items())]

    def spawn(self, command: Sequence[str]) -> None:
        with open(self.log, "ab") as log:
            self.process = processes.start(command, stdout=log, stderr=log, cwd=self.home, env={}, **unprivileged())

    def is_ready(self) -> bool:
        return processes.answers(self.port) and self.rest.ask("GET", "/_cluster/health?wait_for_status=yellow").status == 200

    def hits(self, index: str) -> list[dict[str, Any]]:
        """All documents with their versions."""
        self.rest.call("POST", f"/{index}/_refresh")
        page, found = self.rest.call("GET", f"/{index}/_search?scroll=1m&size=5000&version=true"), []
        while page["hits"]["hits"]:
            found += page["hits"]["hits"]
            page = self.rest.call("POST", "/_search/scroll", {"scroll": "1m", "scroll_id": page["_scroll_id"]})
        return found

    def documents(self, index: str) -> dict[str, Any]:
        """The content of all documents by their ids."""
        return {hit["_id"]: hit["_source"] for hit in self.hits(index)}
