"""Transactional producers as sources, and the transactions of the router."""

import struct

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


@scene("a commit in the middle of a round has the positions of all partitions whose results it has", is_alone=True, partitions=2)
def full_ledger(bus: Scene) -> None:
    bus.topics.create(bus.out)
    bus.put_rule("all", *(bus.to(id=str(number), input="1") for number in range(100)))
    with bus.paused():
        # Each result counts with its event, so the second event fills the 16 MiB of the ledger.
        bus.topics.write(bus.name, [Record(b"x" * 100_000, partition=at) for at in range(2)])
    bus.await_report(lag=0)
    results = [offset for offset, _ in bus.topics.read_with_offsets(bus.out)]
    equal(len(results), 200, "the results")
    commits = bus.topics.read_with_offsets("__consumer_offsets")

    def first_commit(partition: int) -> int:
        key = bus.name.encode() + struct.pack(">i", partition)
        return min(at for at, it in commits if (it.key or b"").endswith(key) and (it.value or b"")[2:10] == struct.pack(">q", 1))

    # In both topics, a marker lies between two transactions.
    equal(abs(first_commit(0) - first_commit(1)) == 1, results[-1] - results[0] == 199, "whether the positions share a commit")
