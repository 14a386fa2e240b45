"""The partitions of a bus and of its targets move to other brokers or to a tier, or have no leader."""

from harness import processes
from harness.checks import equal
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


@scene("a target without a leader holds up its bus, whose status names it", is_alone=True, partitions=1)
def leaderless(bus: Scene) -> None:
    bus.node.create_topic(bus.out, [[3]], min_insync_replicas=1)
    bus.put_rule("all", bus.to())
    bus.send(1)
    bus.await_idle()
    trace = lambda: (bus.call("GET")["router"]["trace"] or "").split("\n")[0]
    with bus.node.broker(3).away():
        bus.send(2)
        eventually(trace, f"all rules of the bus wait for a commit: {bus.out}-0 has no leader", "the trace")
    equal(ids(bus.routed()), [1, 2], "the events")
    eventually(trace, "", "the trace afterwards")
