"""A pipe in a cluster with ACLs."""

import base64
from typing import Any

from harness.checks import equal, search, true
from harness.clients import kcat, wire
from harness.connect import workers
from suites.connect.parts import page, plain, secured


def least(world: Any) -> None:
    """a pipe needs only the permissions in the manual, and fails for an input that its user may not read"""
    with secured.cluster(world, "operator") as (node, password):
        for topic in ("orders", "salaries"):
            wire.create_topic(node.port, topic, 1, {"cleanup.policy": "compact"})
            kcat.produce(node, topic, [b'1|{"pin":"secret"}'], "-K|")
        for words in (
            "read describe-configs --topic orders",
            "write create describe-configs --topic copy- --prefix",
            "read --group connect-orders",
            "read --group connect-salaries",
        ):
            plain.milena(node, "acl", "allow", "connect", *words.split())
        plain.milena(node, "acl", "allow", "operator", "alter", "--cluster")
        # The clients of tasks inherit the worker's credentials.
        properties = page.worker(f"127.0.0.1:{node.ports['USERS']}") + page.file("login.properties").partition("producer.")[0]
        with workers.MilenaWorker(properties, node.scratch, {"CONNECT_KAFKA_PASSWORD": password}) as worker:
            worker.rest.headers["Authorization"] = "Basic " + base64.b64encode(f"operator:{password}".encode()).decode()
            pipe = lambda topic: plain.connector(topic, "Pipe", {"topics": topic, "to": f"copy-{topic}", "mask": "pin"})
            worker.rest.create(pipe("orders"))
            equal(plain.values(node, "copy-orders", 1), ['{"pin":"****"}'], "the copies")
            worker.rest.call("POST", "/connectors", pipe("salaries"))
            search("(?i)authoriz|permission", worker.rest.await_trace("salaries", "FAILED"))
            true("copy-salaries" not in plain.milena(node, "topic", "list"), "the failed pipe has created its output")
