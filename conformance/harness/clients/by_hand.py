"""Requests that no library sends on demand: repeated and forged batches, and requests to a chosen broker."""

import struct
import time

from harness.clients.raw_client import RawClient, text
from harness.commands import sample_files
from harness.nodes.clusters import Member
from harness.nodes.diskless import client_id

PRODUCE, FETCH, OFFSET_FOR_LEADER_EPOCH = 0, 1, 23
# Places in a batch.
CRC_AT, ATTRIBUTES_AT, PRODUCER_AT, COUNT_AT = 17, 21, 43, 57


def batch(value: bytes, producer: int = -1, epoch: int = -1, sequence: int = -1) -> bytes:
    plain = sample_files.batch(0, [(None, value)], int(1000 * time.time()))
    covered = plain[ATTRIBUTES_AT:PRODUCER_AT] + struct.pack(">qhi", producer, epoch, sequence) + plain[COUNT_AT:]
    return plain[:CRC_AT] + struct.pack(">I", sample_files.crc32c(covered)) + covered


class Partition(RawClient):
    """A connection to a broker, for one partition of a topic. Each result begins with the error code."""

    def __init__(self, node: Member, topic: str, has_zone: bool = True, index: int = 0):
        super().__init__(node.port, client_id(node.node_id if has_zone else None))
        # Requests and responses name the partition in the same way.
        self.place = struct.pack(">i", 1) + text(topic) + struct.pack(">ii", 1, index)

    def produce(self, *batches: bytes) -> list[tuple[int, int]]:
        """The base offsets. Each batch has a request, and all requests are in flight together."""
        self.send(*batches)
        return self.produced(len(batches))

    def send(self, *batches: bytes) -> None:
        """Does not wait for the answers."""
        bodies = (struct.pack(">hhi", -1, -1, 30_000) + self.place + sample_files.sized(it) for it in batches)
        self.socket.sendall(b"".join(self.request(PRODUCE, 7, body) for body in bodies))

    def produced(self, count: int) -> list[tuple[int, int]]:
        """The base offsets in the next answers."""
        return [struct.unpack_from(">hq", self.answer(), len(self.place)) for _ in range(count)]

    def fetch(self, offset: int, wait_ms: int = 3000) -> tuple[int, bytes]:
        """The batches. Version 4 is the oldest, and knows no racks."""
        body = struct.pack(">iiiib", -1, wait_ms, 1, 1 << 20, 0) + self.place + struct.pack(">qi", offset, 1 << 20)
        answer = self.ask(FETCH, 4, body)[4 + len(self.place) :]
        return struct.unpack_from(">h", answer)[0], answer[struct.calcsize(">hqqii") :]

    def end_of_epoch(self, epoch: int) -> tuple[int, int]:
        self.ask_for_end(epoch)
        return self.told_end()

    def ask_for_end(self, epoch: int) -> None:
        """Does not wait for the answer."""
        body = struct.pack(">i", -1) + self.place + struct.pack(">ii", -1, epoch)
        self.socket.sendall(self.request(OFFSET_FOR_LEADER_EPOCH, 3, body))

    def told_end(self) -> tuple[int, int]:
        return struct.unpack(">h8xq", self.answer()[-18:])
