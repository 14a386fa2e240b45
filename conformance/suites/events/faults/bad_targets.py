"""One target or one event fails, and the others do not suffer."""

import bisect
import threading

from harness import processes
from harness.checks import equal, true
from harness.rules.buses import event
from harness.rules.scenes import Scene, ids, scene
from harness.rules.topics import Record
from harness.rules.webhooks import Listener, Reply

TARGETS = 100
# More events than a worker keeps in memory for one webhook.
BACKLOG = 1100


@scene("an event that always gets 500 is one dead letter, and the others arrive once")
def poisoned(bus: Scene) -> None:
    hooks = {order: bus.listener(lambda it: 500 if ids([it]) == [7] else 200) for order in ("none", "key")}
    bus.put_rule("all", *(hook.target(order=order, max_age_ms=8000) | {"id": order} for order, hook in hooks.items()))
    bus.send(*range(200))
    letters = sorted((it["target"], it["offset"], it["status"], it["attempts"] > 1) for it in bus.await_letters(2))
    equal(letters, [("key", 7, 500, True), ("none", 7, 500, True)], "the letters")
    bus.await_report(waiting=0, dead_letters=2)
    others = [number for number in range(200) if number != 7]
    equal((sorted(ids(hooks["none"].accepted())), ids(hooks["key"].accepted())), (others, others), "the events")


@scene("beside a target that is silent, answers byte by byte or is down, 99 others get all their events", is_alone=True)
def isolated(bus: Scene) -> None:
    """The bad target takes no event before the end, and its requests outlast each wait here. So nobody can have waited for it."""
    good = bus.listener()
    kinds = [str(number) for number in range(1, TARGETS)]
    for kind in kinds:
        bus.put_rule(kind, good.target(), pattern={"type": [kind]})
    ended = threading.Event()
    bus.ending.callback(ended.set)
    endless = Reply(200, {"x-filler": "a" * 4000}, byte_seconds=0.1)
    answers = {"silent": lambda _: ended.wait() and 500, "slow": lambda _: endless, "down": lambda _: Reply(0)}
    for state, answer in answers.items():
        bad = bus.listener(answer)
        bus.put_rule(state, bad.target(timeout_ms=300_000), pattern={"type": [state]})
        bus.send(*range(BACKLOG), type=state)
        bad.await_requests(1)
        bus.await_target(state, state="down" if state == "down" else "ok")
        good.deliveries.clear()
        bus.publish(*(event(kind, kind) for kind in kinds))
        equal(sorted(ids(good.await_accepted(len(kinds)))), list(range(1, TARGETS)), f"the events beside a {state} target")
        if state != "down":
            bus.await_target(state, state="ok", lag=BACKLOG, retrying=0, dead_letters=0)


@scene("the backlog of a target that is down stays out of memory, and is caught up within the rate", is_alone=True)
def backlog(bus: Scene) -> None:
    """7,200 events are those of an hour for one target of 100, at 200 events a second."""
    hook, rate, megabytes = Listener(), 300, []
    bus.put_rule("all", hook.target(rate=rate) | {"input": "0"})
    for _ in range(12):
        bus.topics.write(bus.name, [Record(b"a" * 20_000)] * 600)
        bus.await_report(lag=0, troubles=1)
        megabytes.append(round(processes.resident_megabytes(bus.worker.pid, "RssAnon")))
    print(f"       memory in MB, after each 12 MB of events: {megabytes}", flush=True)
    true(min(megabytes[-3:]) - max(megabytes[:3]) < 20, "the memory grows with the backlog")
    with hook:
        processes.wait_until(lambda: len(hook.attempts) == 7200, 600, "all events", pause=0.2)
        bus.await_target("all", state="ok", lag=0, retrying=0, dead_letters=0)
    arrivals = sorted(it.at for it in hook.deliveries)
    busiest = max(bisect.bisect(arrivals, at + 1) - number for number, at in enumerate(arrivals))
    print(f"       caught up in {arrivals[-1] - arrivals[0]:.0f} s, with at most {busiest} requests in a second", flush=True)
    # The 16 open requests of an earlier second can arrive late.
    true(busiest <= rate * 1.02 + 16, "the rate is exceeded")
