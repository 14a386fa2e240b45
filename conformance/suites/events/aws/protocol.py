"""The AWS CLI with the example of the manual, malformed requests, and the operations that are not served."""

import os
from typing import Any

from harness.checks import case, equal, true
from harness.clients import browser_packages
from harness.connect.examples import Terminal
from harness.connect.rest import Rest
from harness.connect.workers import Worker
from harness.nodes import brokers
from suites.events.aws import clients
from suites.events.aws.clients import entry, publish, refused


def play(node: brokers.Node, worker: Worker, aws: Any) -> None:
    with case("the example of docs/eventbridge.md works with the AWS CLI"):
        programs = browser_packages.install(clients.REQUIREMENTS).parents[2] / "bin"
        terminal = Terminal(
            node, {**os.environ, "PATH": f"{programs}:{os.environ['PATH']}", "AWS_ENDPOINT_URL": aws.meta.endpoint_url}
        )
        terminal.use(worker)
        terminal.follow("eventbridge")
    with case("malformed and oversized requests are refused with their place"):
        rest = Rest(worker.port, {"X-Amz-Target": "AWSEvents.PutEvents", "Content-Type": "application/x-amz-json-1.1"})
        for body, error, words in [
            (b"\xff", "Serialization", "column 1"),
            (b"[" * 100_000, "Serialization", "recursion"),
            (b" " * (5 << 20), "Validation", "bytes"),
            (b"", "Validation", "Entries is required"),
            ([], "Validation", "an object"),
            ({"Entries": [None]}, "Validation", "Entries[0]"),
            ({"Entries": [entry("a")] * 11}, "Validation", "1 to 10"),
            ({"Entries": [entry("a") | {"Time": 1e300}]}, "Validation", "Time"),
            ({"Entries": [entry("a") | {"TraceHeader": 1}]}, "Validation", "TraceHeader must be"),
            ({"Entries": [entry("a")], "EndpointId": "a.b"}, "Validation", "EndpointId is not supported"),
            ({"Entries": [entry("a", text="x" * 600_000)] * 2}, "Validation", "1048576 bytes"),
        ]:
            answer = rest.ask("POST", "/", body)
            found = (answer.status, answer.json()["__type"], words in answer.json()["message"])
            equal(found, (400, f"{error}Exception", True), f"{words!r} in {answer.body!r}")
        publish(aws, entry("a", text="x" * 1_000_000))
        equal(worker.rest.ask("POST", "/", {}).status, 405, "a request that names no operation")
    page, operations = (brokers.ROOT / "docs/eventbridge.md").read_text(), aws.meta.method_to_api_mapping
    with case("each operation of botocore's model has succeeded, or is refused by name"):
        for method, name in operations.items():
            if name not in clients.served:
                refused("UnknownOperation", name, getattr(aws, method))
        true(f"{len(clients.served)} of its {len(operations)} operations" in page, f"{len(clients.served)} of {len(operations)}")
    with case("each member of a served operation is checked, or is refused by name and listed in the manual"):
        for name in sorted(clients.served):
            rest = Rest(worker.port, {"X-Amz-Target": f"AWSEvents.{name}"})
            for member, body in wrong_members(aws.meta.service_model.operation_model(name).input_shape):
                message = rest.ask("POST", "/", body).json()["message"]
                unknown = message.removesuffix(" is not supported").rpartition(".")[2]
                true(f".{member} must be" in message or f"`{unknown}`" in page, f"{member}: {message}")


def wrong_members(shape: Any) -> list[tuple[str, object]]:
    """For each member at any depth, its name, and a request in which it has a value that fits no type."""
    if shape.type_name == "list":
        return [(name, [body]) for name, body in wrong_members(shape.member)]
    members = shape.members.items() if shape.type_name == "structure" else ()
    return [(last, {name: body}) for name, inner in members for last, body in [(name, -0.5), *wrong_members(inner)]]
