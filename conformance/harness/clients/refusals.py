"""Requests with two items, of which the first fails by itself, and which a controller then refuses as a whole."""

import struct

from harness.clients import wire

TOPIC, UNKNOWN_RESOURCE = 2, 0
UNKNOWN_TOPIC, UNSUPPORTED_VERSION, NOT_CONTROLLER = 3, 35, 41


def alter_configs(port: int) -> tuple[int, ...]:
    """The error codes for an unknown type of resource and for an unknown topic (IncrementalAlterConfigs version 0)."""
    resources = b"".join(struct.pack(">bh1si", kind, 1, b"t", 0) for kind in (UNKNOWN_RESOURCE, TOPIC))
    answer = wire.ask(port, 44, 0, struct.pack(">i", 2) + resources + b"\0")
    codes, at = [], 8
    while at < len(answer):
        code, message_length = struct.unpack_from(">hh", answer, at)
        codes.append(code)
        at += 4 + max(message_length, 0) + struct.calcsize(">bh1s")
    return tuple(codes)


def create_topics(port: int) -> list[tuple[bytes, int]]:
    """Names and error codes for the topics `a` and `b`, with too many partitions (CreateTopics version 2)."""
    topics = b"".join(struct.pack(">h1sihii", 1, name, 1_000_000, 1, 0, 0) for name in (b"a", b"b"))
    answer = wire.ask(port, 19, 2, struct.pack(">i", 2) + topics + struct.pack(">i?", 30_000, False), 30)
    results, at = [], 8
    while at < len(answer):
        _, name, code, message_length = struct.unpack_from(">h1shh", answer, at)
        results.append((name, code))
        at += struct.calcsize(">h1shh") + max(message_length, 0)
    return sorted(results)
