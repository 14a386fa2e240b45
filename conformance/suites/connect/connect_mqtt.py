"""The source and the sink for MQTT, with Mosquitto: no message is lost when workers, the broker or the server go away."""

from typing import Any

from harness.checks import case, titled, true
from harness.clients import wire
from harness.connect import workers
from harness.nodes.brokers import Node
from harness.services.mosquitto import Mosquitto
from suites.connect.parts import plain
from suites.connect.relays import mqtt_sink, mqtt_source
from suites.connect.relays.relay import Relay
from suites.connect.sinks.load import SETTINGS
from suites.connect.sinks.pipe import NODE, Bench


def run(world: Any) -> None:
    with world.Node(overrides=NODE) as node:
        with plain.worker(node, {"session.timeout.ms": 6000}) as worker:
            with titled("source"):
                mqtt_source.play(Bench(node, worker))
            with titled("sink"):
                mqtt_sink.play(Bench(node, worker))
            worker.stop()
        with plain.worker(node, {"exactly.once.source.support": "enabled"}) as worker:
            mqtt_source.in_transactions(Bench(node, worker))
            worker.stop()
        faults(world, node)


def faults(world: Any, node: Node) -> None:
    group = [plain.worker(node, SETTINGS) for _ in range(2)]
    wire.create_topic(node.port, "relay", 1, {})
    with Mosquitto() as server, server.subscriber("relay") as printed, workers.running(group):
        relay = Relay(node, group, lambda numbers: server.publish_lines("sensors/a", numbers), lambda: list(map(int, printed())))
        with server.logging("SUBACK to milena"):
            relay.create(mqtt_source.base(server) | {"kafka.topic": "relay"}, mqtt_sink.base(server) | {"topics": "relay"})
        relay.disturb(kills=world.amount(100, 2), pauses=world.amount(10, 1))

        with case("every number arrives after each restart of the server"):
            for _ in range(world.amount(10, 2)):
                relay.grow()
                server.stop()
                server.start()
                relay.pass_numbers()
            print(f"       {relay.count} numbers, and {len(printed()) - relay.count} copies", flush=True)
            true(not any(worker.said("lost the session") for worker in group), "a worker has found no session")
