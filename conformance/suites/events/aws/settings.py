"""The usual settings of targets have their effects."""

from typing import Any

from harness.checks import case, equal
from harness.connect.workers import Worker
from harness.nodes.brokers import Node
from harness.rules import buses
from harness.rules.topics import Topics
from harness.rules.webhooks import Listener
from suites.events.aws.clients import QUEUE, destination, entry, has, publish, route

TRACE = "Root=1-00000001-000000000000000000000001;Sampled=1"
TEMPLATE = {"InputPathsMap": {"note": "$.detail.note"}, "InputTemplate": '{"note": <note>}'}


def play(node: Node, worker: Worker, aws: Any) -> None:
    topics = Topics(node.bootstrap)
    with case("a queue gets its group as the key, the trace, and an empty string for a missing value"):
        members = {"SqsParameters": {"MessageGroupId": "all"}, "RetryPolicy": {"MaximumRetryAttempts": 3}}
        route(aws, "fifo", QUEUE + "a.fifo", "default", InputTransformer=TEMPLATE, **members)
        has(aws.list_targets_by_rule(Rule="fifo")["Targets"][0], **members)
        has(buses.Bus(worker.rest, "default").rule("fifo")["rule"]["targets"][0], max_wait_ms=7000)
        publish(aws, entry("fifo") | {"TraceHeader": TRACE})
        (record,) = topics.await_records("a.fifo", 1)
        equal((record.key, record.headers["AWSTraceHeader"], record.json()), (b"all", TRACE, {"note": ""}), "the record")
    with case("410 for one resource sends its event to the queue for dead letters, and the next is delivered"):
        with Listener(lambda it: 410 if it.path == "/gone" else 200) as hook:
            hook.secret = None
            arn = destination(aws, "users", hook.url + "/*")
            http = {"PathParameterValues": ["$.detail.user"], "HeaderParameters": {"If-Match": "$.detail.tag"}}
            rule = route(aws, "users", arn, HttpParameters=http, DeadLetterConfig={"Arn": QUEUE + "letters"})
            (gone,) = publish(aws, entry("users", user="gone"))
            (letter,) = topics.await_records("letters", 1)
            has(letter.json(), id=gone)
            has(dict(letter.headers), RULE_ARN=rule, TARGET_ARN=arn, ERROR_CODE="ERROR_FROM_TARGET", RETRY_ATTEMPTS="0")
            publish(aws, entry("users", user="bob", tag='"v 7"') | {"TraceHeader": TRACE})
            has(hook.await_accepted(1)[0].headers, **{"if-match": '"v 7"', "x-amzn-trace-id": TRACE})
