"""The sink for MQTT: payloads, bad records, outages and TLS."""

import secrets
from collections.abc import Callable

from harness import processes
from harness.checks import case, equal, search
from harness.security.certificates import Authority, openssl
from harness.services.mosquitto import Mosquitto
from suites.connect.sinks.pipe import JSON, TOLERANT, Bench, Pipe, committed, of_page


def base(server: Mosquitto) -> dict[str, str]:
    """Each ping is also a commit."""
    shown = of_page("connect-mqtt.md", "commands-out", {"tcp://localhost:1883": server.uri})
    return shown | server.login | {"mqtt.keepalive.interval.seconds": "3"}


def shows(printed: Callable[[], list[str]], *lines: str) -> None:
    processes.wait_until(lambda: len(printed()) >= len(lines), 120, "the messages", pause=0.1)
    equal(printed(), list(lines), "the messages")


def play(bench: Bench) -> None:
    authority, port = Authority(bench.node.scratch / "authority"), processes.free_port()
    identity = authority.identity("mosquitto")
    tls = {"listener": f"{port} 127.0.0.1", "cafile": authority.certificate, "certfile": identity, "keyfile": identity}
    with Mosquitto(tls | {"require_certificate": "true"}) as server:
        bench.refuses(base(server), {"mqtt.clean.session.enabled": "false"})
        bench.remarks(base(server), {"mqtt.topic": "a", "max.retry.time.ms": "5"})
        payloads(bench, server)
        outages(bench, server)
        certificates(bench, base(server) | {"mqtt.server.uri": f"ssl://127.0.0.1:{port}"}, authority)
    refusals(bench)


def refusals(bench: Bench) -> None:
    probing = {"mqtt.probe.topic": "probe"}
    with (
        case("a message at which the server closes each connection is named, and with a probe it is a bad record"),
        Mosquitto({"max_packet_size": 500}) as server,
        bench.pipe("closing", base(server) | TOLERANT) as pipe,
    ):
        pipe.send(("a", 1), ("b", "x" * 1000), ("c", 2))
        keeps_trying(pipe)
        pipe.waits("closing-0 at offset 1")
        pipe.restart(probing)
        pipe.deliver()
        equal(pipe.dead_keys(), ["b"], "the dead letters")

    with (
        case("a server that hangs up at every message makes no bad records"),
        Mosquitto({"retain_available": "false"}) as server,
        bench.pipe("hanging", base(server) | TOLERANT | probing | {"mqtt.retained.enabled": "true"}) as pipe,
    ):
        pipe.send(("a", 1), ("b", 2), ("c", 3))
        keeps_trying(pipe)


def keeps_trying(pipe: Pipe) -> None:
    metric = rf'total_retries{{connector="{pipe.name}",task="0"}} (\d+)'
    retries = lambda: int(search(metric, pipe.rest.ask("GET", "/metrics").body.decode())[1])
    pipe.rest.wait_until(pipe.name, lambda: retries() >= 12, "more attempts than a bad record gets")
    equal(pipe.dead_keys(), [], "the dead letters")


def payloads(bench: Bench, server: Mosquitto) -> None:
    for qos, window in (("0", {}), ("1", {}), ("2", {}), ("2", {"mqtt.max.in.flight": "10"})):
        name = f"qos{qos}-{len(window)}"
        with (
            case(f"records arrive in order with QoS {qos}{' and a window' if window else ''}"),
            server.subscriber(f"commands/{name}", "-q", 2, "-F", "%q %p") as printed,
            bench.pipe(f"commands.{name}", base(server) | {"mqtt.qos": qos} | window) as pipe,
        ):
            pipe.deliver(*(("", number) for number in range(120)))
            shows(printed, *(f"{qos} {number}" for number in range(120)))

    config = base(server) | JSON | {"mqtt.retained.enabled": "true"}
    with case("a map is retained as JSON, and a tombstone removes it"), bench.pipe("state", config) as pipe:
        pipe.deliver(("a", {"on": True}))
        with server.subscriber("state", "-F", "%r %p") as printed:
            shows(printed, '1 {"on":true}')
        pipe.deliver(("a", None))
        with server.subscriber("state") as printed:
            server.publish("state", b"first")
            shows(printed, "first")

    config = base(server) | TOLERANT | {"mqtt.message.max.bytes": "3"}
    with case("a large value and an invalid topic are bad records"), bench.pipe("commands.bad", config) as pipe:
        pipe.deliver(("a", "one"), ("b", "large"), ("c", "two"))
        equal((pipe.dead_keys(), len(server.said("'commands/bad'"))), (["b"], 2), "the dead letters and the messages")
        pipe.restart({"errors.tolerance": "none", "transforms.path.replacement": "commands/#"})
        pipe.send(("d", "six"))
        pipe.fails("a topic of MQTT needs")


def outages(bench: Bench, server: Mosquitto) -> None:
    with Mosquitto() as spare:
        spare.stop()
        config = base(server) | {"mqtt.client.id": "idle", "tasks.max": "2", "mqtt.server.uri": f"{spare.uri},{server.uri}"}
    with server.subscriber("idle") as printed, bench.pipe("idle", config) as pipe:
        with case("tasks take the second address, and keep their connections while they are idle"):
            with server.logging("PINGREQ from idle-1", 5):
                pipe.deliver(("a", 1))
            equal(len(server.said("CONNACK to idle")), 2, "the connections")

        with case("nothing is committed while the server is away"):
            with server.away():
                pipe.send(("b", 2))
                pipe.waits_for(server.bootstrap)
                equal(committed(pipe.worker, "idle"), 1, "the offset")
            pipe.deliver()
            shows(printed, "1", "2")


def certificates(bench: Bench, config: dict[str, str], authority: Authority) -> None:
    """The server demands a certificate of its clients."""
    identity, password = authority.identity("client"), secrets.token_hex(16)
    store = identity.with_suffix(".p12")
    openssl("pkcs12", "-export", "-in", identity, "-out", store, "-passout", f"pass:{password}")
    trust = {"mqtt.ssl.trust.store.path": str(authority.certificate), "mqtt.ssl.trust.store.type": "PEM"}
    keys = {"mqtt.ssl.key.store.path": str(store), "mqtt.ssl.key.store.password": password, "mqtt.ssl.key.password": password}
    bench.refuses(config | trust | keys, {"mqtt.ssl.key.store.path": "../outside", "mqtt.ssl.trust.store.password": "needless"})
    with case("TLS needs the authority, and the key of the client"), bench.pipe("secure", config | trust | keys) as pipe:
        pipe.deliver(("a", 1))
        pipe.restart(dict.fromkeys(keys, ""))
        search("a key that the server trusts", pipe.rest.await_trace("secure", "FAILED"))
        pipe.restart(keys | {"mqtt.ssl.trust.store.path": ""})
        search("not in the trust store", pipe.rest.await_trace("secure", "FAILED"))
