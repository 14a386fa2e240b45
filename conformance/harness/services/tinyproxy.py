"""Tinyproxy on loopback. It logs each request, and opens tunnels only to one port."""

import secrets

from harness import processes
from harness.nodes import brokers
from harness.services import debian

USER = "connect"


class Tinyproxy(brokers.Node):
    """With `has_login`, it asks for `USER` and a random password."""

    name = "Tinyproxy"
    ready_pause_seconds = 0.05

    def __init__(self, tunnel_port: int = 1, has_login: bool = True):
        super().__init__()
        self.password = secrets.token_hex(16)
        self.lines = [f"Port {self.port}", "Listen 127.0.0.1", "LogLevel Connect", f"ConnectPort {tunnel_port}"]
        self.lines += [f"BasicAuth {USER} {self.password}"] if has_login else []

    def command(self) -> list[str]:
        (self.scratch / "tinyproxy.conf").write_text("\n".join([*self.lines, ""]))
        return [str(debian.unpacked("tinyproxy-bin") / "bin/tinyproxy"), "-d", "-c", str(self.scratch / "tinyproxy.conf")]

    def is_ready(self) -> bool:
        return processes.answers(self.port)
