"""The source for MQTT: records, sessions, acknowledgements, and what it refuses."""

import contextlib
import json
import os
import signal
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from harness.checks import case, equal, search, true
from harness.clients import kcat
from harness.connect.rest import path_of
from harness.services import mosquitto
from harness.services.mosquitto import Mosquitto
from suites.connect.parts import plain
from suites.connect.relays.relay import await_line, source
from suites.connect.sinks.pipe import JSON, TOLERANT, Bench, Pipe, of_page

LIVELY = {"mqtt.keepalive.interval.seconds": "3"}


def base(server: Mosquitto) -> dict[str, str]:
    return of_page("connect-mqtt.md", "sensors-in", {"tcp://localhost:1883": server.uri}) | server.login


@contextlib.contextmanager
def subscribed(bench: Bench, server: Mosquitto, name: str, changes: dict[str, str]) -> Iterator[Pipe]:
    """A source whose name is also its filter, its topic and its client id."""
    config = base(server) | dict.fromkeys(["mqtt.topics", "kafka.topic", "mqtt.client.id"], name) | changes
    with contextlib.ExitStack() as stack:
        with server.logging(f"SUBACK to {name}"):
            pipe = stack.enter_context(source(bench, name, config))
        yield pipe


def has(pipe: Pipe, *values: object) -> None:
    equal(plain.values(pipe.node, pipe.name, len(values)), list(map(str, values)), "the values")


def play(bench: Bench) -> None:
    with Mosquitto() as server:
        mistakes = {"mqtt.topics": "a/#/b", "mqtt.qos": "3", "mqtt.server.uri": f"ws://{server.bootstrap}"}
        for key, value in (mistakes | {"exactly.once.support": "required"}).items():
            with case(f"{key} is refused by name"):
                answer = bench.worker.rest.ask("PUT", "/connectors/refused/config", base(server) | {key: value})
                equal((answer.status, f"{key}:" in answer.body.decode()), (400, True), answer.body.decode())
        messages(bench, server)
        sessions(bench, server)
        pressure(bench, server)
    limited_server(bench)
    short_queue(bench)
    many_retained(bench)


def messages(bench: Bench, server: Mosquitto) -> None:
    usual = {"mqtt.topics": "a/+,b/#", "mqtt.qos": "2", "tasks.max": "3", "confluent.license": ""}
    with case("a record has the topic, the bytes and the flags of its message"), subscribed(bench, server, "all", usual) as pipe:
        with server.logging("PUBCOMP from all"):
            for qos, (topic, payload) in enumerate([("a/é", b"\xff\x00"), ("b", b""), ("b/c/d", b"two")]):
                server.publish(topic, payload, "-q", qos)
        found = kcat.consume(pipe.node, "all", format="%k %S %s %h\\n")
        flags = b" mqtt.message.id=%d,mqtt.qos=%d,mqtt.retained=false,mqtt.duplicate=false"
        starts = [b"a/\xc3\xa9 2 \xff\x00", b"b 0 ", b"b/c/d 3 two"]
        equal(found, [start + flags % (qos, qos) for qos, start in enumerate(starts)], "the records")

    server.publish("kept", b"old", "-r")
    with case("a retained message is marked, or skipped"), subscribed(bench, server, "kept", {}) as pipe:
        has(pipe, "old")
        search(b"mqtt.retained=true", kcat.consume(pipe.node, "kept", format="%h\\n")[0])
        with server.logging("SUBACK to kept"):
            pipe.restart({"mqtt.retained.messages": "skip"})
        server.publish("kept", b"new", "-r")
        has(pipe, "old", "new")

    small = {"mqtt.message.max.bytes": "5"}
    with case("an oversized message fails the task, and stays or is skipped"), subscribed(bench, server, "big", small) as pipe:
        pipe.rest.change("big", "stop")
        server.publish_lines("big", ["first", "too long"])
        pipe.restart()
        search("8 bytes, more than mqtt.message.max.bytes", pipe.rest.await_trace("big", "FAILED"))
        server.publish("big", bytes(20_000_000))
        server.publish("big", b"last")
        with server.logging("PUBACK from big", 3):
            pipe.restart({"mqtt.message.max.bytes": "8"} | TOLERANT)
        has(pipe, "first", "too long", "last")
        await_line(pipe.worker, "20000000")

    with case("the log names the settings that can lose messages"):
        equal(bench.worker.said("can lose messages"), [], "the warnings for other settings")
        with subscribed(bench, server, "risky", {"mqtt.qos": "0", "mqtt.clean.session.enabled": "true"}):
            await_line(bench.worker, "mqtt.qos=0")
            await_line(bench.worker, "mqtt.clean.session.enabled=true")


def sessions(bench: Bench, server: Mosquitto) -> None:
    with subscribed(bench, server, "session", {"mqtt.topics": "first"}) as pipe:
        filters = lambda: [each["partition"]["filter"] for each in pipe.rest.offsets("session")["offsets"]]
        with case("a stopped source misses nothing, and a removed filter ends"):
            pipe.rest.wait_until("session", lambda: filters() == ["first"], "the first filter")
            pipe.rest.change("session", "stop")
            server.publish("first", b"meanwhile")
            pipe.restart({"mqtt.topics": "second", "mqtt.connect.timeout.seconds": "2"} | LIVELY)
            pipe.rest.wait_until("session", lambda: filters() == ["second"], "the second filter")
            server.publish("first", b"unwanted")
            server.publish("second", b"wanted")
            has(pipe, "meanwhile", "wanted")

        def lose_session() -> None:
            with server.logging("SUBACK to session"), server.away():
                pipe.waits_for(server.bootstrap)
                server.sessions.unlink()

        with case("a lost session fails the task until its offsets are reset, and a new one collects the messages"):
            lose_session()
            search("lost the session.*\nhelp: stop", pipe.rest.await_trace("session", "FAILED"))
            pipe.restart()
            search("lost the session", pipe.rest.await_trace("session", "FAILED"))
            server.publish("second", b"collected")
            pipe.rest.stop_failed("session")
            pipe.rest.call("DELETE", path_of("session", "offsets"))
            with server.logging("PUBACK from session"), server.logging("SUBACK to session"):
                pipe.rest.change("session", "resume")

        with case("a session that the settings have ended is no loss"):
            for is_clean, expected in [("true", []), ("false", ["second"])]:
                with server.logging("SUBACK to session"):
                    pipe.restart({"mqtt.clean.session.enabled": is_clean})
                pipe.rest.wait_until("session", lambda expected=expected: filters() == expected, "the offsets")

        with case("with milena.check.continuity=false, a lost session only warns"):
            with server.logging("SUBACK to session"):
                pipe.restart({"milena.check.continuity": "false"})
            lose_session()
            pipe.rest.wait_until("session", lambda: "lost the session" in str(pipe.rest.statuses("session")), "the notice")
            with server.logging("PUBACK from session"):
                server.publish("second", b"again")

        with case("a server that hangs is noticed"):
            os.kill(server.pid, signal.SIGSTOP)
            try:
                pipe.waits("no response within")
            finally:
                os.kill(server.pid, signal.SIGCONT)
            server.publish("second", b"awake")
            has(pipe, "meanwhile", "wanted", "collected", "again", "awake")


def pressure(bench: Bench, server: Mosquitto) -> None:
    narrow = LIVELY | {"records.buffer.queue.size": "3", "records.buffer.queue.max.batch.size": "2"}
    with case("a paused source with a full queue keeps its connection"), subscribed(bench, server, "full", narrow) as pipe:
        pipe.rest.change("full", "pause")
        with server.logging("PINGREQ from full", 5):
            server.publish_lines("full", range(100))
        equal(server.said("PUBACK from full"), [], "the acknowledgements")
        pipe.rest.change("full", "resume")
        has(pipe, *range(100))
        equal(len(server.said("CONNACK to full")), 1, "the connections")

    exact = LIVELY | {"mqtt.qos": "2"}
    with case("without Kafka nothing is acknowledged, so a kill loses nothing"), subscribed(bench, server, "held", exact) as pipe:
        pipe.node.stop()
        try:
            with server.logging("PINGREQ from held", 2), server.logging("PUBLISH to held", 2):
                server.publish("held", b"one")
                server.publish("held", b"two", "-q", 2)
        finally:
            pipe.worker.kill()
            early = server.said("PUBACK from held") + server.said("PUBREC from held")
            pipe.node.start()
            pipe.worker.start()
        equal(early, [], "the acknowledgements")
        has(pipe, "one", "two")


def limited_server(bench: Bench) -> None:
    # Mosquitto's plain file of ACLs grants every subscription.
    rules = bench.node.scratch / "rules.json"
    rules.write_text(json.dumps({"defaultACLAccess": {"subscribe": False}, "clients": [], "groups": [], "roles": []}))
    strict = {"plugin": mosquitto.libraries() / "mosquitto_dynamic_security.so", "plugin_opt_config_file": rules}
    with case("a refused subscription fails the task"), Mosquitto(strict) as server, subscribed(bench, server, "no", {}) as pipe:
        search("rejects the subscription to no", pipe.rest.await_trace("no", "FAILED"))

    with Mosquitto({"max_qos": 0}) as server:
        with case("the task fails if the server lowers the QoS to 0"), subscribed(bench, server, "low", {}) as pipe:
            search("(?s)grants only QoS 0.*mqtt.qos=0", pipe.rest.await_trace("low", "FAILED"))

        wrong = base(server) | {"mqtt.password": f"{server.password}x"}
        with case("a refused login fails the task, and no password is shown"), source(bench, "login", wrong) as pipe:
            search("refuses the login", trace := pipe.rest.await_trace("login", "FAILED"))
            true(server.password not in trace and not pipe.worker.said(server.password), "the password is shown")


def short_queue(bench: Bench) -> None:
    kept, key = ["kept"] * 20, "mqtt.server.queue.size"
    with Mosquitto({"max_queued_messages": 50, "max_inflight_messages": 2}) as server:
        for number in range(len(kept)):
            server.publish(f"queue/{number}", b"kept", "-r")
        with subscribed(bench, server, "queue", {"mqtt.topics": "queue/#", key: "50"}) as pipe:
            with case("retained messages come after those that wait, so the server's queue does not overflow"):
                has(pipe, *kept)
                pipe.rest.change("queue", "stop")
                server.publish_lines("queue/live", range(45))
                pipe.restart()
                has(pipe, *kept, *range(45), *kept)
                equal(server.said("being dropped"), [], "the complaints of the server")

            with case("retained messages that fill that queue fail the task, also if they are skipped"):
                pipe.restart({key: "20", "mqtt.retained.messages": "skip"})
                search("fill its queue.*\nhelp: raise", pipe.rest.await_trace("queue", "FAILED"))
                server.publish("queue/live", b"meanwhile")
                pipe.restart({key: "50"})
                has(pipe, *kept, *range(45), *kept, "meanwhile")


def many_retained(bench: Bench) -> None:
    with (
        case("with the default sizes of the queue, 600 retained messages arrive, and the log warns"),
        Mosquitto({"max_queued_messages": 1000}) as server,
    ):
        with ThreadPoolExecutor(16) as pool:
            list(pool.map(lambda number: server.publish(f"many/{number}", b"kept", "-r"), range(600)))
        with subscribed(bench, server, "many", {"mqtt.topics": "many/#"}) as pipe:
            server.publish("many/live", b"live")
            has(pipe, *["kept"] * 600, "live")
            search("connector=many", "".join(pipe.worker.said("more than half")))


def in_transactions(bench: Bench) -> None:
    """For a worker with exactly once. Base64 makes the message larger than the producer's limit."""
    with (
        case("with exactly once, a message that is too large for Kafka fails the task, or is skipped"),
        Mosquitto() as server,
        subscribed(bench, server, "vast", JSON) as pipe,
    ):
        server.publish("vast", bytes(900_000))
        search("help: raise producer.override.max.request.size", pipe.rest.await_trace("vast", "FAILED"))
        with server.logging("PUBACK from vast", 2):
            server.publish("vast", b"end")
            pipe.restart(TOLERANT)
        has(pipe, '"ZW5k"')
        await_line(pipe.worker, "exceed the producer's max.request.size")
