#!/usr/bin/env python3
"""An example source: follows the files SENSOR.readings in a directory, which have an integer in each line and only grow."""

import pathlib
import zlib

from protocol import Fault, Json, serve

KEYS = [
    {"name": "directory", "type": "path", "doc": "The directory of the files.", "required": True},
    {"name": "topic", "type": "string", "doc": "The topic for the readings.", "default": "readings"},
    {"name": "batch.size", "type": "int", "doc": "The most records in a poll.", "default": "500", "range": [1, 5000]},
]
# An offset has the checksum of so many bytes before it, so that it fits no other file of that name.
TAIL_BYTES = 1024
READING = {"type": "struct", "fields": [{"field": "sensor", "type": "string"}, {"field": "value", "type": "int64"}]}


class ReadingsSource:
    def spec(self, request: Json) -> Json:
        return {"protocol": 1, "class": "example.ReadingsSource", "kind": "source", "exactly_once": True, "keys": KEYS}

    def tasks(self, request: Json) -> Json:
        """Each file belongs to one task. The next plan finds new files."""
        names = sorted(file.name for file in pathlib.Path(request["config"]["directory"]).glob("*.readings"))
        count = min(request["tasks_max"], len(names))
        return {"shares": [names[task::count] for task in range(count)], "again_ms": 10_000}

    def open(self, request: Json) -> None:
        self.config: Json = request["config"]
        self.files = [pathlib.Path(self.config["directory"], name) for name in request["share"]]
        self.offsets = {each["partition"]["file"]: each["offset"] for each in request["offsets"]}

    def poll(self, request: Json) -> Json:
        """The files take turns. Records and their offset are in one answer, which the worker never divides."""
        for _ in range(len(self.files)):
            self.files.append(file := self.files.pop(0))
            try:
                records = [self.record(file.stem, int(line)) for line in self.new_lines(file)]
            except OSError as error:
                raise Fault(f"{file.name}: {error.strerror}") from None
            except ValueError:
                raise Fault(f"{file.name} has a line that is not an integer", "correct the line, then restart") from None
            if records:
                offset = {"partition": {"file": file.name}, "offset": self.offsets[file.name]}
                return {"records": records, "offsets": [offset]}
        return {}

    def commit(self, request: Json) -> None:
        """A source for a queue would acknowledge the polls up to the id `request["poll"]` here."""

    def new_lines(self, file: pathlib.Path) -> list[bytes]:
        if file.is_symlink():
            raise Fault(f"{file.name} is a link, which can lead out of the directory", "remove the link, then restart")
        offset = self.offsets.get(file.name, {"position": 0})
        lines: list[bytes] = []
        with file.open("rb") as content:
            content.seek(max(0, offset["position"] - TAIL_BYTES))
            tail = content.read(min(offset["position"], TAIL_BYTES))
            if file.stat().st_size < offset["position"] or offset.get("checksum") not in (None, zlib.crc32(tail)):
                remedy = "stop the connector, delete this offset, and resume it"
                raise Fault(f"{file.name} has become shorter, or was replaced", remedy)
            while len(lines) < self.config["batch.size"] and (line := content.readline()).endswith(b"\n"):
                lines.append(line)
        read = b"".join(lines)
        self.offsets[file.name] = {
            "position": offset["position"] + len(read),
            "checksum": zlib.crc32((tail + read)[-TAIL_BYTES:]),
        }
        return lines

    def record(self, sensor: str, value: int) -> Json:
        return {
            "topic": self.config["topic"],
            "key": {"schema": {"type": "string"}, "payload": sensor},
            "value": {"schema": READING, "payload": {"sensor": sensor, "value": value}},
        }


serve(ReadingsSource())
