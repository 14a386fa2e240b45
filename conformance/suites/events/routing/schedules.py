"""Rules that tick."""

import datetime
import itertools
import time

from harness import processes
from harness.checks import equal, true
from harness.rules.scenes import Scene, scene
from harness.rules.topics import Record


def times(ticks: list[Record]) -> list[float]:
    """In seconds since 1970."""
    return [datetime.datetime.fromisoformat(it.headers["ce_time"]).timestamp() for it in ticks]


@scene("a rate ticks on its grid for its own rule, and once for an outage")
def ticking(bus: Scene) -> None:
    bus.put_rule("daily", bus.to("daily"), schedule="rate(1 day)")
    bus.put_rule("often", bus.to(), schedule="rate(1 second)")
    first = bus.topics.await_records(bus.out, 3)[0].headers
    equal(
        (first["ce_source"], first["ce_type"], first["ce_schedule"]),
        ("milena.schedule", "milena.tick", "ticking/often"),
        "a tick",
    )
    with bus.paused():
        before = times(bus.topics.read(bus.name))
        bus.send("no tick")
        processes.wait_until(lambda: time.time() > before[-1] + 6, 60, "five missed ticks", pause=0.1)
    ticks = times(bus.topics.await_records(bus.out, len(before) + 3))
    gaps = [round(later - earlier, 3) for earlier, later in itertools.pairwise(ticks)]
    true(min(gaps) == 1 and all(gap % 1 == 0 for gap in gaps), f"the gaps are {gaps}")
    equal(sum(before[-1] < it <= before[-1] + 5 for it in ticks), 1, "the ticks for the outage")
    equal(bus.topics.read("ticking-daily"), [], "the ticks of the other rule")


@scene("a disabled schedule is silent, and EventBridge's view has a Scheduled Event")
def silent(bus: Scene) -> None:
    bus.put_rule("off", bus.to(), schedule="rate(1 second)", enabled=False)
    bus.put_rule("on", bus.to(), schedule="rate(1 second)", view="eventbridge")
    ticks = [it.json() for it in bus.topics.await_records(bus.out, 3)]
    equal({(it.get("source"), it.get("detail-type")) for it in ticks}, {("aws.events", "Scheduled Event")}, "the ticks")
    equal({it.key for it in bus.topics.read(bus.name)}, {b"on"}, "the rules that tick")
    equal((bus.rule("off")["state"], bus.rule("off")["next_tick_ms"]), ("disabled", None), "the disabled rule")


@scene("cron counts in UTC, with 1 for Sunday, and ticks at the full minute")
def cron(bus: Scene) -> None:
    bus.put_rule("weekly", schedule="cron(30 8 ? * 1 *)")
    equal(time.strftime("%w %T", time.gmtime(bus.rule("weekly")["next_tick_ms"] / 1000)), "0 08:30:00", "the next tick")
    hook = bus.listener()
    bus.put_rule("minutely", hook.target(), schedule="cron(* * * * ? *)")
    due = datetime.datetime.fromisoformat(hook.await_accepted(1)[0].json()["time"]).timestamp()
    true(due % 60 == 0 and due <= time.time(), f"the tick is for {due}")
