"""Two workers and three brokers are killed, and workers are paused until their router has moved."""

import random
from collections.abc import Callable

from harness import processes
from harness.checks import case, equal, true
from harness.connect import workers
from harness.nodes import clusters
from harness.rules import buses
from harness.rules.scenes import Shared, ids
from harness.rules.webhooks import Delivery, Listener
from suites.events.faults.load import by_key, sending
from suites.events.routing.schedules import times

BROKERS = {"group.min.session.timeout.ms": 2000, "broker.session.timeout.ms": 3000, "broker.heartbeat.interval.ms": 500}
WORKERS = {"session.timeout.ms": 2000, "heartbeat.interval.ms": 300}
REFUSED_EVERY = 97


def moody(delivery: Delivery) -> int:
    (number,) = ids([delivery])
    return 400 if number % REFUSED_EVERY == 0 else 500 if number % 23 == 0 and delivery.attempt == 1 else 200


def play(kills: int, pauses: int) -> None:
    with clusters.Cluster(["milena"] * 3, (), overrides=BROKERS, combined=3) as cluster:
        group = [buses.worker(cluster, WORKERS) for _ in range(2)]
        with workers.running(group), Listener() as ordered, Listener(moody) as unordered:
            bus = Shared(cluster, group, "shop")
            bus.create(partitions=3)
            bus.put_rule(
                "all", bus.to(), bus.to("copy"), ordered.target(order="key"), unordered.target(), pattern={"type": ["order"]}
            )
            bus.put_rule("ticks", bus.to("ticks"), schedule="rate(1 second)")
            with sending(bus) as accepted:
                disturb(bus, lambda count: await_progress(bus, ordered, accepted, count), kills, pauses)
            bus.call("POST", "/rules/ticks/disable")
            bus.await_idle()
            judge(bus, accepted, ordered, unordered)


def await_progress(bus: Shared, hook: Listener, accepted: list[int], count: int) -> None:
    """Waits until so many further events are accepted and delivered."""
    goal = len(accepted) + count
    try:
        processes.wait_until(lambda: min(len(accepted), len(hook.attempts)) >= goal, 180, "further events")
    except processes.Overdue as overdue:
        raise processes.Overdue(f"{overdue}: {bus.ask('GET').body!r}") from None


def disturb(bus: Shared, go_on: Callable[[int], None], kills: int, pauses: int) -> None:
    chance = random.Random(1)
    with case(f"events flow again after each of {kills} kills, of which a third hit brokers"):
        for turn in range(kills):
            victim = chance.choice(bus.node.brokers) if turn % 3 == 2 else bus.leave_router()
            go_on(chance.randrange(10, 80))
            with victim.away(victim.kill):
                go_on(10)

    with case(f"a worker returns {pauses} times after its router has moved"):
        for _ in range(pauses):
            victim = bus.leave_router()
            go_on(chance.randrange(10, 80))
            with victim.paused():
                go_on(50)
            go_on(100)


def judge(bus: Shared, accepted: list[int], ordered: Listener, unordered: Listener) -> None:
    events = by_key(ids(it for it in bus.topics.read(bus.name) if it.headers["ce_type"] == "order"))
    with case("the bus has each accepted event, and none twice"):
        equal((set(accepted) - set(events), len(events)), (set(), len(set(events))), "the missing events, and the count")

    with case("topics: 0 lost, 0 twice, keys in order"):
        for suffix in ("out", "copy"):
            equal(by_key(ids(bus.routed(suffix))), events, f"the events in {suffix}")

    with case("webhooks: 0 lost, repeats have the same id, keys in order"):
        equal(by_key(dict.fromkeys(ids(ordered.accepted()))), events, "the first deliveries")
        bad = {number for number in events if number % REFUSED_EVERY == 0}
        buses.eventually(lambda: set(events) - set(ids(unordered.accepted())), bad, "the events that are not delivered")
        letters = ids(bus.topics.read("_bus.shop.dead-letters"))
        equal(set(letters), bad, "the dead letters")
        bus.await_report(dead_letters=len(letters), waiting=0, lost=0)
        for hook in (ordered, unordered):
            pairs = set(zip(ids(hook.deliveries), (it.id for it in hook.deliveries)))
            equal((len(pairs), len(hook.attempts)), (len(events), len(events)), "the different pairs and ids")
        repeats, aborted = len(ordered.deliveries) - len(events), len(bus.topics.read(bus.out, "read_uncommitted")) - len(events)
        print(
            f"       {len(events)} events, {aborted} aborted, {repeats} repeated, {len(letters)} letters for {len(bad)}",
            flush=True,
        )
        true(repeats > 0, "no fault has hit uncommitted events")

    with case("no tick comes twice"):
        ticks = times(bus.routed("ticks"))
        true(len(ticks) > 3, "the schedule is silent")
        equal(ticks, sorted(set(ticks)), "the ticks")
