"""The two HTTP connectors, with a service of the suite."""

import http.server
import json
import ssl
import threading
from decimal import Decimal
from typing import Any, Self

from harness.checks import case, equal, search
from harness.clients import kcat, wire
from harness.connect.rest import Rest, path_of
from harness.nodes import listeners
from harness.nodes.brokers import ROOT, Node
from suites.connect.parts import operating, plain
from suites.connect.sinks.pipe import TOLERANT, Bench


class Service(http.server.ThreadingHTTPServer):
    """Takes bodies without the word `bad`, and serves `items` in pages of two. `/status/N` answers N, and `/text` `text`."""

    def __init__(self, tls: ssl.SSLContext | None = None) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.url, self.status = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_port}", 200
        self.taken: list[tuple[str, str, str]] = []
        self.posts = 0
        # What replaces the next answers: a status, a body, and headers.
        self.odd: list[tuple[int, object, dict[str, str]]] = []
        self.text = ""
        self.items = [{"id": number} for number in range(1, 4)]

    def __enter__(self) -> Self:
        threading.Thread(target=self.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()


class Handler(http.server.BaseHTTPRequestHandler):
    server: Service

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        self.server.posts += 1
        status = 422 if "bad" in body else self.server.status
        if self.path.startswith("/status/"):
            status = int(self.path.removeprefix("/status/"))
        if status == 200:
            self.server.taken.append((self.path, self.headers["Idempotency-Key"], body))
        self.answer(status, None)

    def do_GET(self) -> None:
        if self.path == "/text":
            self.answer(200, self.server.text)
            return
        first, items = int(self.path.partition("=")[2] or 0), list(self.server.items)
        self.answer(200, {"data": items[first : first + 2], "next": first + 2 if first + 2 < len(items) else None})

    def answer(self, status: int, body: object) -> None:
        status, body, headers = self.server.odd.pop(0) if self.server.odd else (status, body, {})
        content = (body if isinstance(body, str) else json.dumps(body)).encode()
        self.send_response(status)
        for name, value in ({"Content-Length": str(len(content))} | headers).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(content)

    def log_message(self, format: str, *arguments: Any) -> None:
        pass


def play(world: Any) -> None:
    with world.Node() as node, plain.worker(node) as worker:
        with Service() as service:
            sink(node, worker.rest, service)
            source(node, worker.rest, service)
            numbers(node, worker.rest, service)
        single_records(Bench(node, worker))
        odd_answers(node, worker.rest)
        long_outage(Bench(node, worker))
        over_tls(node, worker.rest)


def sink(node: Node, rest: Rest, service: Service) -> None:
    config = {
        "topics": "events",
        "http.api.url": service.url + "/${topic}",
        "batch.max.size": "10",
        "errors.retry.delay.max.ms": "200",
    }
    config |= {"errors.tolerance": "all", "errors.deadletterqueue.topic.name": "dead", "tasks.max": "2"}
    bodies = lambda: sorted(",".join(body for _, _, body in service.taken).split(","))

    with case("of a refused batch, only the bad record becomes a dead letter"):
        wire.create_topic(node.port, "events", 2, {})
        kcat.produce(node, "events", [b"a", b"bad", b"b"], "-p", 0)
        rest.create(plain.connector("hook", "HttpSink", config))
        rest.wait_until("hook", lambda: len(service.taken) >= 2, "the requests")
        taken = [(path, key[: len("events-0-0-")], body) for path, key, body in service.taken]
        equal(taken, [("/events", "events-0-0-", "a"), ("/events", "events-0-2-", "b")], "the requests")
        equal(plain.values(node, "dead", 1), ["bad"], "the dead letters")

    with case("while the service is down, the status names it, and a rebalance loses no waiting record"):
        service.status = 503
        for partition, value in enumerate([b"c", b"d"]):
            kcat.produce(node, "events", [value], "-p", partition)
        are_waiting = lambda: all("trace" in task for task in rest.statuses("hook")[1:])
        rest.wait_until("hook", are_waiting, "a fault of both tasks")
        search(f"{service.url} answers 503", rest.await_trace("hook", "RUNNING"))
        rest.call("POST", path_of("hook", "tasks/0/restart"))
        rest.wait_until("hook", are_waiting, "the rebalance")
        rest.change("hook", "pause")
        service.status = 200
        rest.change("hook", "resume")
        rest.wait_until("hook", lambda: set(bodies()) == {*"abcd"}, "all records")

    with case("a refused login fails the task, and is no bad record"):
        service.status = 401
        kcat.produce(node, "events", [b"e"])
        search("(?s)401.*help: correct auth.type", rest.await_trace("hook", "FAILED"))
        service.status = 200
        rest.call("POST", path_of("hook", "restart?includeTasks=true"))
        rest.wait_until("hook", lambda: "e" in bodies(), "the record")


def single_records(bench: Bench) -> None:
    with Service() as service:
        config = {"connector.class": "HttpSink", "http.api.url": service.url + "/status/${key}", "max.retries": "2"}
        records = [(status, "order") for status in (404, 409, 500, 200)]
        with case("a record that the service never takes holds up only itself"), bench.pipe("odd", config | TOLERANT) as pipe:
            pipe.deliver(*records)
            equal((pipe.dead_keys(), len(service.taken)), (["404", "409", "500"], 1), "the dead letters and the orders")

        with case("a tombstone is a bad record by default"), bench.pipe("null", config | TOLERANT) as pipe:
            pipe.deliver((200, None))
            equal(pipe.dead_keys(), ["200"], "the dead letters")

        lax = {"behavior.on.error": "log", "behavior.on.null.values": "ignore"}
        with case("the status counts skipped records"), bench.pipe("lax", config | lax) as pipe:
            pipe.deliver((200, None), *records)
            notices = ("dropped 3: behavior.on.error", "dropped 1: tombstones")
            pipe.rest.wait_until("lax", lambda: all(each in str(pipe.rest.statuses("lax")) for each in notices), "the counts")

        with (
            case("an Idempotency-Key recurs in a replay, but not in a new topic"),
            bench.pipe("paid", config) as pipe,
        ):
            service.taken.clear()
            pipe.deliver((200, "first"))
            pipe.replay()
            pipe.recreate()
            pipe.send((200, "second"))
            pipe.rest.wait_until("paid", lambda: service.taken[-1][2] == "second", "the new record")
            equal(list({key: body for _, key, body in service.taken}.values()), ["first", "second"], "the bodies by their keys")


def odd_answers(node: Node, rest: Rest) -> None:
    with Service() as service:
        with case("the source follows a link, and outlasts a used quota and a page about maintenance"):
            service.odd = [
                (200, service.items[:1], {"Link": f'<{service.url}/text>; rel="next"'}),
                (403, "", {"X-RateLimit-Remaining": "0", "X-RateLimit-Reset": "1"}),
                (200, "<html>", {}),
                (200, {"error": "busy"}, {}),
            ]
            service.text = json.dumps(service.items[1:])
            config = {"url": service.url, "topic": "linked", "http.offset.mode": "CURSOR_PAGINATION"} | operating.JSON
            rest.create(plain.connector("linked", "HttpSource", config | {"request.interval.ms": "100"}))
            equal(list(map(json.loads, plain.values(node, "linked", 3))), service.items, "the records")
            rest.delete("linked")

    with Service() as service, case("the sink repeats nothing after a success with a cut or long body, and warns of 207"):
        service.odd = [(200, "", {"Content-Length": "9"}), (200, "x" * (2**24 + 1), {}), (207, "", {})]
        rest.create(plain.connector("terse", "HttpSink", {"http.api.url": service.url, "topics": "linked"} | operating.JSON))
        notices = ("may have rejected records (last: from offset 2 ", "as Java prints them")
        rest.wait_until("terse", lambda: all(each in str(rest.statuses("terse")) for each in notices), "the warnings")
        equal(service.posts, 3, "the requests")
        rest.delete("terse")


def long_outage(bench: Bench) -> None:
    """An hour is twelve times the default of max.poll.interval.ms. Here 100 attempts are more than twelve times its value."""
    member = lambda: search(
        r"consumer-patient-[-\w]+", plain.milena(bench.node, "group", "describe", "connect-patient", "-o", "json")
    )[0]
    config = {"connector.class": "HttpSink", "consumer.override.max.poll.interval.ms": "2000"}
    with (
        case("a target is down for many times max.poll.interval.ms: the member stays, and `milena why` names the target"),
        Service() as service,
        bench.pipe("patient", config | {"http.api.url": service.url}) as pipe,
    ):
        pipe.deliver(("", "before"))
        first, service.status = member(), 503
        pipe.send(("", "during"))
        pipe.rest.wait_until("patient", lambda: service.posts > 100, "100 attempts")
        pipe.waits_for(service.url)
        service.status = 200
        pipe.deliver()
        equal((member(), [body for _, _, body in service.taken]), (first, ["before", "during"]), "the member and the records")


def source(node: Node, rest: Rest, service: Service) -> None:
    config = {"url": service.url + "/?after=${offset}", "http.response.data.json.pointer": "/data", "request.interval.ms": "100"}
    config |= {"http.offset.json.pointer": "/id", "http.next.page.json.pointer": "/next"} | operating.JSON
    for mode in ("SIMPLE_INCREMENTING", "CHAINING", "CURSOR_PAGINATION"):
        with case(f"the source follows pages by {mode}, also over a stop"):
            rest.create(plain.connector(mode, "HttpSource", config | {"http.offset.mode": mode, "topic": mode}))
            plain.values(node, mode, len(service.items))
            rest.change(mode, "stop")
            service.items += [{"id": len(service.items) + number} for number in (1, 2)]
            rest.change(mode, "resume")
            equal(list(map(json.loads, plain.values(node, mode, len(service.items)))), service.items, "the records")
            rest.delete(mode)


def numbers(node: Node, rest: Rest, service: Service) -> None:
    with case("the source rounds no number"):
        table = json.loads((ROOT / "crates/testing/hard-values/values.json").read_text())
        texts = [*table["integers"], *table["decimals"], "1.123456789012345678"]
        service.text = f"[{','.join(texts)}]"
        rest.create(plain.connector("numbers", "HttpSource", {"url": service.url + "/text", "topic": "numbers"} | operating.JSON))
        found = plain.values(node, "numbers", len(texts))[: len(texts)]
        equal(list(map(Decimal, found)), list(map(Decimal, texts)), "the numbers")
        rest.delete("numbers")


def over_tls(node: Node, rest: Rest) -> None:
    trust = {"https.ssl.truststore.type": "PEM", "https.ssl.truststore.location": listeners.add_certificate(node).name}
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(node.overrides["ssl.keystore.location"])
    with Service(tls) as service:
        with case("the source reads over https"):
            config = {"url": service.url + "/?after=${offset}", "http.response.data.json.pointer": "/data", "topic": "tls"}
            rest.create(plain.connector("tls", "HttpSource", config | trust | operating.JSON))
            equal(list(map(json.loads, plain.values(node, "tls", 3))), service.items, "the records")

        for name, config in {
            "an unknown authority": {"http.api.url": service.url},
            "another host": {"http.api.url": service.url.replace("127.0.0.1", "localhost")} | trust,
        }.items():
            with case(f"the sink sends nothing to a certificate of {name}, and everything when its settings are right"):
                service.taken.clear()
                rest.create(plain.connector(name, "HttpSink", config | {"topics": "tls"}))
                search("certificate", rest.await_trace(name, "RUNNING"))
                equal(service.taken, [], "the requests")
                rest.call("PATCH", path_of(name, "config"), {"http.api.url": service.url} | trust)
                rest.wait_until(name, lambda: len(service.taken) >= 3, "the requests")
                equal([json.loads(body) for _, _, body in service.taken], service.items, "the bodies")
