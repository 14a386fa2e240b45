"""A router with many rules, the way to a webhook, and idle webhooks. Each worker has a node of its own."""

import contextlib
import statistics
import time
import urllib.request
from collections.abc import Callable, Iterator

from harness import processes
from harness.checks import equal, search
from harness.costs import rounds
from harness.costs.throughput import Figure
from harness.nodes import brokers
from harness.rules import buses, latency, orders
from harness.rules.scenes import Scene
from harness.rules.topics import Record
from harness.rules.webhooks import Reply

RULES, EVENTS, ROUNDS = 10_000, 50_000, 5
RATE, LATENCY_SECONDS = 1000, 20
WEBHOOKS = 1000
NEIGHBOURS = 99
# Longer than a webhook keeps its connections.
REST_SECONDS = 20
IDLE_SECONDS = 5


@contextlib.contextmanager
def started() -> Iterator[Scene]:
    with brokers.Milena(overrides={"milena.http.listener": f"127.0.0.1:{processes.free_port()}"}) as node:
        with buses.worker(node) as worker:
            bus = Scene(node, worker, "shop")
            bus.create()
            with bus.ending:
                yield bus


def of_node(bus: Scene, metric: str, topic: str) -> float:
    with urllib.request.urlopen(f"http://{bus.node.overrides['milena.http.listener']}/metrics", timeout=60) as page:
        return float(search(rf'brokertopicmetrics_{metric}_total{{topic="{topic}"}} (\S+)', page.read().decode())[1])


def rules() -> Iterator[Figure]:
    """The CPU time of the worker for events in binary mode, each of which one rule writes to a topic."""
    records = []
    for event in map(orders.order, range(1000)):
        data = orders.text(event.pop("data")).encode()
        records.append(Record(data, headers={f"ce_{name}": value for name, value in event.items()}))

    def route(bus: Scene) -> None:
        # A batch that the end of a Fetch response cuts is sent again, so large ones would blur the count of bytes.
        bus.topics.write(bus.name, records * (EVENTS // len(records)), bus.topics.producer({"batch.size": 16_384}))
        bus.await_report(lag=0, dead_letters=0)

    def change(bus: Scene) -> None:
        bus.put_rule("0", bus.to(), pattern=orders.pattern(0))
        bus.publish(orders.order(0))
        bus.await_report(lag=0)

    def cost(bus: Scene) -> Callable[[], float]:
        return lambda: processes.cpu_spent(bus.worker.pid, lambda: route(bus))

    with started() as few, started() as many:
        both = {f"{orders.MATCHING} rules": few, f"{RULES:,} rules": many}
        for bus, count in ((few, orders.MATCHING), (many, RULES)):
            begun = time.monotonic()
            with bus.paused():
                for number in range(count):
                    bus.put_rule(str(number), bus.to(), pattern=orders.pattern(number))
        yield f"saving {RULES:,} rules one by one, with the router paused", time.monotonic() - begun, "s"
        seconds, total = rounds.in_turns({name: cost(bus) for name, bus in both.items()}, ROUNDS), EVENTS * (ROUNDS + 1)
        for name, bus in both.items():
            equal(round(of_node(bus, "messagesin", bus.out) / total, 1), 1, "the results for an event")
            yield f"CPU time for a routed event, {name}", statistics.median(seconds[name]) / EVENTS * 1e6, "µs"
            yield f"bytes read for an event, {name}", of_node(bus, "bytesout", bus.name) / total, "B"
            yield f"memory of the worker, {name}", processes.resident_megabytes(bus.worker.pid), "MB"
            changes = [processes.cpu_spent(bus.worker.pid, lambda: change(bus)) for _ in range(ROUNDS)]
            yield f"CPU time for a change of a rule and the next event, {name}", statistics.median(changes) * 1000, "ms"


def delivery() -> Iterator[Figure]:
    """A topic as a second target makes the router commit each round."""
    with started() as bus:
        hook = bus.listener()
        for title, topics in (("to a webhook", []), ("to a webhook beside a topic", [bus.to()])):
            bus.put_rule("all", hook.target(), *topics)
            for seconds in (1, LATENCY_SECONDS):
                hook.deliveries.clear()
                latency.send_evenly(bus, ["order"] * RATE * seconds, RATE, per_request=10)
                got = hook.await_accepted(RATE * seconds)
            for percent in (50, 99):
                yield f"from publishing {title}, p{percent}", latency.percentile_ms(got, percent), "ms"


def isolation() -> Iterator[Figure]:
    """The states of one target take turns. A busy machine only adds time, so the best round of each state counts."""
    with started() as bus:
        good = bus.listener()
        bad = bus.listener()
        kinds = [str(number) for number in range(NEIGHBOURS + 1)]
        for kind in kinds[1:]:
            bus.put_rule(kind, good.target(), pattern={"type": [kind]})
        states = {"well": Reply(200), "down": Reply(0), "slow": Reply(200, byte_seconds=0.1)}
        waits_ms: dict[str, list[float]] = {state: [] for state in states}
        for state, reply in [*states.items()] * 3:
            bad.answer = lambda _: reply
            bus.put_rule("0", bad.target(), pattern={"type": ["0"]})
            if state == "well":
                bus.await_idle()
            else:
                bus.send(*range(1100 if state == "down" else 1), type="0")
                bus.await_target("0", state="down" if state == "down" else "ok")
                bus.await_report(lag=0)
            good.deliveries.clear()
            latency.send_evenly(bus, kinds * 10, per_second=200, per_request=1)
            waits_ms[state].append(latency.percentile_ms(good.await_accepted(NEIGHBOURS * 10), 99))
        for state, waits in waits_ms.items():
            yield f"p99 of {NEIGHBOURS} targets while another is {state}", min(waits), "ms"


def idle() -> Iterator[Figure]:
    """Each webhook has its own rule, and has delivered one event. The first one is not counted."""
    with started() as bus:
        hook, both, memory = bus.listener(), {"worker": bus.worker.pid, "node": bus.node.pid}, []
        for numbers in (range(1), range(1, WEBHOOKS + 1)):
            for number in numbers:
                bus.put_rule(str(number), hook.target(), pattern={"id": [str(number)]})
            bus.send(*numbers)
            hook.await_accepted(numbers.stop)
            bus.await_idle()
            time.sleep(REST_SECONDS if numbers.start else IDLE_SECONDS)
            memory.append({name: processes.resident_megabytes(pid) for name, pid in both.items()})
        for name, pid in both.items():
            yield f"memory of the {name} for an idle webhook", (memory[1][name] - memory[0][name]) * 1024 / WEBHOOKS, "KB"
            share = processes.cpu_spent(pid, lambda: time.sleep(IDLE_SECONDS)) / IDLE_SECONDS
            yield f"share of one core of the {name} with {WEBHOOKS:,} idle webhooks", share * 100, "%"


PARTS = {"bus-rules": rules, "bus-delivery": delivery, "bus-isolation": isolation, "bus-idle": idle}
