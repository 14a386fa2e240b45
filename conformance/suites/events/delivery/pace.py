"""Order, rate and concurrency."""

import threading

from harness.checks import equal, true
from harness.connect.rest import SECONDS
from harness.rules.buses import event
from harness.rules.scenes import Scene, ids, scene


@scene("with order=key a failing event holds up its own key, and all events without a key share one")
def keyed(bus: Scene) -> None:
    hook = bus.listener(lambda it: 500 if it.json()["id"] in ("0", "1") else 200)
    bus.put_rule("all", hook.target(order="key"))
    bus.publish(*(event(number, partitionkey=("a", None, "b")[number % 3]) for number in range(30)))
    hook.wait_until(lambda: len(hook.accepted()) >= 10 and max(hook.attempts.values()) > 1, "a second attempt")
    equal(ids(hook.accepted()), list(range(2, 30, 3)), "the events that pass")
    hook.answer = lambda _: 200
    by_key = lambda numbers: sorted(numbers, key=lambda number: number % 3)
    equal(by_key(ids(hook.await_accepted(30))), by_key(range(30)), "the events")


@scene("events that have passed a waiting one come again after a restart, with their ids")
def repeated(bus: Scene) -> None:
    hook = bus.listener(lambda it: 500 if it.json()["id"] == "0" else 200)
    bus.put_rule("all", hook.target(order="key"))
    bus.publish(*(event(number, partitionkey=str(number)) for number in range(4)))
    hook.await_accepted(3)
    with bus.paused():
        hook.answer = lambda _: 200
    bus.await_idle()
    equal((sorted(ids(hook.accepted())), len(hook.attempts)), ([0, 1, 1, 2, 2, 3, 3], 4), "events and ids")


@scene("a full window stops other keys, and loses nothing")
def window(bus: Scene) -> None:
    hook = bus.listener(lambda it: 500 if it.json()["id"] == "0" else 200)
    bus.put_rule("all", hook.target(order="key"))
    bus.send(*range(2000), partitionkey="a")
    bus.send("other", partitionkey="b")
    bus.await_target("all", lag=2001)
    equal(set(ids(hook.await_requests(len(hook.deliveries) + 1))), {0}, "the events that are tried")
    hook.answer = lambda _: 200
    equal([it for it in ids(hook.await_accepted(2001)) if it != "other"], list(range(2000)), "the events of the key")


@scene("a rate spreads the requests")
def limited(bus: Scene) -> None:
    hook = bus.listener()
    bus.put_rule("all", hook.target(rate=20))
    bus.send(*range(101))
    got = hook.await_accepted(101)
    true(4.5 < got[-1].at - got[0].at < 15, f"100 pauses took {got[-1].at - got[0].at} s")


@scene("16 requests are open at a time, or as many as concurrency says")
def parallel(bus: Scene) -> None:
    released = threading.Event()
    usual, few = (bus.listener(lambda _: 200 if released.wait(SECONDS) else 500) for _ in range(2))
    witness, patient = bus.listener(), {"timeout_ms": SECONDS * 1000}
    bus.put_rule("all", usual.target(**patient), few.target(concurrency=3, **patient), witness.target(rate=40))
    bus.send(*range(40))
    witness.await_accepted(40)
    equal((len(usual.await_requests(16)), len(few.await_requests(3))), (16, 3), "the open requests")
    released.set()
    bus.await_idle()
    equal((len(usual.deliveries), len(few.deliveries)), (40, 40), "all requests")
