"""OpenSearch refuses documents, requests and logins, or is away."""

import base64
import secrets

from harness import processes
from harness.checks import case, equal, true
from harness.security.certificates import Authority
from harness.services import reverse_proxy
from harness.services.opensearch import REQUEST_BYTES_MAX, OpenSearch
from harness.services.redis import Redis
from suites.connect.sinks.pipe import TOLERANT, Bench
from suites.connect.sinks.search_documents import AIVEN, confluent, routed


def play(bench: Bench, server: OpenSearch) -> None:
    base = confluent(server)
    bench.refuses(base, {"kerberos.keytab.path": "keytab", "data.stream.type": "logs", "connection.url": "no-scheme"})
    bench.refuses(base | AIVEN, {"aws.region": "eu-west-1", "connection.ssl.misspelt": "1"})
    bench.remarks(base, {"max.connection.idle.time.ms": "1000", "type.name": "order"})
    bench.remarks(base, {"linger.ms": "1000", "max.in.flight.requests": "2", "flush.synchronously": "false"})
    documents(bench, server, base)
    logins(bench, server, base)


def documents(bench: Bench, server: OpenSearch, base: dict[str, str]) -> None:
    with bench.pipe("mixed", base | TOLERANT) as pipe:
        dead = ["list", "meta", "text"]
        with case("of a request, only the refused documents become dead letters"):
            pipe.deliver(("a", {"n": 1}), ("text", {"n": "x"}), ("meta", {"_id": 1}), ("list", [1]), ("b", {"n": 2}))
            equal((sorted(server.documents("mixed")), pipe.dead_keys()), (["a", "b"], dead), "documents and dead letters")

        with case("after 413 the requests are smaller, and only a document above the limit is bad"):
            large = [(n, {"text": " " * (REQUEST_BYTES_MAX // 4)}) for n in range(10)]
            pipe.deliver(*large[:5], ("vast", {"text": " " * REQUEST_BYTES_MAX}), *large[5:])
            equal((len(server.documents("mixed")), pipe.dead_keys()), (12, [*dead, "vast"]), "documents and dead letters")

        with case("the task waits while the index answers 429, as with a full disk"):
            server.rest.call("PUT", "/mixed/_settings", {"index.blocks.read_only_allow_delete": True})
            pipe.send(("c", {}))
            pipe.waits("429 cluster_block_exception")
            server.rest.call("PUT", "/mixed/_settings", {"index.blocks.read_only_allow_delete": None})
            pipe.deliver()
            true("c" in server.documents("mixed"), "the document is missing")

        with case("a closed index fails the task, and makes no dead letter"):
            server.rest.call("POST", "/mixed/_close")
            pipe.send(("d", {}))
            pipe.fails("index_closed_exception")
            server.rest.call("POST", "/mixed/_open")
            pipe.restart()
            pipe.deliver()
            equal((len(server.documents("mixed")), len(pipe.dead_keys())), (14, 4), "documents and dead letters")

    with case("a refused document fails the task without showing its value; `warn` skips it"), bench.pipe("strict", base) as pipe:
        pipe.send(("a", {"n": 1}), ("b", {"n": "confidential"}), ("c", {"n": 3}))
        trace = pipe.fails("offset 1 .*mapper_parsing_exception for the field n")
        pipe.restart({"behavior.on.malformed.documents": "warn"})
        pipe.deliver()
        equal(sorted(server.documents("strict")), ["a", "c"], "the documents")
        true("confidential" not in trace + bench.worker.log.read_text(), "the value is shown")

    config = base | {"behavior.on.malformed.documents": "ignore", "drop.invalid.message": "true", "dedupe.id": "key"}
    with (
        case("with dedupe, a dropped record frees its id for a corrected one"),
        Redis() as redis,
        bench.pipe("mended", config | {"dedupe.redis.url": redis.url}) as pipe,
    ):
        pipe.deliver(("a", {"n": 1}), ("b", {"n": "x"}), ("c", [1]), ("b", {"n": 2}), ("c", {"n": 3}), ("a", {"n": 4}))
        equal(server.documents("mended"), {"a": {"n": 1}, "b": {"n": 2}, "c": {"n": 3}}, "the documents")

    with case("a topic does not become a path"), bench.pipe("renamed", base | routed("strict/_doc/x")) as pipe:
        pipe.send(("a", {}))
        pipe.fails("no valid name of an index")


def logins(bench: Bench, server: OpenSearch, base: dict[str, str]) -> None:
    """A proxy has TLS and the login."""
    authority, password, port = Authority(bench.node.scratch / "authority"), secrets.token_hex(16), processes.free_port()
    identity, url = authority.identity("search"), f"https://127.0.0.1:{port}"
    login = "Basic " + base64.b64encode(f"app:{password}".encode()).decode()
    proxy = lambda: reverse_proxy.started(port, identity, "/search", server.port, keeps_base=False, login=login)
    base = base | {"connection.url": f"{url}/search/", "connection.username": "app", "connection.password": password}
    trust = {"elastic.https.ssl.truststore.location": str(authority.certificate), "elastic.https.ssl.truststore.type": "PEM"}

    with bench.pipe("secured", base | trust) as pipe:
        with case("the task waits for a server that is away, and then logs in through TLS"):
            pipe.send(("a", {}))
            pipe.waits_for(url)
            with proxy():
                pipe.deliver()
            equal(server.documents("secured"), {"a": {}}, "the documents")

        with case("a wrong password fails the task, and is not shown"), proxy():
            pipe.restart({"connection.password": password[::-1]})
            pipe.send(("b", {}))
            trace = pipe.fails("401.*help: correct connection.username")
            true(password[::-1] not in trace + bench.worker.log.read_text(), "the password is shown")

    with case("an unknown authority is refused, unless all are trusted"), proxy(), bench.pipe("trusting", base | AIVEN) as pipe:
        pipe.send(("a", {}))
        pipe.waits("not in the trust store")
        pipe.restart({"connection.trust.all.certificates": "true"})
        pipe.deliver()

    with case("with max.retries, the task does not wait without end"), bench.pipe("hasty", base | {"max.retries": "1"}) as pipe:
        pipe.send(("a", {}))
        pipe.fails("without max.retries")

    with case("the task changes to the next node"), bench.pipe("nodes", base | {"connection.url": f"{url},{server.url}"}) as pipe:
        pipe.deliver(("a", {}))
        equal(server.documents("nodes"), {"a": {}}, "the documents")
