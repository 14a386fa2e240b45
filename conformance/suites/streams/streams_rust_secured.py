"""Part of the suite `streams-rust`: TLS, SASL, and the rights that docs/streams-deploying.md lists."""

import contextlib
from collections.abc import Iterator
from typing import Any

from harness import processes
from harness.checks import case, equal, is_asked_for, true
from harness.clients import kcat, streams_rust
from harness.clients.programs import Program
from harness.clients.streams import SECONDS, StreamsCluster
from harness.nodes import kafka
from harness.security import protection
from harness.security.certificates import Authority
from suites.streams.streams import ONCE

# A name that ends with a dash is a prefix. CREATE is first, because the next user creates the internal topics.
NEEDED = [
    ("CREATE", "topic", "words-"),
    ("READ", "group", "words"),
    ("WRITE", "transactional-id", "words-"),
    ("READ", "topic", "lines"),
    ("WRITE", "topic", "words-"),
    ("READ", "topic", "words-"),
    ("WRITE", "topic", "counts"),
]
USEFUL = [("DELETE", "topic", "words-"), ("DESCRIBECONFIGS", "topic", "words-")]
# Each user lacks one right, or none.
USERS = {**{f"user{number}": right for number, right in enumerate(NEEDED)}, "complete": None}
PASSWORD = "secret"


def run(world: Any) -> None:
    for protocol in streams_rust.PROTOCOLS:
        title = f"TLS, SASL and ACLs, {protocol}: the documented rights suffice, and a missing one is named"
        if is_asked_for(title):
            with case(title), Secured(world.target, protocol) as cluster:
                play(cluster)


class Secured(StreamsCluster):
    """One node. The suite is a super user on its plain listener, and applications log in on another."""

    def __init__(self, kind: str, protocol: str):
        super().__init__((kind,), ())
        self.protocol, self.authority = protocol, Authority(self.scratch)
        self.address, node = f"127.0.0.1:{processes.free_port()}", self.brokers[0]
        node.settings = {
            "listeners": f"{self.settings_of(node)['listeners']},SASL_SSL://{self.address}",
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL",
            "super.users": "User:ANONYMOUS",
            **protection.AUTHORIZER,
            **protection.tls(self.authority, self.authority.identity("node")),
            **protection.logins("SASL_SSL", ["PLAIN"], dict.fromkeys(USERS, PASSWORD)),
        }

    def grant(self, right: tuple[str, str, str]) -> None:
        operation, kind, name = right
        users = [f"--allow-principal=User:{user}" for user, lacked in USERS.items() if lacked != right]
        resource = (f"--{kind}", name, "--resource-pattern-type", "prefixed" if name.endswith("-") else "literal")
        kafka.tool("kafka-acls", "--bootstrap-server", self.bootstrap, "--add", "--operation", operation, *resource, *users)

    @contextlib.contextmanager
    def application(self, user: str) -> Iterator[Program]:
        settings = {
            "bootstrap.servers": self.address,
            "group.protocol": self.protocol,
            "processing.guarantee": ONCE,
            "state.dir": self.scratch / "state",
            # A streams group waits this long for its internal topics.
            "task.timeout.ms": 10_000 if USERS.get(user) == NEEDED[0] else 300_000,
            **protection.client(self.authority, "PLAIN", user, PASSWORD),
        }
        program = Program(streams_rust.command(self, settings), "words", {})
        try:
            yield program
        finally:
            program.kill()

    def error_of(self, user: str) -> str:
        with self.application(user) as program:
            program.wait(lambda _: program.process.poll() is not None, SECONDS, f"the end for {user}")
            equal(program.process.returncode, 1, f"the exit code for {user}")
            return program.last_words().splitlines()[-1]


def play(cluster: Secured) -> None:
    for right in NEEDED + USEFUL:
        cluster.grant(right)
    streams_rust.create_topics(cluster.brokers[0], {"lines": 1, "counts": 1})
    kcat.produce(cluster, "lines", [b"word"])
    true("refuses the login" in (error := cluster.error_of("stranger")), error)
    for user, (operation, kind, name) in zip(USERS, NEEDED):
        error = cluster.error_of(user)
        true(f"right {operation}" in error and name in error, f"{operation} on the {kind} {name} is named: {error}")
    with cluster.application("complete") as program:
        counts = program.wait(lambda _: kcat.consume(cluster, "counts", "-s", "value=>q"), SECONDS, "a count")
        equal((counts, processes.stop(program.process, SECONDS)), ([b"1"], 0), "the counts and the exit code")
    equal(kcat.consume(cluster, "words-by-word-repartition"), [], "what remains in the repartition topic")
