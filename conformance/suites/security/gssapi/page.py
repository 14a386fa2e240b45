"""The section on Kerberos in docs/security.md. Its first four blocks run, with this machine's names, ports and paths."""

import contextlib
import shlex
from collections.abc import Sequence

from harness import processes
from harness.checks import equal
from harness.nodes import brokers
from harness.security.kdc import REALM, SERVICE, Kdc
from suites.security.gssapi.programs import MILENA, Driver
from suites.security.parts.sections import blocks


def settings(block: str) -> dict[str, str]:
    return dict(line.split("=", 1) for line in block.replace("\\\n", "").splitlines())


def page(kind: type[brokers.Node], programs: Sequence[str]) -> None:
    """the recipe in docs/security.md works"""
    with Kdc() as kdc, contextlib.closing(kind()) as node, contextlib.closing(Driver()) as java:
        functions = f'kadmin() {{ kadmin.local "$@"; }}; milena() {{ env {shlex.quote(brokers.Milena.binary())} "$@"; }}'
        shell = lambda lines: processes.run(["bash", "-ec", f"{functions}\n{lines}"], seconds=180)
        node.controller_port = processes.free_port()
        names = {"kafka-1.example.org": "localhost", "EXAMPLE.ORG": REALM, "9092": node.port, "9093": node.controller_port}
        client = kdc.new_file("properties")
        paths = {"/etc/milena": kdc.scratch, "/srv/jobs": kdc.scratch, "ann.properties": client}
        principals, of_node, of_client, commands = blocks("Kerberos", {**names, **paths})[:4]
        kdc.admin("delprinc", SERVICE)
        shell(principals)
        client.write_text(of_client)
        node.overrides |= settings(of_node)
        node.launch()
        processes.wait_until(lambda: processes.answers(node.port), node.start_seconds, "the node listens", node.process, 0.1)
        if MILENA in programs:
            equal(shell(commands).splitlines()[-1], b"two bicycles", "what the last command prints")
        java.echo({"bootstrap.servers": f"localhost:{node.port}", **settings(of_client)})
