"""The SDKs of CloudEvents, which turn events into messages and back (clients/cloudevents/README.md)."""

import base64
import datetime
import json
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from harness import processes
from harness.clients import libraries, maven
from harness.rules.packages import library


class Message(NamedTuple):
    """Also an event, with its attributes and its data."""

    headers: Mapping[str, str]
    body: bytes


# The binding, and the mode or "read".
Job = tuple[str, str, Message]


def convert(language: str, jobs: Sequence[Job]) -> list[Message]:
    if language == "Python":
        return [in_python(*job) for job in jobs]
    lines = [
        json.dumps({"binding": binding, "mode": mode, "headers": headers, "body": base64.b64encode(body).decode()})
        for binding, mode, (headers, body) in jobs
    ]
    answers = map(json.loads, processes.run(command(language), "\n".join(lines).encode(), seconds=600).splitlines())
    return [Message(it["headers"], base64.b64decode(it["body"])) for it in answers]


def command(language: str) -> list[str]:
    if language == "Go":
        return ["go", "run", "-C", str(libraries.SOURCES / "cloudevents/go"), "."]
    if language == "Java":
        project = maven.Project("clients/cloudevents/java")
        project.build()
        return project.java("Program")
    program = libraries.Node("cloudevents/javascript", "10.0.0")
    program.build()
    return program.command()


def in_python(binding: str, mode: str, given: Message) -> Message:
    sdk = library(f"cloudevents.core.bindings.{binding}")
    if mode == "read":
        if binding == "http":
            event = sdk.from_http_event(sdk.HTTPMessage(*given))
        else:
            event = sdk.from_kafka_event(
                sdk.KafkaMessage({name: it.encode() for name, it in given.headers.items()}, None, given.body)
            )
        data = library("cloudevents.core.formats.json").JSONFormat().write_data(event.get_data(), event.get_datacontenttype())
        return Message({name: str(value) for name, value in event.get_attributes().items()}, data)
    attributes = {**given.headers, "time": datetime.datetime.fromisoformat(given.headers["time"])}
    kind = given.headers["datacontenttype"]
    data = json.loads(given.body) if kind.endswith("json") else given.body.decode() if kind.startswith("text") else given.body
    made = getattr(sdk, f"to_{mode}_event")(library("cloudevents.core.v1.event").CloudEvent(attributes, data))
    if binding == "http":
        return Message(made.headers, made.body)
    return Message({name: value.decode() for name, value in made.headers.items()}, made.value)
