"""Redis on loopback, with a random password. The programs are those of the machine, or else conda-forge's."""

import functools
import json
import pathlib
import secrets
import shutil
from typing import Any

from harness import processes
from harness.checks import true
from harness.nodes import brokers, kafka


class Redis(brokers.Node):
    """A server that keeps its port and its data over a kill. `overrides` are lines of redis.conf."""

    name = "Redis"
    ready_pause_seconds = 0.05

    def __init__(self, overrides: dict[str, object] | None = None):
        super().__init__(overrides=overrides)
        self.password = secrets.token_hex(16)
        self.url = f"redis://:{self.password}@{self.bootstrap}"

    def command(self) -> list[str]:
        own = {"bind": "127.0.0.1", "port": self.port, "dir": self.scratch, "requirepass": self.password}
        settings = own | {"save": '""', "appendonly": "yes", "appendfsync": "no"} | self.overrides
        (self.scratch / "redis.conf").write_text("".join(f"{key} {value}\n" for key, value in settings.items()))
        return [str(programs() / "redis-server"), str(self.scratch / "redis.conf")]

    def is_ready(self) -> bool:
        return processes.answers(self.port) and b"PONG" in self.printed("PING")

    def call(self, *words: object, database: int = 0) -> Any:
        """The reply to a command, which must succeed."""
        return json.loads(self.printed("-n", database, "-e", "--json", *words))

    def printed(self, *words: object) -> bytes:
        command = [programs() / "redis-cli", "-h", "127.0.0.1", "-p", self.port, *words]
        return processes.run(list(map(str, command)), environment={"REDISCLI_AUTH": self.password})


@functools.cache
def programs() -> pathlib.Path:
    """The directory of the programs. The suite does not install Debian's package, which starts a server for the whole machine."""
    if found := shutil.which("redis-server"):
        return pathlib.Path(found).parent
    prefix = kafka.CACHES / "milena-redis"
    if not (prefix / "bin/redis-server").exists():
        true(shutil.which("micromamba"), "Redis is missing: install Debian's package redis-server, or micromamba")
        processes.run(
            ["micromamba", "create", "--yes", "--prefix", prefix, "--channel", "conda-forge", "redis-server"], seconds=900
        )
    return prefix / "bin"
