"""Nexmark's queries give the same results with `milena-streams` as with Kafka Streams and RocksDB."""

from harness.checks import case, equal, is_asked_for, true
from harness.clients import nexmark, streams_rust


def run(world) -> None:
    with world.Node(overrides=nexmark.OVERRIDES) as node, nexmark.Runner("rust", node) as rust:
        # A window has 100,000 events.
        for topic in ("persons", "auctions", "sales", "bids"):
            nexmark.write(node, topic, world.amount(1_000_000, 120_000))
        with nexmark.Runner("java", node) as java:
            for query, about in nexmark.QUERIES.items():
                title = f"{query}, {about.title}: equal {'last values' if about.is_aggregate else 'records, times and order'}"
                if is_asked_for(title):
                    with case(title):
                        expected = results(java, query)
                        true(expected, "Java has results")
                        equal(results(rust, query), expected, "the results")


def results(runner: nexmark.Runner, query: str) -> list[list[bytes]]:
    name = f"{runner.language}-{query}"
    streams_rust.create_topics(runner.node, {name: 1})
    runner.start(query, name).await_end(query, name)
    runner.do("stop").answer()
    records = nexmark.read(runner.node, name)
    if not nexmark.QUERIES[query].is_aggregate:
        return records
    last = {key: value for key, value, _ in records}
    return sorted([key, value] for key, value in last.items() if value)
