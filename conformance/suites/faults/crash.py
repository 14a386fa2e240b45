"""kill -9 under load, again and again: nothing acknowledged is lost, nothing is doubled with idempotence.

Three producers run through all crashes: a plain and an idempotent Java producer that write down each acknowledgement,
and an idempotent kcat that is fed lines. The node starts again on the same port and directory each time.
"""

import collections
import subprocess
from typing import Any

from harness import processes
from harness.checks import case, equal, guaranteed, true
from harness.clients import kcat
from harness.clients.feeder import Feeder
from harness.nodes import kafka
from harness.nodes.brokers import SMALL_WRITE_BUFFER
from harness.security import client_logins

PARTITIONS = 3
ROUNDS = 20
RATE = 1500


def run(world):
    rounds = world.amount(ROUNDS, 3)
    with world.Node(overrides={"num.partitions": PARTITIONS, **SMALL_WRITE_BUFFER}) as node:
        producers = [Recorder(node, "plain", idempotent=False), Recorder(node, "idempotent", idempotent=True)]
        feeder = Feeder(node, "fed", RATE)
        with case(f"the node is killed {rounds} times under load and starts again each time"):
            for round_number in range(rounds):
                marks = [producer.acknowledged() for producer in producers]
                for producer, mark in zip(producers, marks):
                    enough = lambda p=producer, m=mark: p.acknowledged() >= m + RATE // 4
                    processes.wait_until(enough, 60, f"round {round_number}: records acknowledged", producer.process)
                node.kill()
                node.start()
        with case("the producers end well: all that they sent was acknowledged"):
            for producer in producers:
                producer.finish()
            feeder.finish()
        for producer in producers:
            with case(f"{producer.topic}: every acknowledged record is where it was acknowledged"):
                kept(node, producer)
            with case(f"{producer.topic}: offsets are dense"):
                dense(node, producer.topic)
        with case("idempotent: every record once, in the order sent"):
            in_order(node, "idempotent", range(producers[1].sent))
        with case("fed by kcat (idempotent): every record once, in the order sent"):
            in_order(node, "fed", range(feeder.sent))


class Recorder:
    """A Java producer that writes down what was acknowledged."""

    def __init__(self, node, topic, idempotent, partitions=PARTITIONS, rate=RATE):
        self.topic = topic
        self.file = node.scratch / f"{topic}.acknowledged"
        self.file.touch()
        self.sent: Any = None
        classes = kafka.compiled("RecordingProducer")
        login = client_logins.of(node.bootstrap)
        login_file = [] if login is None else [login.settings]
        arguments = (node.bootstrap, topic, partitions, str(idempotent).lower(), rate, self.file, *login_file)
        command = kafka.java("RecordingProducer", *arguments, classes=classes)
        errors = open(node.scratch / f"{topic}.errors", "wb")
        self.process = processes.start(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors)

    def acknowledged(self):
        """How many lines the file holds."""
        with open(self.file, "rb") as file:
            return sum(block.count(b"\n") for block in iter(lambda: file.read(1 << 20), b""))

    def lines(self):
        """Triples of partition, offset and number; a record that was given up is an error."""
        lines = [line.split() for line in self.file.read_text().splitlines()]
        failed = [line for line in lines if line[0] == "failed"]
        equal(failed, [], f"records that the {self.topic} producer gave up")
        return [tuple(map(int, line)) for line in lines]

    def finish(self):
        # Longer than the producer's delivery.timeout.ms of 300 s.
        output, _ = self.process.communicate(timeout=330)
        self.sent = int(output)
        equal(len(self.lines()), self.sent, f"acknowledgements of the {self.topic} producer")


def kept(node, producer):
    """Every acknowledged number stands at the offset that the acknowledgement named."""
    log = {}
    for line in kcat.consume(node, producer.topic, format="%p %o %s\\n"):
        partition, offset, number = map(int, line.split())
        log[partition, offset] = number
    lost = [(p, o, n) for p, o, n in producer.lines() if log.get((p, o)) != n]
    guaranteed(lost[:10], [], f"{len(lost)} acknowledged records that are not there (partition, offset, number)")
    true(producer.sent > 0, "records were sent")


def dense(node, topic):
    """The offsets of each partition run from 0 without a gap."""
    offsets = collections.defaultdict(list)
    for line in kcat.consume(node, topic, format="%p %o\\n"):
        partition, offset = map(int, line.split())
        offsets[partition].append(offset)
    for partition, found in offsets.items():
        guaranteed(found, list(range(len(found))), f"offsets of partition {partition}")


def in_order(node, topic, numbers, copies=frozenset()):
    """Every number is there once, and each key's or partition's numbers ascend; copies (partition, offset) do not count."""
    by_place = collections.defaultdict(list)
    for line in kcat.consume(node, topic, format="%o %p %k %s\\n"):
        offset, *words = line.split()
        if (int(words[0]), int(offset)) in copies:
            continue
        by_place[words[0], words[1] if len(words) == 3 else b""].append(int(words[-1]))
    for place, found in by_place.items():
        guaranteed(found, sorted(set(found)), f"numbers of {place}, once each and ascending")
    found = sorted(number for numbers_found in by_place.values() for number in numbers_found)
    guaranteed(found, list(numbers), "all numbers")
