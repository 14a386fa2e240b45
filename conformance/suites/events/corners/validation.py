"""Brokers that validate the ids of schemas, which Kafka's do not."""

from harness.checks import equal, search
from harness.rules.scenes import Scene, scene
from harness.rules.topics import Record
from suites.events.corners.schemas import REGISTRY, order


@scene("a validating target refuses one record of a batch, which alone is a letter", is_alone=True)
def validated(bus: Scene) -> None:
    with REGISTRY.alone({}, "-b", bus.node.bootstrap):
        good = [order(f"{bus.out}-value", "AVRO", total) for total in range(20)]
        bus.topics.create(bus.out, {"confluent.value.schema.validation": "true"})
        bus.put_rule("all", bus.to())
        with bus.paused():
            bus.topics.write(bus.name, [*good[:7], Record(b"no id"), *good[7:]])
        equal([it.value for it in bus.routed()], [it.value for it in good], "the records")
        search("(?i)schema", bus.await_letters(1)[0]["error"])
