"""A few requests spoken by hand: whether a node is ready, and topics made before a client is looked at.

They judge nothing: what a broker does right or wrong is judged by other people's clients.
"""

import struct

from harness.security import client_logins


def ask(port, key, version, body, seconds=10):
    """One request (header version 1) on a connection of its own; the answer without its header."""
    frame = struct.pack(">hhih", key, version, 1, 5) + b"ready" + body
    with client_logins.connect(port, seconds) as connection:
        connection.sendall(struct.pack(">i", len(frame)) + frame)
        (length,) = struct.unpack(">i", exactly(connection, 4))
        return exactly(connection, length)[4:]


def exactly(connection, length):
    """Reads so many bytes; a connection that closes before is an error."""
    parts = []
    while length > 0:
        part = connection.recv(length)
        if not part:
            raise ConnectionError("the node closed the connection")
        parts.append(part)
        length -= len(part)
    return b"".join(parts)


def brokers_known(port):
    """How many brokers a node names in its Metadata (version 1, no topic asked); 0 while it does not answer."""
    try:
        return struct.unpack(">i", ask(port, 3, 1, struct.pack(">i", 0))[:4])[0]
    except OSError, struct.error:
        return 0


def works_by_its_metadata(port):
    """Whether a broker has applied all changes that its controller has answered; True where nobody answers.

    Kafka answers a change when the quorum has it, and its brokers show it a moment later. ApiVersions tells the last change that
    the broker has applied (finalized_features_epoch), DescribeQuorum how many there are.
    """
    try:
        quorum = ask(port, 55, 0, b"\0\x02\x13__cluster_metadata\x02" + bytes(4) + b"\0\0\0")
        answer = ask(port, 18, 3, b"\0\x06ready\x021\0")
    except OSError:
        return True
    # The quorum's answer begins with tags and an error: it may have no leader yet.
    if quorum[1:3] != b"\0\0":
        return False
    # Before the partition's high watermark: tags, error, topics, name, partitions, index, error, leader, epoch.
    (high_watermark,) = struct.unpack_from(">q", quorum, 1 + 2 + 1 + 19 + 1 + 4 + 2 + 4 + 4)
    at = 2
    keys, at = varint(answer, at)
    at += (keys - 1) * 7 + 4
    tags, at = varint(answer, at)
    for _ in range(tags):
        tag, at = varint(answer, at)
        size, at = varint(answer, at)
        if tag == 1:
            return struct.unpack_from(">q", answer, at)[0] + 1 >= high_watermark
        at += size
    return True


def varint(data, at):
    """An unsigned varint, and where the next field begins."""
    value = shift = 0
    while True:
        value |= (data[at] & 0x7F) << shift
        shift, at = shift + 7, at + 1
        if data[at - 1] < 0x80:
            return value, at


def partitions_served(port, topic, partitions):
    """How many partitions of a topic answer ListOffsets without an error."""
    return sum(1 for offset in end_offsets(port, topic, partitions) if offset >= 0)


def end_offsets(port, topic, partitions, committed=False):
    """The end offset of each partition, or its last stable offset (ListOffsets version 2); -1 where the node answers with an
    error or not at all."""
    body = struct.pack(">ibih", -1, committed, 1, len(topic)) + topic.encode() + struct.pack(">i", partitions)
    body += b"".join(struct.pack(">iq", index, -1) for index in range(partitions))
    found = [-1] * partitions
    try:
        answer = ask(port, 2, 2, body)
    except OSError:
        return found
    for index, error, _, offset in struct.iter_unpack(">ihqq", answer[4 + 4 + 2 + len(topic) + 4 :]):
        found[index] = offset if error == 0 else -1
    return found


def create_topic(port, topic, partitions, configs, seconds=30, replicas=1):
    """Makes a topic (CreateTopics version 2); an error is an exception."""
    text = lambda word: struct.pack(">h", len(word)) + word.encode()
    entries = b"".join(text(key) + text(str(value)) for key, value in configs.items())
    body = struct.pack(">i", 1) + text(topic) + struct.pack(">ihi", partitions, replicas, 0)
    body += struct.pack(">i", len(configs)) + entries + struct.pack(">i?", seconds * 1000, False)
    answer = ask(port, 19, 2, body, seconds)
    (error,) = struct.unpack_from(">h", answer, 4 + 4 + 2 + len(topic))
    if error != 0:
        raise ConnectionError(f"CreateTopics of {topic} answered {error}")


def commit_offset(port, group, topic, partition, offset, retention_ms=-1, metadata="", seconds=30):
    """Commits one offset for a group without members, to be kept for so long (OffsetCommit version 2)."""
    text = lambda word: struct.pack(">h", len(word)) + word.encode()
    body = text(group) + struct.pack(">i", -1) + text("") + struct.pack(">qi", retention_ms, 1) + text(topic)
    body += struct.pack(">iiq", 1, partition, offset) + text(metadata)
    answer = ask(port, 8, 2, body, seconds)
    (error,) = struct.unpack(">h", answer[-2:])
    if error != 0:
        raise ConnectionError(f"OffsetCommit of {group} answered {error}")


def committed_offsets(port, group, topic, partitions):
    """The offset that a group has committed for each partition (OffsetFetch version 1), -1 where there is none; nothing where the
    node does not coordinate the group, or does not answer."""
    text = lambda word: struct.pack(">h", len(word)) + word.encode()
    body = text(group) + struct.pack(">i", 1) + text(topic) + struct.pack(f">{partitions + 1}i", partitions, *range(partitions))
    found: dict[int, int] = {}
    try:
        answer = ask(port, 9, 1, body)
    except OSError:
        return found
    at = 4 + 2 + len(topic) + 4
    while at < len(answer):
        index, offset, metadata = struct.unpack_from(">iqh", answer, at)
        at += 14 + max(metadata, 0)
        (error,) = struct.unpack_from(">h", answer, at)
        at += 2
        if error == 0:
            found[index] = offset
    return found
