"""Retention overtakes a router, a queue or the retries."""

from harness import processes
from harness.checks import equal, true
from harness.rules.buses import eventually
from harness.rules.scenes import Scene, ids, scene
from harness.services.prometheus import Prometheus

PAGE = f"127.0.0.1:{processes.free_port()}"
NODE = {"milena.http.listener": PAGE, "log.retention.check.interval.ms": 500}
RETENTION_MS = 40_000


def watch(bus: Scene, topic: str) -> Prometheus:
    server = bus.ending.enter_context(Prometheus({"milena": [PAGE, bus.worker.id]}))
    eventually(lambda: len(server.series(f'milena_bus_retention_seconds{{topic="{topic}"}}')), 1, "the series of the retention")
    return server


def await_alert(server: Prometheus, name: str, labels: str) -> None:
    eventually(lambda: len(server.series(f'ALERTS{{alertname="{name}", alertstate="firing", {labels}}}')), 1, name)


@scene("retention overtakes a router: an alert before, a count and an alert after", retention_ms=RETENTION_MS)
def overtaken(bus: Scene) -> None:
    bus.put_rule("all", bus.to())
    server = watch(bus, bus.name)
    with bus.paused():
        bus.send(*range(10))
        await_alert(server, "BusNearsRetention", f'topic="{bus.name}"')
        equal(len(bus.topics.read(bus.name)), 10, "the events at the time of the alert")
        bus.await_report(lost=10)
        bus.send("next")
    equal(ids(bus.routed()), ["next"], "the events")
    await_alert(server, "BusLostEvents", f'bus="{bus.name}"')
    equal((bus.call("GET")["lost"], bus.metric("milena_bus_lost_events_total")), (10, 10), "the counts")


@scene("retention overtakes a queue: alerts before, and each event is delivered or counted")
def overflowed(bus: Scene) -> None:
    hook = bus.listener(lambda it: 400 if ids([it]) == ["bad"] else 410)
    bus.put_rule("all", hook.target())
    bus.send("bad")
    bus.await_letters(1)
    queue = bus.target("all")["queue"]
    bus.topics.configure(queue, "retention.ms", RETENTION_MS)
    server = watch(bus, queue)
    bus.send(*range(3000))
    await_alert(server, "BusNearsRetention", f'topic="{queue}"')
    equal(bus.target("all")["lost"], 0, "the count at the time of the alert")
    for name in ("BusTargetStopped", "BusDeadLetters"):
        await_alert(server, name, f'bus="{bus.name}"')
    bus.await_target("all", lost=3000)
    hook.answer = lambda _: 200
    bus.call("POST", "/rules/all/enable")
    await_alert(server, "BusLostEvents", f'bus="{bus.name}", rule="all"')
    bus.send("next")
    bus.await_idle()
    delivered, lost = set(ids(hook.accepted())), bus.target("all")["lost"]
    true("next" in delivered and 3001 - len(delivered) <= lost <= 3000, f"{len(delivered)} are delivered, and {lost} lost")


@scene("an event that is deleted between two attempts is counted, and no longer waits")
def between(bus: Scene) -> None:
    bus.put_rule("all", bus.listener(lambda _: 500).target())
    bus.send(1)

    def is_deleted() -> bool:
        bus.await_target("all", retrying=1)
        with bus.paused():
            waits = bus.target("all")["retrying"] == 1
            if waits:
                bus.topics.empty("_bus.between.retries")
        return waits

    eventually(is_deleted, True, "a pause between two attempts")
    bus.await_idle()
    true(bus.call("GET")["lost"] > 0, "nothing is counted")
