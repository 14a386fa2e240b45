"""A worker logs in with SCRAM over TLS, and has only the ACLs that the page lists."""

import secrets
import shutil
from typing import Any

from harness import processes
from harness.checks import case, search
from harness.connect import workers
from harness.nodes import brokers, listeners
from harness.security import protection
from suites.connect.parts import files, page


def play(world: Any) -> None:
    # The suite itself uses the listener without logins. Topics exist only if the worker may create them.
    settings = {**protection.AUTHORIZER, "super.users": "User:ANONYMOUS", "auto.create.topics.enable": "false"}
    node = listeners.add(world.Node(overrides=settings | protection.logins("USERS", protection.SCRAM, {})), USERS="SASL_SSL")
    shutil.copy(listeners.add_certificate(node), node.scratch / "authority.pem")
    password = secrets.token_hex(16)
    with node:
        milena = lambda *words, stdin=None: processes.run([brokers.Milena.binary(), *words, "-b", node.bootstrap], stdin)
        milena("user", "set", "connect", stdin=f"{password}\n".encode())
        for words in page.acls():
            milena(*words)
        properties = page.worker(f"127.0.0.1:{node.ports['USERS']}") + page.file("login.properties")
        worker = workers.JavaWorker(properties, node.scratch, {"CONNECT_KAFKA_PASSWORD": password})
        with workers.running([worker]):
            files.play(node, [worker])

            with case("a sink of another topic fails, and its status names the topic"):
                milena("topic", "create", "salaries")
                sink = page.connector("sink.json")
                sink["config"]["topics"] = "salaries"
                worker.rest.call("POST", "/connectors", sink)
                traces = lambda: "".join(each.get("trace", "") for each in worker.rest.statuses(files.SINK))
                worker.rest.wait_until(files.SINK, traces, "a failure")
                search(r"TopicAuthorizationException.*salaries", traces())
