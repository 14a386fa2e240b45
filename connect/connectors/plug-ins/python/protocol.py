"""The side of a plug-in in the protocol of docs/connect-plug-ins.md. Copy this file with your plug-in."""

import decimal
import json
import sys
from typing import Any

Json = dict[str, Any]


class Fault(Exception):
    """With a remedy, the task fails. Without one, the worker tries again. Do not put passwords or records into either text."""

    def __init__(self, cause: str, remedy: str | None = None, wait_ms: int | None = None):
        super().__init__(cause)
        self.cause, self.remedy, self.wait_ms = cause, remedy, wait_ms


def serve(plug_in: object) -> None:
    """Answers each request with the method that has the name of its verb. Any exception but a `Fault` is a crash.

    Numbers with a fraction arrive as `Decimal`, so that no digit is lost. A source sends decimals as Base64.
    """
    with open(3, "w", encoding="utf-8") as answers:
        for line in sys.stdin.buffer:
            request = json.loads(line, parse_float=decimal.Decimal)
            try:
                answer = {"result": getattr(plug_in, request["verb"])(request) or {}}
            except Fault as fault:
                answer = {"fault": {"cause": fault.cause, "remedy": fault.remedy, "wait_ms": fault.wait_ms}}
            # The process can be killed after any answer.
            sys.stdout.flush()
            print(json.dumps({"id": request["id"], **answer}), file=answers, flush=True)
