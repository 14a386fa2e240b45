"""The partitions of a bus and of its targets move to other brokers or to a tier, or have no leader."""

import itertools

from harness import processes
from harness.checks import equal, true
from harness.connect.rest import SECONDS
from harness.faults import cluster_faults
from harness.rules.buses import eventually
from harness.rules.scenes import Scene, ids, scene
from suites.events.faults.load import by_key, sending


@scene("a replay reads events that only the tier has", partitions=1)
def tiered(bus: Scene) -> None:
    for key, value in {"segment.bytes": 1 << 20, "remote.storage.enable": "true", "local.retention.bytes": 1}.items():
        bus.topics.configure(bus.name, key, value)
    for number in range(6):
        bus.send(number, data="a" * 600_000)
    from_ms = bus.topics.read(bus.name)[1].timestamp_ms
    eventually(lambda: bus.node.offsets(bus.name).local_start, 5, "the first event on the disk")
    bus.put_rule("all", bus.to())
    bus.call("POST", "/replays", {"name": "old", "from_ms": from_ms})
    ended = bus.await_replay("old")
    equal((ids(bus.routed()), ended["lost"], ended["begins_late"]), ([1, 2, 3, 4, 5], 0, False), "the replay")


@scene("while a bus, its queue and its target move, each event arrives, once in the topic", is_alone=True, partitions=3)
def reassigned(bus: Scene) -> None:
    hook = bus.listener()
    bus.put_rule("all", bus.to(), hook.target(order="key"))
    with sending(bus) as accepted:
        hook.await_accepted(20)
        own = [it for it in bus.node.partitions() if bus.name in it.topic]
        plan = [{"topic": it.topic, "partition": it.index, "replicas": [id for id in (1, 2, 3) if id != it.leader]} for it in own]
        cluster_faults.reassign(bus.node, plan)
        goal = len(accepted) + 50
        processes.wait_until(lambda: len(accepted) >= goal, SECONDS, "further events")
    bus.await_report(lag=0, waiting=0, lost=0, dead_letters=0)
    equal(by_key(ids(bus.routed())), by_key(accepted), "the events in the topic")
    equal(by_key(dict.fromkeys(ids(hook.accepted()))), by_key(accepted), "the first deliveries")


@scene("a target without a leader delays only its own events, which arrive once and in order", is_alone=True, partitions=1)
def leaderless(bus: Scene) -> None:
    bus.node.create_topic(bus.out, [[3]], min_insync_replicas=1)
    outage(bus, "has no leader")


@scene("the same holds for a target with too few replicas in sync", is_alone=True, partitions=1)
def thin(bus: Scene) -> None:
    bus.node.create_topic(bus.out, [[2, 3]], min_insync_replicas=2)
    outage(bus, "has 1 of 2 replicas in sync")


@scene("a target that loses its leader and gets it back under load has each event once", is_alone=True, partitions=1)
def interrupted(bus: Scene) -> None:
    bus.node.create_topic(bus.out, [[3]], min_insync_replicas=1)
    bus.put_rule("all", bus.to())
    with sending(bus) as accepted:
        bus.topics.await_records(bus.out, 20)
        with bus.node.broker(3).away():
            eventually(lambda: "has no leader" in str([bus.call("GET"), bus.target("all")]), True, "whether the status says why")
            count = len(accepted)
        bus.topics.await_records(bus.out, count + 20)
    bus.await_report(lag=0, waiting=0, lost=0, dead_letters=0)
    equal(by_key(ids(bus.routed())), by_key(accepted), "the events")


@scene("a target that fails within a transaction delays only its own events, also the next time", is_alone=True, partitions=1)
def tied(bus: Scene) -> None:
    """Under load, the router writes to a topic more often than it asks about it."""
    bus.node.create_topic(bus.out, [[2, 3]], min_insync_replicas=1)
    bus.put_rule("all", bus.to(), bus.to("other"))
    bus.rest.await_state(bus.connector, "RUNNING")
    with bus.node.broker(3).away():
        with sending(bus) as accepted:
            rounds = itertools.count()
            while len([line for line in bus.worker.said("uses its other producer") if bus.out in line]) < 2:
                true(next(rounds) < 20, "the router does not use both producers")
                bus.topics.await_records(bus.out, len(accepted) + 20)
                bus.topics.configure(bus.out, "min.insync.replicas", 2)
                bus.await_target("all", state="down")
                bus.topics.await_records(f"{bus.name}-other", len(accepted) + 20)
                bus.topics.configure(bus.out, "min.insync.replicas", 1)
        bus.await_report(lag=0, waiting=0, lost=0, dead_letters=0)
        for suffix in ("out", "other"):
            equal(by_key(ids(bus.routed(suffix))), by_key(accepted), f"the events in {suffix}")


def outage(bus: Scene, cause: str) -> None:
    hook = bus.listener()
    bus.put_rule("all", bus.to(), bus.to("other"), hook.target(), pattern={"type": ["order"]})
    bus.put_rule("hasty", bus.to(max_wait_ms=1), pattern={"type": ["hasty"]})
    bus.send(1)
    bus.topics.await_records(bus.out, 1)
    with bus.node.broker(3).away():
        bus.send(2)
        bus.send("late", type="hasty")
        equal(bus.await_letters(1)[0]["error"], f"{bus.out}-0 {cause}", "the letter")
        with bus.paused():
            bus.send(3)
        bus.await_target("all", state="down", error=f"{bus.out}-0 {cause}", lag=2)
        equal(sorted(ids(bus.topics.await_records(f"{bus.name}-other", 3))), [1, 2, 3], "the other topic")
        hook.wait_until(lambda: 3 in ids(hook.accepted()), "the last event")
    bus.send(4)
    bus.await_report(lag=0, waiting=0, troubles=0, lost=0)
    equal(ids(bus.routed()), [1, 2, 3, 4], "the events")
