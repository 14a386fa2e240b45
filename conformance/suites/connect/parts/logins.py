"""The worker has only the ACLs of docs/connect-java.md, and the brokers check the logins and rights of its users."""

import base64
import ssl
from typing import Any

from harness.checks import case, equal, search, true
from harness.connect import workers
from harness.connect.rest import Rest
from harness.nodes import listeners
from suites.connect.parts import files, page, plain, secured


def play(world: Any) -> None:
    with secured.cluster(world, "operator", "viewer", "stranger") as (node, password):
        plain.milena(node, "acl", "allow", "operator", "alter", "--cluster")
        plain.milena(node, "acl", "allow", "viewer", "describe", "--cluster")
        # The clients of tasks inherit the worker's login.
        properties = page.worker(f"127.0.0.1:{node.ports['USERS']}") + page.file("login.properties").partition("producer.")[0]
        properties += "".join(
            f"listeners.https.{key}={node.overrides[key]}\n" for key in ("ssl.keystore.type", "ssl.keystore.location")
        )
        worker = workers.MilenaWorker(properties, node.scratch, {"CONNECT_KAFKA_PASSWORD": password})
        worker.rest.tls = ssl.create_default_context(cafile=listeners.certificate_of(node))

        def login(user: str) -> Rest:
            return Rest(
                worker.port,
                {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()},
                worker.rest.tls,
            )

        with worker:
            with case("seeing needs Describe on the cluster, and changing needs Alter"):
                users = [worker.rest, *map(login, ("nobody", "stranger", "viewer", "operator"))]
                equal([user.ask("GET", "/connectors").status for user in users], [401, 401, 403, 200, 200], "the lists")
                equal([user.ask("DELETE", "/connectors/a").status for user in users], [401, 401, 403, 403, 404], "the deletions")

            worker.rest = login("operator")
            with case("a listener with https names https in its answers, and serves nothing without TLS"):
                created = worker.rest.ask(
                    "POST", "/connectors", page.connector("source.json") | {"name": "a", "initial_state": "STOPPED"}
                )
                equal(created.headers["location"], f"https://{worker.id}/connectors/a", "the location")
                true(not Rest(worker.port).is_healthy(), "plain HTTP is served")

            with case("only a user who may change a connector sees its secrets"):
                secret = "Made1up"
                config = {"connector.class": "HttpSink", "topics": "web", "http.api.url": f"https://localhost/hook/{secret}"}
                config |= {"auth.type": "BASIC", "connection.user": "shop", "connection.password": secret}
                worker.rest.call("POST", "/connectors", {"name": "web", "config": config, "initial_state": "STOPPED"})
                for path in ("/connectors?expand=info", "/connectors/web", "/connectors/web/config"):
                    bodies = [login(user).ask("GET", path).body for user in ("viewer", "operator")]
                    counts = [(body.count(secret.encode()), body.count(b"[hidden]")) for body in bodies]
                    equal(counts, [(0, 2), (2, 0)], f"the secrets and placeholders in {path}")
                worker.rest.call("DELETE", "/connectors/web")

            files.play(node, [worker])
            with case("a sink of another topic fails, and its status names the topic and the remedy"):
                search(r"(?s)salaries.*milena acl allow", secured.trace_of_forbidden_sink(node, worker))
