#!/usr/bin/env python3
"""A plug-in that misbehaves as the file `order` in its directory says. The end of its own name is its kind.

The source copies the lines of the file `in`, and the sink appends to `out`. An order counts once, while records are held.
"""

import json
import os
import pathlib
import signal
import subprocess
import sys

from protocol import Fault, Json, serve

KIND = sys.argv[0].rsplit("-", 1)[1]
TYPES = {"directory": "path", "phrase": "password", "url": "string"}
KEYS = [{"name": name, "type": kind, "doc": ""} for name, kind in TYPES.items()]


class Unruly:
    def spec(self, request: Json) -> Json:
        return {"protocol": 1, "class": f"Unruly{KIND}", "kind": KIND.lower(), "keys": KEYS}

    def tasks(self, request: Json) -> Json:
        return {"shares": [None]}

    def open(self, request: Json) -> None:
        os.chdir(request["config"]["directory"])
        self.name, self.phrase = request["name"], request["config"]["phrase"]
        self.url = request["config"]["url"]
        self.count = sum(each["offset"]["lines"] for each in request["offsets"])
        self.counts: dict[int, int] = {}
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        helper = subprocess.Popen(["sleep", "1000"], pass_fds=[3])
        append("processes", [os.getpgrp(), os.getpid(), helper.pid])
        append("surroundings", [*sys.argv, *os.environ.values()])

    def poll(self, request: Json) -> Json:
        if not (lines := pathlib.Path("in").read_text().splitlines()[self.count :]):
            return {"wait_ms": 100}
        self.count += len(lines)
        self.counts[request["id"]] = self.count
        self.misbehave()
        records = [{"topic": self.name, "value": {"schema": None, "payload": line}} for line in lines]
        pace = {"wait_ms": 600_000} if lines == ["rests"] else {"commit": True}
        return {"records": records, "offsets": [{"partition": {}, "offset": {"lines": self.count}}], **pace}

    def commit(self, request: Json) -> None:
        append("commits", [each["offset"]["lines"] for each in request["offsets"]] + [self.counts[request["poll"]]])

    def put(self, request: Json) -> None:
        self.misbehave()
        append("out", [record["value"]["payload"] for record in request["records"]])

    def misbehave(self) -> None:
        order = pathlib.Path("order").read_text()
        pathlib.Path("order").write_text("")
        match order:
            case "prints":
                print(f"the {KIND} says {self.phrase} to {self.url}")
            case "crashes":
                os.kill(os.getpid(), signal.SIGKILL)
            case "hangs":
                signal.pause()
            case "floods the log" | "floods its answer":
                while True:
                    os.write(*((1, b"noise\n" * 10_000) if "log" in order else (3, b" " * 60_000)))
            case "leaks":
                self.kept = [bytes(10 << 20) for _ in range(30)]
            case "reports an outage":
                raise Fault(f"no way in with {self.phrase}")
            case "gives up":
                raise Fault(f"{self.phrase} has expired", "get a new phrase")
            case "repeats an answer":
                os.write(3, json.dumps({"id": 1, "result": {}}).encode() + b"\n")
                signal.pause()


def append(name: str, lines: list[object]) -> None:
    with open(name, "a") as file:
        file.writelines(f"{line}\n" for line in lines)


serve(Unruly())
