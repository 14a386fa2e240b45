"""Delivery through a proxy of the suite."""

import contextlib
import http.server
import select
import socket
import threading
from collections.abc import Iterator

from harness.checks import equal, search
from harness.rules.scenes import Scene, scene


@contextlib.contextmanager
def proxy(port: int, asked: list[str]) -> Iterator[str]:
    """Gives the URL of a proxy that connects only to this port of loopback."""

    class Tunnel(http.server.BaseHTTPRequestHandler):
        def do_CONNECT(self) -> None:
            asked.append(self.path)
            if self.path != f"127.0.0.1:{port}":
                self.wfile.write(b"HTTP/1.1 403 Forbidden\r\n\r\n")
                return
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port)) as target:
                self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
                other = {self.connection: target, target: self.connection}
                while (ready := select.select(list(other), [], [], 60)[0]) and (data := ready[0].recv(65536)):
                    other[ready[0]].sendall(data)

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Tunnel) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def restart(bus: Scene, **variables: str) -> None:
    with bus.worker.away():
        bus.worker.variables = variables


@scene("https goes through the proxy, whose refusal is named; http does not", is_alone=True)
def proxied(bus: Scene) -> None:
    store = bus.node.scratch / "trusted/right.pem"
    hooks = [bus.listener(store=store), bus.listener(store=store), bus.listener()]
    asked: list[str] = []
    restart(bus, https_proxy=bus.ending.enter_context(proxy(hooks[0].port, asked)), no_proxy="")
    bus.ending.callback(restart, bus)
    bus.put_rule("all", *(hook.target(max_attempts=1) for hook in hooks))
    bus.send(1)
    bus.await_idle()
    search("the proxy .* 403", bus.await_letters(1)[0]["error"])
    equal([len(hook.accepted()) for hook in hooks], [1, 0, 1], "the requests")
    equal(set(asked), {f"127.0.0.1:{hook.port}" for hook in hooks[:2]}, "the tunnels")
