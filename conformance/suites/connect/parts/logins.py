"""The worker has only the ACLs of docs/connect-java.md, and the brokers check the logins and rights of its users."""

import base64
import secrets
import shutil
from typing import Any

from harness import processes
from harness.checks import case, equal, search
from harness.connect import workers
from harness.connect.rest import Rest
from harness.nodes import brokers, listeners
from harness.security import protection
from suites.connect.parts import files, page


def play(world: Any) -> None:
    settings = {**protection.AUTHORIZER, "super.users": "User:ANONYMOUS", "auto.create.topics.enable": "false"}
    node = listeners.add(world.Node(overrides=settings | protection.logins("USERS", protection.SCRAM, {})), USERS="SASL_SSL")
    shutil.copy(listeners.add_certificate(node), node.scratch / "authority.pem")
    password = secrets.token_hex(16)
    with node:
        milena = lambda *words, stdin=None: processes.run([brokers.Milena.binary(), *words, "-b", node.bootstrap], stdin)
        for user in ("connect", "operator", "viewer", "stranger"):
            milena("user", "set", user, stdin=f"{password}\n".encode())
        milena("acl", "allow", "operator", "alter", "--cluster")
        milena("acl", "allow", "viewer", "describe", "--cluster")
        for words in page.acls():
            milena(*words)
        # The clients of tasks inherit the worker's login.
        properties = page.worker(f"127.0.0.1:{node.ports['USERS']}") + page.file("login.properties").partition("producer.")[0]
        with workers.MilenaWorker(
            properties + "milena.logins=always", node.scratch, {"CONNECT_KAFKA_PASSWORD": password}
        ) as worker:
            login = lambda user: Rest(
                worker.port, {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}
            )

            with case("seeing needs Describe on the cluster, and changing needs Alter"):
                users = [worker.rest, *map(login, ("nobody", "stranger", "viewer", "operator"))]
                equal([user.ask("GET", "/connectors").status for user in users], [401, 401, 403, 200, 200], "the lists")
                equal([user.ask("DELETE", "/connectors/a").status for user in users], [401, 401, 403, 403, 404], "the deletions")

            worker.rest = login("operator")
            files.play(node, [worker])

            with case("a sink of another topic fails, and its status names the topic and the remedy"):
                milena("topic", "create", "salaries")
                sink = page.connector("sink.json")
                sink["config"]["topics"] = "salaries"
                worker.rest.call("POST", "/connectors", sink)
                search(r"(?s)salaries.*milena acl allow", worker.rest.await_trace(files.SINK, "FAILED"))
