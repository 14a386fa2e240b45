"""The clock of a worker jumps, by libfaketime."""

import contextlib
import glob
import pathlib
import time
from collections.abc import Callable, Iterator
from datetime import datetime

from harness import processes
from harness.checks import equal, true
from harness.connect.rest import SECONDS
from harness.connect.workers import Worker
from harness.rules.buses import eventually
from harness.rules.scenes import Scene, ids, scene
from suites.events.routing.schedules import times


def can_jump(worker: Worker) -> bool:
    is_dynamic = "/libc.so" in pathlib.Path(f"/proc/{worker.pid}/maps").read_text()
    if not is_dynamic:
        print("       jumps of the clock are not tried: a static worker cannot load libfaketime", flush=True)
    return is_dynamic


@contextlib.contextmanager
def faked(bus: Scene) -> Iterator[Callable[[int], None]]:
    """Gives a function that sets the seconds by which the worker is ahead, and waits until a template shows that."""
    libraries, file = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1"), bus.worker.scratch / "clock"
    true(libraries, "Debian's package libfaketime is missing")
    bus.put_rule("clock", bus.to(template="<aws.events.event.ingestion-time>"), enabled=False)

    def jump(seconds: int) -> None:
        file.with_suffix(".new").write_text(f"{seconds:+}\n")
        file.with_suffix(".new").replace(file)
        told = lambda: datetime.fromisoformat(bus.call("POST", "/rules/clock/test", {})["targets"][0]["body"]).timestamp()
        eventually(lambda: round(told() - time.time()), seconds, "the seconds by which the worker is ahead")

    file.write_text("+0\n")
    with bus.worker.away():
        settings = {"TIMESTAMP_FILE": str(file), "CACHE_DURATION": "1", "DONT_FAKE_MONOTONIC": "1"}
        bus.worker.variables = {"LD_PRELOAD": libraries[0], **{f"FAKETIME_{name}": it for name, it in settings.items()}}
    try:
        yield jump
    finally:
        with bus.worker.away():
            bus.worker.variables = {}


@scene("no tick comes twice when the clock jumps back, also with a kill, and one comes for a jump ahead", is_alone=True)
def jumping(bus: Scene) -> None:
    more = lambda count: times(bus.topics.await_records(bus.out, len(bus.routed()) + count))
    with faked(bus) as jump:
        bus.put_rule("often", bus.to(), schedule="rate(1 second)")
        more(5)
        jump(-5)
        more(2)
        jump(-25)
        bus.worker.kill()
        bus.worker.start()
        before = more(2)
        jump(1800)
        ticks = more(3)
    equal(ticks, sorted(set(ticks)), "the ticks")
    true(ticks[-1] - before[-1] > 1800 and len(ticks) - len(before) < 100, f"the ticks are {ticks}")


@scene("a bus goes on after its worker's clock was so far ahead that topics refuse its timestamps", is_alone=True)
def ahead(bus: Scene) -> None:
    with faked(bus) as jump:
        bus.put_rule("all", bus.to())
        bus.send(1)
        bus.await_idle()
        jump(7200)
        bus.send(2)
        has_tried = lambda: bus.call("GET")["lag"] == 0 or bus.worker.said("INVALID_TIMESTAMP")
        processes.wait_until(has_tried, SECONDS, "an attempt to route the event", pause=0.2)
        jump(0)
        bus.send(3)
        equal(sorted(ids(bus.routed()) + ids(bus.topics.read("_bus.ahead.dead-letters"))), [1, 2, 3], "events and letters")
