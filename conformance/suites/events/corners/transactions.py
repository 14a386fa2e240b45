"""Transactional producers as sources."""

from harness.checks import equal
from harness.connect.rest import SECONDS
from harness.rules.scenes import Scene, scene
from harness.rules.topics import Record


@scene("rules, previews and replays see only committed events, with the rule of the time of their append")
def transacted(bus: Scene) -> None:
    hook, producer = bus.listener(), bus.topics.producer({"transactional.id": bus.name})
    bus.put_rule("all", bus.to(), hook.target(order="key"))
    producer.init_transactions(SECONDS)
    for number in range(4):
        producer.begin_transaction()
        bus.topics.write(bus.name, [Record(b"%d" % number)], producer)
        if number == 2:
            bus.put_rule("later", bus.to("later"))
        (producer.abort_transaction if number % 2 else producer.commit_transaction)(SECONDS)
    bus.await_idle()
    equal([it["offset"] for it in bus.call("GET", "/rules/all/preview")["events"]], [4, 0], "the preview")
    bus.call("POST", "/replays", {"name": "again", "rules": ["all"]})
    bus.await_replay("again")
    equal(([it.json() for it in bus.routed()], bus.routed("later")), ([0, 2, 0, 2], []), "the topics")
    equal([it.json()["data"] for it in hook.await_accepted(4)], [0, 2, 0, 2], "the requests")
