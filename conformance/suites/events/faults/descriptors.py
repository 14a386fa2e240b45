"""A worker with a low limit on open files."""

import threading

from harness.checks import equal, true
from harness.connect.workers import MilenaWorker
from harness.nodes.brokers import Node
from harness.rules.scenes import Scene, scene

LIMIT = 200


class ConfinedWorker(MilenaWorker):
    """It has to raise its soft limit itself."""

    def __init__(self, node: Node):
        super().__init__(f"bootstrap.servers={node.bootstrap}\n", node.scratch)

    def command(self) -> list[str]:
        return ["sh", "-c", f'ulimit -n {LIMIT} && ulimit -Sn 16 && exec "$@"', "sh", *super().command()]


def beside_silent_targets(bus: Scene, quick: int) -> None:
    """The 20 silent ones ask for 320 connections. A single failed attempt would be a dead letter."""
    released = threading.Event()
    silent, good = bus.listener(lambda _: 200 if released.wait(300) else 500), bus.listener()
    bus.ending.callback(released.set)
    bus.put_rule("silent", *[silent.target(max_attempts=1, timeout_ms=300_000)] * 20, pattern={"type": ["silent"]})
    bus.put_rule("good", *[good.target(max_attempts=1)] * quick, pattern={"type": ["order"]})
    bus.send(*range(20), type="silent")
    silent.await_requests(20)
    bus.send(*range(5))
    good.await_accepted(5 * quick)
    true(len(silent.deliveries) < LIMIT / 4, f"the silent targets have {len(silent.deliveries)} connections")
    released.set()
    silent.await_accepted(400)
    bus.await_report(waiting=0, dead_letters=0, troubles=0)
    equal(bus.worker.said("os error 24"), [], "what has found no descriptor")


@scene("with few descriptors, silent targets keep to their shares, and delay no other", is_alone=True)
def scarce(bus: Scene) -> None:
    beside_silent_targets(bus, quick=1)


@scene("more webhooks than connections take turns, and the worker warns", is_alone=True)
def crowded(bus: Scene) -> None:
    beside_silent_targets(bus, quick=60)
    true(bus.worker.said("more webhooks than connections"), "there is no warning")
