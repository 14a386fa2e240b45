"""The mirror connector loses nothing in silence, and a topic that the target refuses holds up no other."""

from harness import processes
from harness.checks import case, equal, search
from harness.clients import kcat, wire
from harness.connect.rest import Rest, path_of
from harness.nodes.brokers import Node
from suites.connect.parts import plain, two_clusters


def play(own: Node, other: Node, rest: Rest) -> None:
    def await_notice(words: str) -> None:
        processes.wait_until(lambda: words in str(rest.statuses("shop")), 120, words, pause=0.1)

    with case("a mirror says so while it finds no topic"):
        config = two_clusters.copying(other, "late") | {"refresh.topics.interval.seconds": "1"}
        rest.call("POST", "/connectors", plain.connector("late", "MirrorSource", config))
        is_warned = lambda: "nothing is copied" in str(rest.statuses("late"))
        rest.wait_until("late", is_warned, "the notice")
        wire.create_topic(other.port, "late", 1, {})
        rest.wait_until("late", lambda: not is_warned(), "the end of the notice")
        rest.delete("late")

    with case("a copy gets the settings of its topic, and keeps its longer retention"):
        wire.create_topic(other.port, "shop.ledger", 1, {"max.message.bytes": "500123"})
        wire.create_topic(own.port, "shop.ledger", 1, {"retention.ms": "99999999123"})
        kcat.produce(other, "shop.ledger", [b"1"])
        config = two_clusters.copying(other, "shop.*") | {"refresh.topics.interval.seconds": "1"}
        rest.create(plain.connector("shop", "MirrorSource", config))
        plain.values(own, "shop.ledger", 1)
        settings = plain.milena(own, "topic", "describe", "shop.ledger", "-o", "json")
        search("500123", settings)
        search("99999999123", settings)

    with case("a refused topic is named, holds up no other, and is copied when the target allows it"):
        wire.create_topic(own.port, "shop_audit", 1, {})
        for topic in ("shop.audit", "shop.refunds"):
            kcat.produce(other, topic, [b"1"])
        equal(plain.values(own, "shop.refunds", 1), ["1"], "the later topic")
        await_notice("shop.audit: it is not copied")
        plain.milena(own, "topic", "delete", "shop_audit", "--yes")
        equal(plain.values(own, "shop.audit", 1), ["1"], "the refused topic")
        processes.wait_until(lambda: "FAILED" not in str(rest.statuses("shop")), 60, "the end of the failure", pause=0.1)

    with case("a setting that the target refuses holds up neither the records nor other settings"):
        wire.create_topic(own.port, "shop.carts", 1, {"min.compaction.lag.ms": "5000"})
        wire.create_topic(other.port, "shop.carts", 1, {"max.compaction.lag.ms": "1000", "max.message.bytes": "500123"})
        kcat.produce(other, "shop.carts", [b"1"])
        equal(plain.values(own, "shop.carts", 1), ["1"], "the copy")
        await_notice("shop.carts: max.compaction.lag.ms is not copied")
        search("500123", plain.milena(own, "topic", "describe", "shop.carts", "-o", "json"))

    with case("records that expire before they are copied stop only their topic, or are counted with auto.offset.reset"):
        rest.change("shop", "stop")
        kcat.produce(other, "shop.ledger", [b"2", b"3"])
        plain.milena(other, "topic", "empty", "shop.ledger")
        kcat.produce(other, "shop.ledger", [b"4"])
        rest.call("PUT", path_of("shop", "resume"))
        search("shop.ledger: it is no longer copied", rest.await_trace("shop", "FAILED"))
        kcat.produce(other, "shop.carts", [b"2"])
        equal(plain.values(own, "shop.carts", 2), ["1", "2"], "another topic")
        rest.stop_failed("shop")
        rest.call("PATCH", path_of("shop", "config"), {"consumer.auto.offset.reset": "earliest"})
        rest.change("shop", "resume")
        equal(plain.values(own, "shop.ledger", 2), ["1", "4"], "the copy")
        await_notice("dropped 2: offsets that were deleted")

    with case("a topic that is created again holds up no other"):
        rest.change("shop", "stop")
        plain.milena(other, "topic", "delete", "shop.refunds", "--yes")
        kcat.produce(other, "shop.refunds", [b"first", b"second"])
        rest.call("PUT", path_of("shop", "resume"))
        await_notice("shop.refunds was deleted and recreated")
        kcat.produce(other, "shop.carts", [b"3"])
        equal(plain.values(own, "shop.carts", 3), ["1", "2", "3"], "another topic")
        equal(plain.values(own, "shop.refunds", 1), ["1"], "the copy")

    with case("a deleted copy is not continued from the middle"):
        rest.stop_failed("shop")
        plain.milena(own, "topic", "delete", "shop.audit", "--yes")
        kcat.produce(other, "shop.audit", [b"2"])
        rest.call("PUT", path_of("shop", "resume"))
        await_notice("its copy shop.audit was deleted")
        equal(own.end_offsets("shop.audit", 1), [0], "the end of the new copy")

    with case("the status says so while the other cluster is away"):
        with other.away():
            await_notice("cannot be read")
        processes.wait_until(lambda: "cannot be read" not in str(rest.statuses("shop")), 120, "the end of the notice", pause=0.1)
        rest.delete("shop")

    with case("a new task notices that the other cluster has lost records and uses their offsets again"):
        kcat.produce(other, "reused", [b"kept"])
        with plain.losing_records(other, "reused"):
            kcat.produce(other, "reused", [b"lost"])
            rest.create(plain.connector("reused", "MirrorSource", two_clusters.copying(other, "reused")))
            plain.values(own, "reused", 2)
            rest.change("reused", "stop")
        kcat.produce(other, "reused", [b"first", b"second"])
        rest.call("PUT", path_of("reused", "resume"))
        search("(?s)reused-0.*set its offsets", rest.await_trace("reused", "FAILED"))
