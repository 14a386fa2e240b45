"""What follows from each answer of a target."""

import itertools
import time

from harness.checks import equal, search, true
from harness.rules.buses import DELAYS_MS
from harness.rules.scenes import Scene, ids, scene
from harness.rules.webhooks import Delivery, Listener, Reply


def gaps(deliveries: list[Delivery]) -> list[float]:
    return [later.at - earlier.at for earlier, later in itertools.pairwise(deliveries)]


@scene("2xx delivers, a refusal of the content makes a dead letter, and all others another attempt; no redirect is followed")
def statuses(bus: Scene) -> None:
    done, final, again = [200, 201, 202, 204, 299], [400, 413, 415, 422], [0, 301, 307, 401, 403, 404, 408, 429, 500, 503]
    elsewhere = bus.listener()
    hook = bus.listener(lambda it: Reply(int(it.path[1:]), {"location": elsewhere.url}) if it.attempt == 1 else 200)
    bus.put_rule("all", *(hook.target(f"/{status}") for status in done + final + again))
    bus.send(1)
    hook.await_accepted(len(done + again))
    bus.await_report(waiting=0, troubles=0)
    equal(sorted(int(it.path[1:]) for it in hook.deliveries if it.attempt > 1), again, "the answers before a further attempt")
    equal(sorted((it["status"], it["attempts"]) for it in bus.await_letters(4)), [(it, 1) for it in final], "the letters")
    equal(elsewhere.deliveries, [], "the redirected requests")


@scene("a failing event returns after each delay, the last of which repeats")
def delays(bus: Scene) -> None:
    hook = bus.listener(lambda it: 500 if it.attempt < 8 else 200)
    bus.put_rule("all", hook.target())
    bus.send(1)
    bus.await_target("all", state="failing", retrying=1)
    equal(hook.await_accepted(1)[0].attempt, 8, "the attempts with one webhook-id")
    pauses = gaps(hook.deliveries)
    true(all(pause * 1000 > ms - 5 for pause, ms in zip(pauses, DELAYS_MS + DELAYS_MS[-1:] * 2)), f"the pauses are {pauses}")
    bus.await_target("all", state="ok", error=None, retrying=0, lag=0, dead_letters=0)


@scene("silence and an answer byte by byte end at the timeout; an endless body after 200 does no harm")
def timeouts(bus: Scene) -> None:
    replies = (Reply(byte_seconds=600), Reply(byte_seconds=0.5), Reply(200, {"content-length": "1000000000"}, b"a" * 1000))
    hook = bus.listener(lambda it: replies[int(it.path[1:])])
    bus.put_rule("all", *(hook.target(f"/{at}", timeout_ms=3000, max_attempts=1) for at in range(3)))
    bus.send(1)
    bus.await_idle()
    equal(sorted((it["target"], it["status"]) for it in bus.await_letters(2)), [("1", None), ("2", None)], "the letters")


@scene("410 pauses a target, also over a restart of the router, until its rule is enabled")
def gone(bus: Scene) -> None:
    hook, witness = bus.listener(lambda _: 410), bus.listener()
    bus.put_rule("all", hook.target(), witness.target())
    bus.send(1)
    bus.await_target("all", state="paused")
    with bus.paused():
        hook.answer = lambda _: 200
        bus.send(2, 3)
    witness.await_accepted(3)
    bus.await_report(lag=0, waiting=3, troubles=1)
    equal((len(hook.deliveries), bus.metric("milena_bus_stopped")), (1, 1), "the requests, and the metric")
    bus.call("POST", "/rules/all/enable")
    equal(sorted(ids(hook.await_accepted(3))), [1, 2, 3], "the events")
    bus.await_report(waiting=0, troubles=0)


@scene("the trouble of a webhook ends when a topic takes its place")
def replaced(bus: Scene) -> None:
    bus.put_rule("all", bus.listener(lambda _: 410).target() | {"id": "a"})
    bus.send(1)
    bus.await_report(troubles=1)
    bus.put_rule("all", bus.to(id="a"))
    bus.await_letters(1)
    bus.settle("send-back")
    equal((ids(bus.routed()), bus.call("GET")["troubles"]), ([1], 0), "events and troubles")


@scene("Retry-After holds the whole target")
def held(bus: Scene) -> None:
    hook = bus.listener(lambda _: Reply(429, {"retry-after": "3"}) if len(hook.deliveries) == 1 else 200)
    bus.put_rule("all", hook.target(concurrency=1))
    bus.send(1, 2, 3)
    equal(sorted(ids(hook.await_accepted(3))), [1, 2, 3], "the events")
    true(gaps(hook.deliveries)[0] > 2.99, f"the pauses are {gaps(hook.deliveries)}")


@scene("after five failures a target is down, and other events probe it with growing pauses")
def down(bus: Scene) -> None:
    hook = bus.listener(lambda _: 503 if len(hook.deliveries) <= 7 else 200)
    bus.put_rule("all", hook.target(concurrency=1))
    bus.send(*range(50))
    bus.await_target("all", state="down")
    search("503", bus.target("all")["error"])
    equal(sorted(ids(hook.await_accepted(50))), list(range(50)), "the events")
    pauses = gaps(hook.deliveries[4:8])
    true(all(pause > 0.74 * seconds for pause, seconds in zip(pauses, (1, 2, 4))), f"the pauses are {pauses}")
    equal(len(set(ids(hook.deliveries[5:8]))), 3, "the different probes")
    bus.await_target("all", state="ok", lag=0, retrying=0, dead_letters=0)


@scene("the events of a target that stays down become dead letters at their age")
def aged(bus: Scene) -> None:
    bus.put_rule("all", Listener().target(max_age_ms=3000))
    begun_ms = time.time() * 1000
    bus.send(*range(40))
    letters = bus.await_letters(40)
    equal(sorted(it["offset"] for it in letters), list(range(40)), "the events")
    true(min(it["time_ms"] for it in letters) > begun_ms + 2990, "a letter came early")
    search("(?i)refused", letters[0]["error"])
