"""boto3 and the AWS CLI use buses through EventBridge's API, and each answer fits botocore's model of the service.

Every operation of that model is either called with success or refused by name. The clients reach only the worker on loopback.
"""

from typing import Any

from harness.rules import buses
from suites.events.aws import archives, clients, destinations, protocol, rules, secured, settings

MILENA_ONLY = "Kafka has no event bus"


def run(world: Any) -> None:
    with clients.isolated():
        with world.Node() as node, buses.worker(node) as worker:
            aws = clients.connect(worker)
            for part in (rules, destinations, settings, archives, protocol):
                part.play(node, worker, aws)
        secured.play(world)
