"""Two workers with exactly.once.source.support, on three brokers."""

from concurrent.futures import ThreadPoolExecutor

from harness.checks import equal, true
from harness.connect.rest import Rest
from harness.connect.workers import Worker
from harness.rules.buses import Bus, event, eventually
from harness.rules.scenes import Shared, ids, scene
from harness.rules.topics import Record
from suites.events.aws.clients import ARN


@scene("a rule that one worker has confirmed applies to the next event at the other", partitions=3)
def confirmed(bus: Shared) -> None:
    both = [Bus(worker.rest, bus.name) for worker in bus.group]
    for number in range(20):
        both[number % 2].put_rule("one", bus.to(), pattern={"id": [str(number)]})
        both[1 - number % 2].publish(*(event(it, partitionkey=str(it)) for it in (number - 1, number, number + 1)))
    equal(sorted(ids(bus.routed())), list(range(20)), "the events")


@scene("of two workers that create the same rule at once, one wins, and its secret signs", is_alone=True)
def raced(bus: Shared) -> None:
    hooks = [bus.listener() for _ in range(8)]
    for number, hook in enumerate(hooks):
        rule = {"targets": [{"webhook": {"url": hook.url}}]}
        with ThreadPoolExecutor(2) as pool:
            answers = list(pool.map(lambda worker: Bus(worker.rest, bus.name).ask("POST", f"/rules/{number}", rule), bus.group))
        equal(sorted(it.status for it in answers), [201, 409], f"the statuses of {[it.body for it in answers]}")
        hook.secret = next(it.json()["secrets"]["1"] for it in answers if it.status == 201)
    bus.send(1)
    equal([ids(hook.await_accepted(1)) for hook in hooks], [[1]] * len(hooks), "the events")


@scene(
    "two workers that fence each other count with revisions: each change that is confirmed takes effect, and no other",
    is_alone=True,
)
def counted(bus: Shared) -> None:
    def count(worker: Worker) -> int:
        own = Bus(worker.rest, bus.name)
        read = own.rule("n")
        status = own.ask("PUT", f"/rules/n?revision={read['revision']}", {"notes": {"n": read["rule"]["notes"]["n"] + 1}}).status
        true(status in (200, 409, 503), f"the status is {status}")
        return status

    bus.put_rule("n", notes={"n": 0})
    with ThreadPoolExecutor(2) as pool:
        statuses = list(pool.map(count, [*bus.group] * 20))
    saved, confirmed = bus.rule("n")["rule"]["notes"]["n"], statuses.count(200)
    true(0 < confirmed <= saved <= confirmed + statuses.count(503), f"{saved} changes after {statuses}")


def archive(bus: Shared, worker: Worker, days: int) -> None:
    rest = Rest(worker.rest.port)
    rest.headers = {"x-amz-target": "AWSEvents.CreateArchive", "content-type": "application/x-amz-json-1.1"}
    rest.call("POST", "/", {"ArchiveName": f"a{days}", "EventSourceArn": f"{ARN}event-bus/{bus.name}", "RetentionDays": days})


@scene("of two archives that two workers create at once, the longer decides the retention", is_alone=True)
def archived(bus: Shared) -> None:
    for days in ((11, 10), (20, 21), (31, 30), (40, 41), (51, 50), (60, 61)):
        with ThreadPoolExecutor(2) as pool:
            list(pool.map(archive, [bus, bus], bus.group, days))
        eventually(lambda: int(bus.topics.setting(bus.name, "retention.ms")), max(days) * 86_400_000, "the retention")


@scene("the lease of a worker that has died expires")
def abandoned(bus: Shared) -> None:
    key = f'{{"object":["lease","{bus.name}"]}}'.encode()
    bus.topics.write("_bus_rules", [Record(b'"dead"', key)])
    archive(bus, bus.worker, 70)
    eventually(lambda: int(bus.topics.setting(bus.name, "retention.ms")), 70 * 86_400_000, "the retention")
    dead, *_, taken, returned = (it.value for it in bus.topics.read("_bus_rules") if it.key == key)
    true(taken not in (dead, None) and returned is None, "the lease is not taken over and returned")


@scene("the router's topics have three replicas, and it goes on without its worker and a broker", is_alone=True, partitions=3)
def moving(bus: Shared) -> None:
    hook = bus.listener(lambda it: 500 if it.attempt == 1 else 200)
    bus.put_rule("all", bus.to(), hook.target())
    bus.send(1)
    hook.await_accepted(1)
    with bus.leave_router().away(), bus.node.broker(3).away():
        late = bus.listener()
        bus.put_rule("late", late.target())
        bus.send(2)
        late.await_accepted(1)
        equal((ids(bus.routed()), ids(hook.await_accepted(2))), ([1, 2], [1, 2]), "the events")
    own = [topic for name, topic in bus.topics.admin.list_topics().topics.items() if name.startswith("_bus")]
    equal({len(it.replicas) for topic in own for it in topic.partitions.values()}, {3}, "the replicas")
