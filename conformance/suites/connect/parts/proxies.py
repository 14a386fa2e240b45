"""Connectors reach their services through the proxy of their settings, and the HTTP sink reports the answers."""

import json
import ssl
from typing import Any

from harness.checks import case, equal, search, true
from harness.clients import kcat
from harness.connect.rest import Rest
from harness.nodes import listeners
from harness.nodes.brokers import Node
from harness.nodes.registries import Registry
from harness.services.tinyproxy import USER, Tinyproxy
from suites.connect.parts import plain
from suites.connect.parts.web_services import Service


def play(world: Any) -> None:
    with world.Node() as node, plain.worker(node) as worker:
        kcat.produce(node, "sent", [b"good"])
        of_http(node, worker.rest)
        of_registry(node, worker.rest)
        reports(node, worker.rest)


def of_http(node: Node, rest: Rest) -> None:
    trust = {"https.ssl.truststore.type": "PEM", "https.ssl.truststore.location": listeners.add_certificate(node).name}
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(node.overrides["ssl.keystore.location"])
    with Service() as open_service, Service(tls) as secured, Tinyproxy(secured.server_port) as proxy:
        through = {"topics": "sent", "http.proxy.host": "127.0.0.1", "http.proxy.port": str(proxy.port), "http.proxy.user": USER}
        for name, service, more, line in (("plain", open_service, {}, "POST http://"), ("tunnel", secured, trust, "CONNECT ")):
            with case(f"the HTTP sink logs in at its proxy: {name}"):
                own = {"http.api.url": f"{service.url}/a?b=c", "http.proxy.password": proxy.password}
                rest.create(plain.connector(name, "HttpSink", through | more | own))
                rest.wait_until(name, lambda: service.taken, "the request")
                equal([(path, body) for path, _, body in service.taken], [("/a?b=c", "good")], "the requests")
                true(proxy.said(f"{line}127.0.0.1:{service.server_port}"), "the proxy has seen no request")
        with case("a proxy that asks for a login fails the task, and no record is blamed"):
            own = {"http.api.url": open_service.url, "http.proxy.user": "", "behavior.on.error": "log"}
            rest.call("POST", "/connectors", plain.connector("unknown", "HttpSink", through | own))
            search("(?s)407.*for the proxy", rest.await_trace("unknown", "FAILED"))


def of_registry(node: Node, rest: Rest) -> None:
    started = Registry().alone({}, "-b", node.bootstrap)
    with case("a converter reaches its registry through a proxy"), started as registry, Tinyproxy(has_login=False) as proxy:
        (node.scratch / "line").write_text("one\n")
        own = {
            "": "AvroConverter",
            ".schema.registry.url": registry.url,
            ".proxy.host": "127.0.0.1",
            ".proxy.port": str(proxy.port),
        }
        config = {"file": "line", "topic": "typed"} | {f"value.converter{key}": value for key, value in own.items()}
        rest.create(plain.connector("typed", "FileStreamSource", config))
        rest.wait_until("typed", lambda: node.end_offsets("typed", 1)[0] > 0, "the record")
        true(proxy.said("/subjects/typed-value"), "the proxy has seen no request")


def reports(node: Node, rest: Rest) -> None:
    with case("each record gets a report, in the topic for results or in that for errors"), Service() as service:
        kcat.produce(node, "reported", [b"a", b"bad", b"b"])
        service.odd = [(200, 'say "a"', {})]
        config = {"topics": "reported", "http.api.url": service.url, "behavior.on.error": "log"}
        config |= {"reporter.bootstrap.servers": node.bootstrap, "reporter.error.topic.value.format": "string"}
        rest.create(plain.connector("told", "HttpSink", config))
        equal(list(map(json.loads, plain.values(node, "told-success", 2))), ['say "a"', "null"], "the results")
        search("answers 422", plain.values(node, "told-error", 1)[0])
        (headers,) = kcat.consume(node, "told-error", format="%h\n")
        search("^input_record_offset=1,.*input_record_partition=0,input_record_topic=reported$", headers.decode())
