"""The sink for OpenSearch and Elasticsearch, with OpenSearch: documents, refusals, and workers that are killed and paused."""

from typing import Any

from harness.checks import case, equal, true
from harness.nodes.brokers import Node
from harness.services.opensearch import OpenSearch
from suites.connect.parts import plain
from suites.connect.sinks import search_documents, search_refusals
from suites.connect.sinks.load import Load
from suites.connect.sinks.pipe import NODE, Bench, line

KEYS = 50


def run(world: Any) -> None:
    with OpenSearch() as server, world.Node(overrides=NODE) as node:
        with plain.worker(node) as worker:
            search_documents.play(Bench(node, worker), server)
            search_refusals.play(Bench(node, worker), server)
            worker.stop()
        faults(world, node, server)


def faults(world: Any, node: Node, server: OpenSearch) -> None:
    base = search_documents.confluent(server)
    configs = {"latest": base, "every": base | {"key.ignore": "true"} | search_documents.routed("every")}
    with Load(node, configs, lambda number: [line(number % KEYS, {"n": number})]).running() as load:
        load.disturb(kills=world.amount(100, 3), pauses=world.amount(10, 1))
        load.restart_broker()
        if not world.quick:
            with case("the tasks outlive a kill of the server"):
                load.grow()
                server.kill()
                load.grow()
                server.start()
                load.await_delivery(load.group)

        with case("each record is one document, and each key has its last value"):
            load.await_end()
            hits = server.hits("every")
            equal(sorted(hit["_source"]["n"] for hit in hits), list(range(load.numbers)), "the documents")
            equal(server.documents("load"), {str(n % KEYS): {"n": n} for n in range(load.numbers)}, "the last values")
            repeated = sum(hit["_version"] > 1 for hit in hits)
            print(f"       {load.numbers} records, of which {repeated} were sent again", flush=True)
            true(repeated, "no fault has hit uncommitted records")
