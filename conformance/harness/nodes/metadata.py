"""What a broker tells of its cluster: which brokers are there, who leads each partition, which replicas are in sync."""

import struct
from typing import NamedTuple

from harness.clients import wire


class Partition(NamedTuple):
    """A partition as one broker knows it; the leader is -1 where there is none."""

    topic: str
    index: int  # type: ignore[assignment]  # Kafka's word; it hides tuple.index.
    leader: int
    replicas: list[int]
    in_sync: list[int]

    @property
    def is_whole(self) -> bool:
        """Whether it has a leader, and every replica is in sync."""
        return self.leader >= 0 and sorted(self.in_sync) == sorted(self.replicas)


class Described(NamedTuple):
    """A broker's answer: ids of the brokers that are alive, and all partitions."""

    brokers: list[int]
    partitions: list[Partition]


NOTHING = Described([], [])


def described(port: int, seconds: float = 10) -> Described:
    """Asks for all topics (Metadata version 1); nothing where the broker does not answer."""
    try:
        answer = Reader(wire.ask(port, 3, 1, struct.pack(">i", -1), seconds))
        return cluster(answer)
    except OSError, struct.error:
        return NOTHING


class Reader:
    """The fields of an answer, one after the other."""

    def __init__(self, data: bytes):
        self.data, self.at = data, 0

    def number(self, form: str) -> int:
        """A field of one of struct's forms."""
        (value,) = struct.unpack_from(f">{form}", self.data, self.at)
        self.at += struct.calcsize(f">{form}")
        return value

    def text(self) -> str:
        """A string; empty where it is null."""
        length = max(0, self.number("h"))
        self.at += length
        return self.data[self.at - length : self.at].decode()

    def numbers(self) -> list[int]:
        """An array of node ids."""
        return [self.number("i") for _ in range(self.number("i"))]


def cluster(answer: Reader) -> Described:
    """Reads a whole answer."""
    brokers = []
    for _ in range(answer.number("i")):
        brokers.append(answer.number("i"))
        # Host, port, rack.
        answer.text(), answer.number("i"), answer.text()
    answer.number("i")
    partitions: list[Partition] = []
    for _ in range(answer.number("i")):
        answer.number("h")
        topic = answer.text()
        answer.number("?")
        for _ in range(answer.number("i")):
            answer.number("h")
            index, leader = answer.number("i"), answer.number("i")
            partitions.append(Partition(topic, index, leader, answer.numbers(), answer.numbers()))
    return Described(brokers, partitions)
