"""A worker logs in with SCRAM over TLS, and has only the ACLs that the page lists."""

import contextlib
import secrets
import shutil
from collections.abc import Iterator
from typing import Any

from harness.checks import case, search
from harness.connect import workers
from harness.nodes import brokers, listeners
from harness.security import protection
from suites.connect.parts import files, page, plain


def play(world: Any) -> None:
    with cluster(world) as (node, password):
        properties = page.worker(f"127.0.0.1:{node.ports['USERS']}") + page.file("login.properties")
        with workers.JavaWorker(properties, node.scratch, {"CONNECT_KAFKA_PASSWORD": password}) as worker:
            files.play(node, [worker])
            with case("a sink of another topic fails, and its status names the topic"):
                search(r"TopicAuthorizationException.*salaries", trace_of_forbidden_sink(node, worker))


@contextlib.contextmanager
def cluster(world: Any, *users: str) -> Iterator[tuple[brokers.Node, str]]:
    """A node with the listener USERS, and the password of all users. Only `connect` has rights: those of the page."""
    # The suite itself uses the listener without logins. Topics exist only if the worker may create them.
    settings = {**protection.AUTHORIZER, "super.users": "User:ANONYMOUS", "auto.create.topics.enable": "false"}
    node = listeners.add(world.Node(overrides=settings | protection.logins("USERS", protection.SCRAM, {})), USERS="SASL_SSL")
    shutil.copy(listeners.add_certificate(node), node.scratch / "authority.pem")
    password = secrets.token_hex(16)
    with node:
        for user in ("connect", *users):
            plain.milena(node, "user", "set", user, stdin=f"{password}\n".encode())
        for words in page.acls():
            plain.milena(node, *words)
        yield node, password


def trace_of_forbidden_sink(node: brokers.Node, worker: workers.Worker) -> str:
    plain.milena(node, "topic", "create", "salaries")
    sink = page.connector("sink.json")
    sink["config"]["topics"] = "salaries"
    worker.rest.call("POST", "/connectors", sink)
    return worker.rest.await_trace(files.SINK, "FAILED")
