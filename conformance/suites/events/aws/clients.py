"""Clients of boto3 with made-up credentials, and the requests that several parts need."""

import contextlib
import importlib
import json
import os
import pathlib
import secrets
from collections.abc import Callable
from typing import Any
from unittest import mock

from harness.checks import Mismatch, equal, true
from harness.clients import browser_packages
from harness.connect.rest import SECONDS
from harness.connect.workers import Worker
from harness.nodes.brokers import Node
from suites.connect.parts import plain

REQUIREMENTS = pathlib.Path(__file__).with_name("requirements.txt")
ARN, QUEUE = "arn:aws:events:us-east-1:000000000000:", "arn:aws:sqs:us-east-1:000000000000:"
# The secret of all connections. No answer may contain it.
SECRET = secrets.token_hex(16)
# The operations that have succeeded.
served: set[str] = set()


def isolated() -> contextlib.AbstractContextManager[Any]:
    """An environment in which AWS's clients find no account of this machine, and use no proxy."""
    browser_packages.install(REQUIREMENTS)
    own = {name: os.devnull for name in ("AWS_CONFIG_FILE", "AWS_SHARED_CREDENTIALS_FILE", "BOTO_CONFIG")}
    own |= {"AWS_ACCESS_KEY_ID": "any", "AWS_SECRET_ACCESS_KEY": "any", "AWS_DEFAULT_REGION": "us-east-1"}
    own |= {"AWS_EC2_METADATA_DISABLED": "true", "no_proxy": "127.0.0.1," + os.environ.get("no_proxy", "")}
    others = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
    return mock.patch.dict(os.environ, others | own, clear=True)


def connect(worker: Worker, user: str = "any", password: str | None = None, authority: str | None = None) -> Any:
    """The client repeats nothing, and leaves the check of requests to the worker."""
    session = importlib.import_module("boto3").Session(user, "any", password, "us-east-1")
    config = importlib.import_module("botocore.config").Config(
        retries={"total_max_attempts": 1}, parameter_validation=False, read_timeout=SECONDS
    )
    url = f"{'https' if authority else 'http'}://{worker.id}"
    client = session.client("events", endpoint_url=url, verify=authority, config=config)
    client.meta.events.register("after-call", check_answer)
    return client


def check_answer(http_response: Any, model: Any, **_: object) -> None:
    """botocore itself would skip unknown members."""
    true(SECRET not in http_response.text, f"the answer of {model.name} has a secret")
    if http_response.status_code == 200:
        served.add(model.name)
        if model.output_shape:
            validator = importlib.import_module("botocore.validate")
            validator.validate_parameters(json.loads(http_response.text), model.output_shape)


def refused(error: str, words: str, operation: Callable[..., object], **members: object) -> None:
    """`error` is a name without `Exception`, and `words` are a part of the message."""
    try:
        operation(**members)
    except importlib.import_module("botocore.exceptions").ClientError as failure:
        code, message = (failure.response["Error"][name] for name in ("Code", "Message"))
        equal((code, words in message), (f"{error}Exception", True), f"{words!r} in {failure}")
    else:
        raise Mismatch(f"{operation.__name__} accepts {members!s:.500}")


def has(found: dict[str, Any], **expected: object) -> None:
    """None stands for a missing member."""
    equal({name: found.get(name) for name in expected}, expected, "the members")


def entry(source: str, bus: str = "default", **detail: object) -> dict[str, Any]:
    return {"Source": source, "DetailType": "order", "Detail": json.dumps(detail), "EventBusName": bus}


def publish(aws: Any, *entries: dict[str, Any]) -> list[str]:
    answer = aws.put_events(Entries=entries)
    equal(answer["FailedEntryCount"], 0, f"the failures in {answer['Entries']}")
    return [each["EventId"] for each in answer["Entries"]]


def route(aws: Any, source: str, target: str, bus: str = "default", **members: object) -> str:
    """Saves a rule that is named after its source, with the target `1`. Returns its ARN."""
    arn = aws.put_rule(Name=source, EventBusName=bus, EventPattern=json.dumps({"source": [source]}))["RuleArn"]
    has(aws.put_targets(Rule=source, EventBusName=bus, Targets=[{"Id": "1", "Arn": target, **members}]), FailedEntryCount=0)
    return arn


def api_key(value: str = SECRET) -> dict[str, Any]:
    login = {"ApiKeyAuthParameters": {"ApiKeyName": "x-key", "ApiKeyValue": value}}
    return {"AuthorizationType": "API_KEY", "AuthParameters": login}


def destination(aws: Any, name: str, url: str, login: dict[str, Any] | None = None) -> str:
    """Creates a connection and an API destination of one name. Returns the ARN of the second."""
    connection = aws.create_connection(Name=name, **(login or api_key()))["ConnectionArn"]
    created = aws.create_api_destination(Name=name, ConnectionArn=connection, InvocationEndpoint=url, HttpMethod="POST")
    return created["ApiDestinationArn"]


def received(node: Node, topic: str, count: int) -> list[Any]:
    return [json.loads(value) for value in plain.values(node, topic, count)]
