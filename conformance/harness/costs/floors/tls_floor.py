"""The floor for producing through TLS: a loop in C that only receives, decrypts and appends. Needs OpenSSL's headers."""

import pathlib
import socket
import ssl
import subprocess
from collections.abc import Iterator

from harness import processes
from harness.costs import rounds
from harness.costs.throughput import Figure, made
from harness.nodes import listeners
from harness.nodes.brokers import Milena, Node

MEGABYTE = b"x" * 1_000_000


def measured(megabytes: int) -> Iterator[Figure]:
    """CPU-seconds of the loop for a gigabyte."""
    # The node does not start: it provides a directory and a certificate.
    node = made(Milena, "tls")
    try:
        program = node.scratch / "tls_floor"
        processes.run(["cc", "-std=gnu23", "-O2", "-o", program, pathlib.Path(__file__).with_suffix(".c"), "-lssl"])
        cost = lambda number: received(program, node, node.scratch / f"round-{number}", megabytes) * 1000 / megabytes
        title = "CPU time per GB of a bare loop with TLS"
        yield title, rounds.cheapest(title, cost), "s"
    finally:
        node.close()


def received(program: pathlib.Path, node: Node, file: pathlib.Path, megabytes: int) -> float:
    """Sends megabytes to a new process of the loop, and returns its CPU-seconds."""
    certificate = listeners.certificate_of(node)
    with socket.create_server(("127.0.0.1", 0)) as listener:
        client = socket.create_connection(listener.getsockname(), timeout=60)
        with listener.accept()[0] as accepted:
            command = [program, str(accepted.fileno()), certificate, node.overrides["ssl.keystore.location"], file]
            loop = processes.start(command, pass_fds=[accepted.fileno()], stdout=subprocess.PIPE)
    with ssl.create_default_context(cafile=certificate).wrap_socket(client, server_hostname="127.0.0.1") as stream:
        for _ in range(megabytes):
            stream.sendall(MEGABYTE)
        stream.shutdown(socket.SHUT_WR)
        seconds = float(loop.communicate(timeout=60)[0])
    processes.forget(loop)
    if file.stat().st_size != megabytes * len(MEGABYTE):
        raise SystemExit("the bare loop has not appended all bytes")
    return seconds
