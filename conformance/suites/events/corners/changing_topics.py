"""Topics are deleted, created again, given more partitions, or lose their ends."""

from harness.checks import equal, search
from harness.rules.scenes import Scene, ids, scene
from harness.rules.topics import Record
from suites.connect.parts import plain


@scene("a deleted target topic is not created again by the router, and gets its letters when it is back")
def target_gone(bus: Scene) -> None:
    bus.put_rule("all", bus.to(), bus.to("other"))
    bus.send(1)
    bus.await_idle()
    bus.topics.delete(bus.out)
    bus.topics.await_partitions(bus.out, 0)
    bus.send(2)
    equal((ids(bus.routed("other")), bus.topics.names(bus.out)), ([1, 2], []), "the other target, and the deleted topic")
    search("does not exist", bus.await_letters(1)[0]["error"])
    bus.topics.create(bus.out)
    bus.settle("send-back")
    equal(ids(bus.routed()), [2], "the events")


@scene("a target topic that is replaced between two events gets the second")
def target_new(bus: Scene) -> None:
    bus.put_rule("all", bus.to())
    bus.send(1)
    bus.await_idle()
    bus.topics.delete(bus.out)
    bus.topics.create(bus.out)
    bus.send(2)
    equal((ids(bus.routed()), bus.letters()), ([2], []), "events and letters")


@scene("a bus whose topic is replaced routes the new one from its start, once")
def bus_new(bus: Scene) -> None:
    hook = bus.listener()
    bus.send("early")
    bus.put_rule("all", bus.to(), hook.target())
    bus.send(0, 1)
    bus.await_idle()
    bus.topics.delete(bus.name)
    bus.topics.create(bus.name)
    bus.send(*range(2, 10))
    bus.await_idle()
    equal((ids(bus.routed()), len(hook.attempts)), (list(range(10)), 10), "the events, and the ids of the webhook")


@scene("new partitions of a bus are routed from their start")
def grown(bus: Scene) -> None:
    bus.put_rule("all", bus.to())
    bus.topics.write(bus.name, [Record(b"0")])
    bus.await_idle()
    bus.topics.grow(bus.name, 3)
    bus.topics.write(bus.name, [Record(b"%d" % (1 + at), partition=at) for at in range(3)])
    equal(sorted(it.json() for it in bus.routed()), [0, 1, 2, 3], "the events")


@scene("the router's own topics come back with their settings after a deletion")
def own_gone(bus: Scene) -> None:
    hook = bus.listener(lambda it: 500 if it.attempt == 1 else 400)
    bus.put_rule("all", hook.target())
    bus.send(1)
    bus.await_letters(1)
    own = bus.topics.names("_bus.own-gone.")
    for topic in own:
        bus.topics.delete(topic)
    bus.send(2)
    bus.await_idle()
    equal([bus.topics.setting(topic, "message.timestamp.type") for topic in own], ["LogAppendTime"] * 4, "the timestamps")
    equal(set(ids(bus.topics.await_records("_bus.own-gone.dead-letters", 1))), {2}, "the letters")


@scene("after the bus has lost its end, a rule that was saved there applies to new events", is_alone=True)
def cut(bus: Scene) -> None:
    bus.send("kept")
    with plain.losing_records(bus.node, bus.name):
        bus.send(*range(10))
        bus.put_rule("all", bus.to())
        bus.await_idle()
    bus.send("a", "b")
    equal(ids(bus.topics.await_records(bus.out, 2)), ["a", "b"], "the events")
