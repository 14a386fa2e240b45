"""The table of hard values as items, their forms on the way, and when a value counts as unchanged."""

import base64
import datetime
import decimal
import json
import math
import random
import re
import struct
from typing import Any, NamedTuple

from harness.nodes.brokers import ROOT
from suites.connect.sql import site

# `id`, and the value under the name of its kind.
Row = dict[str, Any]
EPOCH = datetime.datetime(1970, 1, 1, tzinfo=datetime.UTC)
LOGICAL = "org.apache.kafka.connect.data."
SCALE = 18
SCHEMAS = {
    "long": {"type": "int64"},
    "double": {"type": "double"},
    "decimal": {"type": "bytes", "name": LOGICAL + "Decimal", "parameters": {"scale": str(SCALE)}},
    "text": {"type": "string"},
    "bytes": {"type": "bytes"},
    "flag": {"type": "boolean"},
    "day": {"type": "int32", "name": LOGICAL + "Date"},
    "instant": {"type": "int64", "name": LOGICAL + "Timestamp"},
}


class Item(NamedTuple):
    id: int
    kind: str = "long"
    value: Any = 1

    def spelled(self) -> Any:
        """The value as `JsonConverter` writes it."""
        match self.kind:
            case "double" if not math.isfinite(self.value):
                return json.dumps(self.value)
            case "decimal":
                unscaled = int(f"{self.value:.{SCALE}f}".replace(".", ""))
                return base64.b64encode(unscaled.to_bytes(unscaled.bit_length() // 8 + 1, signed=True)).decode()
            case "bytes":
                return base64.b64encode(self.value).decode()
            case "day":
                return (self.value - EPOCH.date()).days
            case "instant":
                return (self.value - EPOCH) // datetime.timedelta(milliseconds=1)
        return self.value

    def plain(self) -> Row:
        """For JSON without a schema, in which a whole decimal is a long integer."""
        is_whole = self.kind == "decimal" and self.value == int(self.value)
        return {"id": self.id, self.kind: int(self.value) if is_whole else self.spelled()}

    def typed(self) -> Row:
        """A struct in which the fields of all other kinds are null."""
        return site.struct({"id": {"type": "int32"}} | SCHEMAS, {"id": self.id, self.kind: self.spelled()})

    def packed(self) -> bytes:
        """For a system that has only bytes or texts."""
        return f"<{self.id} {self.kind}>".encode() + (self.value if self.kind == "bytes" else str(self.value).encode())

    def is_in(self, row: Row) -> bool:
        """Whether a row has this value in any exact spelling, and no other value."""
        found = row.get(self.kind)
        if [kind for kind in SCHEMAS if row.get(kind) is not None] != [self.kind]:
            return False
        if self.kind == "double":
            return repr(float(found)) == repr(self.value)
        if found in (self.value, self.spelled()):
            return True
        try:
            match self.kind:
                case "long" | "decimal":
                    return decimal.Decimal(str(found)) == self.value
                case "day":
                    return found == self.value.isoformat()
                case "instant":
                    return datetime.datetime.fromisoformat(str(found)) in (self.value, self.value.replace(tzinfo=None))
        except ValueError, decimal.InvalidOperation:
            pass
        return False


def hard() -> list[Item]:
    """The values of the table that fit `SCHEMAS`, and seeded numbers."""
    table = json.loads((ROOT / "crates/testing/hard-values/values.json").read_text())
    seeded = random.Random(1).randbytes(80)
    integers = [*map(int, table["integers"]), *struct.unpack(">10q", seeded)]
    decimals = map(decimal.Decimal, table["decimals"] + table["integers"])
    instants = map(datetime.datetime.fromisoformat, table["instants"])
    columns = {
        "long": [each for each in integers if -(2**63) <= each < 2**63],
        "double": [*map(float, table["doubles"]), *struct.unpack(">10d", seeded)],
        "decimal": [each for each in decimals if each.as_tuple().exponent >= -SCALE],
        "text": table["texts"],
        "bytes": map(bytes.fromhex, table["bytes"]),
        "flag": [False, True],
        "day": map(datetime.date.fromisoformat, table["dates"]),
        "instant": [each for each in instants if each.microsecond % 1000 == 0],
    }
    pairs = [(kind, value) for kind, values in columns.items() for value in values]
    return [Item(id, *pair) for id, pair in enumerate(pairs, 1)]


def parsed(text: str | bytes) -> Any:
    """JSON with all its digits."""
    return json.loads(text, parse_float=decimal.Decimal)


def unpacked(content: bytes) -> list[Row]:
    """The rows of packed items, each of which has a line feed behind it."""
    found = re.findall(rb"(?s)<(\d+) (\w+)>(.*?)\n(?=<\d|\Z)", content)
    return [{"id": int(id), kind.decode(): value if kind == b"bytes" else value.decode()} for id, kind, value in found]
