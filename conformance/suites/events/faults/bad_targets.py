"""One target or one event fails, and the others do not suffer."""

import bisect

from harness import processes
from harness.checks import equal, true
from harness.rules import latency
from harness.rules.scenes import Scene, ids, scene
from harness.rules.topics import Record
from harness.rules.webhooks import Listener, Reply

TARGETS, ROUNDS_MAX = 100, 8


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


@scene("beside a target that is down or answers byte by byte, 99 others keep their p99 within 1.2 times", is_alone=True)
def isolated(bus: Scene) -> None:
    """The states take turns. A busy machine only adds time, so the best round of each state counts."""
    good, bad, kinds = bus.listener(), bus.listener(), [str(number) for number in range(TARGETS)]
    for kind in kinds[1:]:
        bus.put_rule(kind, good.target(), pattern={"type": [kind]})
    states = {"well": Reply(200), "down": Reply(0), "slow": Reply(200, byte_seconds=0.1)}
    rounds: dict[str, list[float]] = {state: [] for state in states}
    holds = lambda: max(map(min, rounds.values())) <= 1.2 * min(rounds["well"])
    while len(rounds["well"]) < (ROUNDS_MAX if rounds["well"] and not holds() else 3):
        for state, reply in states.items():
            bad.answer = lambda _, reply=reply: reply
            bus.put_rule("0", bad.target(), pattern={"type": ["0"]})
            if state == "well":
                bus.await_idle()
            else:
                bus.send(*range(1100 if state == "down" else 1), type="0")
                bus.await_target("0", state="down" if state == "down" else "ok")
                bus.await_report(lag=0)
            good.deliveries.clear()
            latency.send_evenly(bus, kinds * 10, per_second=200, per_request=1)
            rounds[state].append(round(latency.percentile_ms(good.await_accepted((TARGETS - 1) * 10), 99), 1))
    print(f"       p99 in ms: {rounds}", flush=True)
    true(holds(), "the others wait longer")


@scene("the backlog of a target that is down stays out of memory, and is caught up within the rate", is_alone=True)
def backlog(bus: Scene) -> None:
    """7,200 events are those of an hour for one target of `isolated`."""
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
