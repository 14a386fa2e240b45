"""The lines of docs/recovery.md for a whole cluster, typed into one shell. Only the ports and the store's address differ."""

import contextlib
import json
import os
import re
import shlex
import signal
import subprocess
from typing import Any

from harness import processes
from harness.checks import equal, search, true
from harness.clients import kcat, wire
from harness.connect import workers
from harness.connect.rest import Rest
from harness.nodes import brokers, metadata
from harness.nodes.registries import Registry
from harness.nodes.tiers import SECONDS, Bucket, await_value
from suites.diskless.parts.first_steps import block

FLIGHTS = brokers.ROOT / "docs/data/flights-2013-01-01.tsv"
SCHEMA = {"type": "record", "name": "Flight", "fields": [{"name": "dest", "type": "string"}]}
WRAPPER = """#!/bin/sh
case "$*" in
start*--port*) exec {binary} "$@" ;;
start*) exec {binary} "$@" --port {port} ;;
registry) set -- "$@" --listener 127.0.0.1:{registry} ;;
connect) set -- "$@" --listener 127.0.0.1:{worker} ;;
esac
exec {binary} "$@" -b 127.0.0.1:{port}
"""


class Terminal(brokers.Node):
    """A shell whose jobs are the nodes, the registry and the worker. `port` is that of the first node."""

    name = "terminal"

    def __init__(self, store: Bucket):
        super().__init__()
        self.store, self.registry, self.worker = store, Registry(), Rest(processes.free_port())
        self.ports = {"9092": self.port, "9192": processes.free_port(), "9292": processes.free_port()}

    def start(self) -> Terminal:
        settings = re.sub(r"(?<=endpoint\.url=).*", self.store.url, block("tiered-storage.md", "text"))
        true(self.store.url in settings, "the settings name the server of the test")
        (self.scratch / "server.properties").write_text(settings)
        ports = {"port": self.port, "registry": self.registry.port, "worker": self.worker.port}
        (self.scratch / "milena").write_text(WRAPPER.format(binary=shlex.quote(brokers.Milena.binary()), **ports))
        (self.scratch / "milena").chmod(0o700)
        (self.scratch / "milena-connect").symlink_to(workers.binary())
        environment = os.environ | {
            "PATH": f"{self.scratch}:{os.environ['PATH']}",
            "AWS_ACCESS_KEY_ID": "kafka",
            "AWS_SECRET_ACCESS_KEY": self.store.server.secret,
            "AWS_EC2_METADATA_DISABLED": "true",
        }
        with self.log.open("ab") as log:
            pipes = {"stdin": subprocess.PIPE, "stdout": log, "stderr": log}
            self.process = processes.start(["bash"], bufsize=0, cwd=self.scratch, env=environment, **pipes)
        return self

    def close(self) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.pid, signal.SIGKILL)
        super().close()

    def type(self, line: str) -> str:
        """Returns the output of a command that has ended well, or waits until a job is ready."""
        line = re.sub(r"(?<=[ :])9[012]92\b", lambda port: str(self.ports[port[0]]), line)
        code, output = self.scratch / "code", self.scratch / "output"
        code.write_text("")
        output.unlink(missing_ok=True)
        self.process.stdin.write(f"{{ {line}\n}} </dev/null >output; echo $? >code\n".encode())
        processes.wait_until(code.read_text, 2 * SECONDS, line, self.process, 0.05)
        equal(int(code.read_text()), 0, f"the exit code of {line}")
        if line.endswith("&"):
            processes.wait_until(lambda: self.serves(line.split()), SECONDS, line, self.process, 0.1)
        return output.read_text()

    def serves(self, words: list[str]) -> bool:
        if "registry" in words:
            return processes.answers(self.registry.port) and self.registry.ask("GET", "/subjects")[0] == 200
        if "connect" in words:
            return self.worker.is_healthy()
        port = int(words[words.index("--port") + 1]) if "--port" in words else self.port
        return wire.brokers_known(port) > list(self.ports.values()).index(port)


def fill(terminal: Terminal) -> None:
    terminal.type("milena topic create flights --partitions 6")
    terminal.type(rf"milena produce flights --key-separator '\t' < {shlex.quote(str(FLIGHTS))}")
    terminal.type("milena consume flights --group readers --from-beginning --count 500")
    terminal.registry.call("POST", "/subjects/flights-value/versions", {"schema": json.dumps(SCHEMA)})
    terminal.type("milena topic create lines; echo before > in.txt")
    source = {"connector.class": "FileStreamSource", "file": "in.txt", "topic": "lines"}
    terminal.worker.create({"name": "lines-in", "config": source})
    terminal.worker.wait_until("lines-in", lambda: terminal.worker.offsets("lines-in")["offsets"], "the source has an offset")


def state(terminal: Terminal) -> dict[str, Any]:
    return {
        "flights": sorted(kcat.consume(terminal, "flights", "-X", "check.crcs=true", format="%p %o %T %k %s\\n")),
        "replicas": [len(it.replicas) for it in metadata.described(terminal.port).partitions if it.topic == "flights"],
        "group": re.findall(r"(?m)^flights +(\d+) +(\d+)", terminal.type("milena group describe readers")),
        "schema": terminal.registry.call("GET", "/subjects/flights-value/versions/1"),
        "connector": terminal.worker.call("GET", "/connectors/lines-in/config"),
        "offsets": terminal.worker.offsets("lines-in"),
    }


def page(store: Bucket) -> None:
    """ten lines of docs/recovery.md save, erase and restore three nodes with flights, a schema, a group and a connector"""
    text = (brokers.ROOT / "docs/recovery.md").read_text()
    lines = search(r"(?s)## Save and restore a cluster.*?```sh not-run\n(.*?)```", text)[1].splitlines()
    true(len(lines) <= 10, "there are at most ten")
    store.await_volumes()
    with Terminal(store) as terminal:
        cluster_id = lambda: search(r"cluster\.id=(.*)", terminal.type("cat milena-data/meta.properties"))[1]
        # The old cluster starts as the new one will.
        for job in (line for line in lines if line.endswith("&")):
            terminal.type(job)
        fill(terminal)
        expected, old_id = state(terminal), cluster_id()
        equal((len(expected["flights"]), expected["replicas"]), (842, [3] * 6), "the flights and their replicas")
        for line in lines:
            terminal.type(line)
        true(cluster_id() != old_id, "the cluster is a new one")
        equal(state(terminal), expected, "the restored cluster")

        unread = terminal.type("milena consume flights --group readers --from-beginning --exit-at-end")
        equal(len(unread.splitlines()), 842 - 500, "the flights that the group had not read")
        added = terminal.registry.call("POST", "/subjects/other/versions", {"schema": '"int"'})
        true(added["id"] > expected["schema"]["id"], "a new schema has a new id")
        terminal.type("echo after >> in.txt")
        copied = lambda: re.findall(b"before|after", b"".join(kcat.consume(terminal, "lines")))
        await_value(copied, [b"before", b"after"], "what the connector has copied")
        terminal.type("milena backup --require-all && milena backup --verify")
