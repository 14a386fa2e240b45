"""Files for kafka-dump-log, kafka-metadata-shell and the formatters that no running node writes: old formats, every type of
record, and damage. Their batches and records come from Kafka's classes, by way of the test data of the crates.

    magics/0.log                      batches of every magic and codec
    metadata/0.log                    every type and version of record, with several values each; then bytes that are none
    offsets/0.log, transactions/0.log the same for the coordinators
    offsets.kcat, transactions.kcat   these records for `kcat -P -Z -K '<key>' -D '<end>'`; typed.kcat has some for deserializers
    shares/0.log, shares.kcat         the same two for the share coordinator
    control/0.log, text/0.log         rare control records; keys and values that are not quite UTF-8
    damaged/N.log                     one kind of damage each
    indexes/N.*                       segments with wrong and preallocated indexes
    producers/N.*                     damaged .snapshot and .txnindex files
    kafka/*                           the metadata log and snapshots of a node of Kafka; rare.log is the log with rare records
"""

import gzip
import pathlib
import re
import struct
from collections.abc import Iterable, Iterator

from harness.clients import raw_client
from harness.nodes import kafka

CRATES = kafka.HERE.parent / "crates"
TIME_MS = 1_700_000_000_000
FOOTER_BYTES = 75

Record = tuple[bytes | None, bytes | None]


def write(directory: pathlib.Path) -> None:
    """Writes all files, unless they are there."""
    if not directory.exists():
        for name, content in files():
            (directory / name).parent.mkdir(parents=True, exist_ok=True)
            (directory / name).write_bytes(content)


def files() -> Iterator[tuple[str, bytes]]:
    listing = gzip.decompress((CRATES / "model/record/testdata/batches.txt.gz").read_bytes()).decode()
    batches = {name: bytes.fromhex(content) for name, content in re.findall(r"(?m)^name (.*)\nbytes (\w*)", listing)}
    yield "magics/0.log", b"".join(batches.values())
    yield from of_records()
    control = [(b"\0\0\0\x63", b""), (b"\0\x01\0\x01more", b"\0\x01\0\0\0\x07more"), (b"\0\0\0\x03", b"\0")]
    yield "control/0.log", b"".join(batch(at, [record], attributes=0x20) for at, record in enumerate(control))
    texts = [b"\xed\xa0\x80", b"\xed\xb0a", b"\xf0\x9f\x98", b"\xc0\x80\xe0\x80\xf4\x90", "ü😀\r".encode(), b"\xed\xa0"]
    yield "text/0.log", batch(0, [(text, text[::-1]) for text in texts])
    yield from ((f"damaged/{at}.log", content) for at, content in enumerate(damaged(batches)))
    yield from indexes()
    yield from producers()
    yield from of_kafkas_node()


def of_records() -> Iterator[tuple[str, bytes]]:
    metadata: list[Record] = [(None, bytes([1, key, version]) + body) for key, version, body in golden("metadata")]
    metadata += [(None, value) for value in (b"", b"\0", b"\x07", b"\x01", b"\x01\x63\0", b"\x01\x14", b"\x01\xff\xff\x03")]
    metadata += [(None, value) for value in (b"\x01\x14\0\0more", b"\x01\x02\0\x09a", b"\x01\x14\x07\0")]
    metadata += [(None, quota({"ip": "\x01\t\x7f"}, value)) for value in (1e7, 1e-4, float("nan"), float("-inf"), -0.0)]
    yield "metadata/0.log", batch(0, metadata)
    logs = (("offsets", "group", b"\0\x02"), ("transactions", "transaction", b"\0\0"), ("shares", "share", b"\0\0"))
    for name, kind, first in logs:
        keys = {key: short(key) + body for key, _, body in golden(f"{kind}-key")}
        records: list[Record] = [(keys[key], short(version) + body) for key, version, body in golden(f"{kind}-value")]
        records += [(key, None) for key in keys.values()] + [(b"\0\x63", b"unknown")]
        records += [(keys[2], consumers(version)) for version in (0, 1, 3, 9) if kind == "group"]
        records += [
            (keys[0], struct.pack(">hqhibiqq", 0, 1, 2, 3, state, -1, 4, 5)) for state in range(9) if kind == "transaction"
        ]
        records += [(key, b"x") for key in (b"\0", first, first + b"\0\x09a", first + b"\xff\xff", first + b"\0\x01a")]
        records += [(first + b"\0\x01a", value) for value in (b"\0\x63", b"\xff\xff", b"\0\0\0")]
        yield f"{name}/0.log", batch(0, records)
        yield f"{name}.kcat", for_kcat([(None, b"no key"), *records])
    lists = [b"\0" + struct.pack(">5i", 1, 1, 3, 7, -8), b"\x01" + struct.pack(">4i", 2, -1, 4, 0x61626364), b"\x02", b"\x01\0"]
    yield "typed.kcat", for_kcat((b"\\ \xfc\xed\xa0\x80~\x7f", value) for value in lists)


def golden(kind: str) -> Iterator[tuple[int, int, bytes]]:
    """Type, version and bytes of the records of a kind that Kafka's classes have written."""
    home = CRATES / "model/protocol"
    types = {name: int(key) for key, name in re.findall(rf"(?m)^{kind} (\d+) (\w+)", (home / "schemas/records.txt").read_text())}
    for line in gzip.decompress((home / "testdata/golden.gz").read_bytes()).decode().split("\n"):
        name, *columns = line.split("\t")
        if name in types:
            yield types[name], int(columns[0]), bytes.fromhex(columns[2])


def consumers(version: int) -> bytes:
    """A classic group with a member whose subscription and assignment have this version, and one that has other bytes."""
    partitions = struct.pack(">i", 1) + text("a") + struct.pack(">2i", 1, 7)
    subscription = short(version) + struct.pack(">i", 1) + text("a") + sized(b"data") + partitions + b"\0\0\0\x05" + text("rack")
    assignment = short(version) + partitions + b"\xff" * 4
    members = [text("m") * 3 + b"\0" * 4 + sized(one) + sized(other) for one, other in ((subscription, assignment), (b"ab", b""))]
    return short(0) + text("consumer") + b"\0" * 4 + text("range") + text("m") + struct.pack(">i", 2) + b"".join(members)


def damaged(batches: dict[str, bytes]) -> list[bytes]:
    good, old = batch(0, [(b"key", b"value"), (None, b"second")]), batches["magic1-none-CreateTime-small"]
    changed = lambda content, at, byte: content[:at] + bytes([byte]) + content[at + 1 :]
    return [
        b"",
        good + good[:17],
        good + good[:-1],
        good + b"\0" * 40,
        good + changed(good, 8, 0x80),
        changed(good, 8, 0x7F),
        changed(good, len(good) - 2, ord("X")) + good,
        changed(good, 16, 3),
        changed(good, 22, 5),
        changed(old, 38, ord("X")),
        changed(old, 16, 0xFE),
        changed(good, 60, 3),
        changed(batches["magic2-gzip-CreateTime-small"], 90, 0),
        b"this is no log, but a text of some length",
    ]


def indexes() -> Iterator[tuple[str, bytes]]:
    """Segments of three batches with two records each: deltas of offsets with positions, and times with deltas."""
    size = len(batch(0, [(None, b"a")] * 2))
    right, times = [(3, size), (5, 2 * size)], [(TIME_MS, 1), (TIME_MS + 4, 5)]
    cases = {
        100: (right + [(0, 0)] * 2000, times + [(0, 0)] * 50, b""),
        200: ([(2, size), (4, 2 * size), (2, 0)], [(TIME_MS + 9, 1), (TIME_MS + 2, 3), (TIME_MS, 4), (TIME_MS, 9)], b""),
        300: ([(0, 0)] * 4, [(0, 0)] * 4, b""),
        400: ([], [], b""),
        500: ([(3, size), (-1, 3 * size)], [(TIME_MS, -1)], b""),
        600: ([(1, 9999)], times, b""),
        700: ([(1, -1)], times, b""),
        800: (right, times, b"abc"),
    }
    for base, (offsets, timed, rest) in cases.items():
        yield f"indexes/{base}.log", b"".join(batch(base + at, [(None, b"a")] * 2, TIME_MS + at) for at in (0, 2, 4))
        yield f"indexes/{base}.index", b"".join(struct.pack(">ii", *entry) for entry in offsets) + rest
        yield f"indexes/{base}.timeindex", b"".join(struct.pack(">qi", *entry) for entry in timed) + rest


def producers() -> Iterator[tuple[str, bytes]]:
    entries = struct.pack(">i" + "qhiqiqiq" * 2, 2, 7, 1, 1, 20, 4, TIME_MS, 3, 16, 8, 0, -1, -1, 0, TIME_MS, -1, -1)
    good = struct.pack(">hI", 1, crc32c(entries)) + entries
    snapshots = [good, b"", b"\0\x02" + good[2:], good[:-1], good[:-1] + b"x", good[:6] + b"\x7f" * 4, good[:6] + b"\xff" * 4]
    yield from ((f"producers/{at}.snapshot", content) for at, content in enumerate(snapshots))
    aborted = lambda version: struct.pack(">h4q", version, 7, 1, 5, 6)
    yield "producers/0.txnindex", aborted(0) * 2 + b"torn"
    yield "producers/1.txnindex", aborted(0) + aborted(1)


def of_kafkas_node() -> Iterator[tuple[str, bytes]]:
    home = CRATES / "logic/metadata/testdata"
    for file in home.glob("*.checkpoint.gz"):
        snapshot = gzip.decompress(file.read_bytes())
        yield f"kafka/{file.stem.zfill(42)}", snapshot
        # Kafka's shell waits for ever if it has replayed the last record before it has seen the footer.
        yield f"kafka/{file.stem.partition('-')[0]}-without-footer", snapshot[:-FOOTER_BYTES]
    log = gzip.decompress((home / "log.gz").read_bytes())
    yield "kafka/0.log", log
    setting = lambda kind, name, key: bytes([1, 4, 0, kind]) + compact(name) + compact(key) + compact("1") + b"\0"
    names = compact("User:a") + compact("User:b") + b"\x03" + compact("User:c") + compact("User:d")
    directories = b"".join(bytes([first]) * 16 for first in (1, 0x90, 0x20))
    features = b"\x03" + compact("one") + b"\0\x01\0\x01\0" + compact("open") + b"\0\x01\x7f\xff\0"
    rare = [
        quota({"user": "a(b)\\", "client-id": "c"}, 1e7),
        quota({"user": "alice", "client-id": None}, 5),
        quota({"user": "bob", "client-id": None}, 6),
        quota({"ip": "127.0.0.1"}, 7),
        setting(2, "manual", "message.format.version"),
        setting(16, "metrics", "interval.ms"),
        setting(32, "a/b", "consumer.session.timeout.ms"),
        setting(32, "unknown", "no.such.key"),
        b"\x01\x0a\0" + names + struct.pack(">3q", 1, 2, 3) + compact("token") + b"\0",
        b"\x01\0\x03\0\0\0\x09\0" + b"i" * 24 + b"\x01" + features + compact("east") + b"\x01\x01\x01\0\x31\x04" + directories,
    ]
    yield "kafka/rare.log", log + batch(1000, [(None, value) for value in rare])


def quota(entity: dict[str, str | None], value: float) -> bytes:
    parts = b"".join(compact(kind) + (b"\0" if name is None else compact(name)) + b"\0" for kind, name in entity.items())
    return bytes([1, 14, 0, len(entity) + 1]) + parts + compact("producer_byte_rate") + struct.pack(">d", value) + b"\0\0"


def batch(offset: int, records: list[Record], time_ms: int = TIME_MS, attributes: int = 0) -> bytes:
    field = lambda content: varint(-1) if content is None else varint(len(content)) + content
    bodies = (field(b"\0\0" + varint(at) + field(key) + field(value) + b"\0") for at, (key, value) in enumerate(records))
    covered = struct.pack(">hiqqqhii", attributes, len(records) - 1, time_ms, time_ms, -1, -1, -1, len(records)) + b"".join(
        bodies
    )
    return struct.pack(">qiibI", offset, len(covered) + 9, 2, 2, crc32c(covered)) + covered


def for_kcat(records: Iterable[Record]) -> bytes:
    return b"".join((key or b"") + b"<key>" + (value or b"") + b"<end>" for key, value in records)


def short(number: int) -> bytes:
    return struct.pack(">h", number)


def text(content: str) -> bytes:
    return short(len(content)) + content.encode()


def compact(content: str) -> bytes:
    return bytes([len(content) + 1]) + content.encode()


def sized(content: bytes) -> bytes:
    return struct.pack(">i", len(content)) + content


def varint(number: int) -> bytes:
    return raw_client.varint(number << 1 ^ number >> 63)


def crc32c(content: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in content:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x82F63B78 * (crc & 1)
    return crc ^ 0xFFFFFFFF
