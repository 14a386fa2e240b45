"""A login of Java's client is recorded, and sent again to a node of Milena that has lost its replay cache."""

import contextlib
import socket
import socketserver
import threading

from harness.checks import equal
from harness.clients import wire
from harness.clients.raw_client import SASL_AUTHENTICATE
from harness.security.gss import METADATA
from suites.security.gssapi.stage import Stage


def restart(stage: Stage) -> None:
    """after a restart, a recorded login of Java's client passes only without javax.security.sasl.server.authentication"""
    usual, mutual = recorded(stage, {}), recorded(stage, {"javax.security.sasl.server.authentication": "true"})
    stage.node.kill()
    stage.node.start()
    equal(last_answered(stage, usual), METADATA, "the last answer without mutual authentication")
    with stage.logged("bad checksum"):
        equal(last_answered(stage, mutual), SASL_AUTHENTICATE, "the last answer with mutual authentication")


def frame(connection: socket.socket) -> bytes:
    length = wire.exactly(connection, 4)
    return length + wire.exactly(connection, int.from_bytes(length))


def api(request: bytes) -> int:
    return int.from_bytes(request[4:6])


def connect(stage: Stage) -> socket.socket:
    return socket.create_connection(("127.0.0.1", stage.node.ports["CLEAR"]), 60)


def recorded(stage: Stage, settings: dict[str, str]) -> list[bytes]:
    """The requests of a connection to the bootstrap address, up to its first Metadata."""
    logins: list[list[bytes]] = []

    class Relay(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            requests = []
            with connect(stage) as node, contextlib.suppress(ConnectionError):
                while True:
                    requests.append(frame(self.request))
                    if api(requests[-1]) == METADATA:
                        logins.append(requests.copy())
                    node.sendall(requests[-1])
                    self.request.sendall(frame(node))

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Relay) as relay:
        threading.Thread(target=relay.serve_forever).start()
        try:
            stage.java.echo(stage.login()._replace(port=relay.server_address[1]).of_java() | settings)
        finally:
            relay.shutdown()
    return logins[0]


def last_answered(stage: Stage, requests: list[bytes]) -> int | None:
    last = None
    with connect(stage) as node, contextlib.suppress(ConnectionError):
        for request in requests:
            node.sendall(request)
            frame(node)
            last = api(request)
    return last
