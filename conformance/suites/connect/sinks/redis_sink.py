"""What records become in Redis, and what happens when Redis refuses them."""

import secrets

from harness import processes
from harness.checks import case, equal, true
from harness.security.certificates import Authority, openssl
from harness.services.redis import Redis
from suites.connect.sinks.pipe import JSON, TOLERANT, Bench, of_page

CUSTENBORDER = "com.github.jcustenborder.kafka.connect.redis.RedisSinkConnector"
STRINGS = {"redis.type": "STRING"}


def of_redis(redis: Redis) -> dict[str, str]:
    return {"connector.class": "RedisSink", "redis.uri": redis.url}


def of_custenborder(redis: Redis) -> dict[str, str]:
    return {"connector.class": CUSTENBORDER, "redis.hosts": redis.bootstrap, "redis.password": redis.password}


def play(bench: Bench) -> None:
    authority, port = Authority(bench.node.scratch / "authority"), processes.free_port()
    identity = authority.identity("redis")
    tls = {"tls-port": port, "tls-cert-file": identity, "tls-key-file": identity, "tls-ca-cert-file": authority.certificate}
    with Redis(tls | {"repl-diskless-sync-delay": 0}) as redis:
        bench.refuses(of_redis(redis), {"redis.cluster": "true", "redis.cacert": "../outside", "redis.charset": "UTF-16"})
        types(bench, redis, of_redis(redis))
        refusals(bench, redis, of_redis(redis))
        logins(bench, redis, of_redis(redis) | STRINGS)
        certificates(bench, redis, authority, port)


def types(bench: Bench, redis: Redis, base: dict[str, str]) -> None:
    config = of_page("connect-redis.md", "users-cache", {"redis://localhost:6379": redis.url})
    with case("the connector of the page writes and deletes hashes"), bench.pipe("users", config) as pipe:
        pipe.deliver((7, {"name": "a\r\nb"}), (8, {"n": 1}), (7, {"age": 3}), (8, None), (9, {n: n for n in range(3900)}))
        equal([redis.call("HGETALL", f"users:{key}") for key in (7, 8)], [{"name": "a\r\nb", "age": "3"}, {}], "the hashes")
        equal(redis.call("HLEN", "users:9"), 3900, "the fields of the widest hash")

    for name, config, read, expected in (
        ("right", {"redis.type": "LIST"}, "LRANGE right 0 -1", ["a", "a"]),
        ("left", {"redis.command": "LPUSH", "redis.key": "my-${topic}", "dedupe.id": "key"}, "LRANGE my-left 0 -1", ["a"]),
        ("members", {"redis.type": "SET"}, "SORT members ALPHA", ["a"]),
        ("scores", {"redis.type": "ZSET"}, "ZMSCORE scores a b", [3.5, None]),
        ("bare", STRINGS | {"redis.keyspace": ""}, "MGET a b", ["3.5", None]),
        ("gone", {"redis.command": "DEL", "redis.key": ""}, "MGET a b", [None, None]),
    ):
        with case(f"three values and a tombstone with {config}"), bench.pipe(name, base | config) as pipe:
            pipe.deliver(("a", 1), ("b", 2), ("a", 3.5), ("b", None))
            equal(redis.call(*read.split()), expected, read)

    with (
        case("copies are counted, and a tombstone for a stream is a bad record"),
        bench.pipe("counted", base | JSON | {"dedupe.id": "key"} | TOLERANT) as pipe,
    ):
        pipe.deliver(("a", {"n": 1}), ("a", {"n": 1}), ("a", None))
        are_counted = lambda: all(f"dropped 1: a {each}" in str(pipe.rest.statuses(pipe.name)) for each in ("copy", "bad record"))
        pipe.rest.wait_until(pipe.name, are_counted, "the notices")

    with (
        case("the setting or a header lets a key expire"),
        bench.pipe("brief", base | STRINGS | {"redis.key.ttl": "1000"}) as pipe,
    ):
        pipe.send(("a", 1))
        pipe.deliver(("b", 1), header="redis.key.ttl=5000")
        equal([round(redis.call("TTL", f"brief:{key}"), -3) for key in "ab"], [1000, 5000], "the seconds")

    config = of_custenborder(redis) | JSON | {"dedupe.id": "field:id"}
    with (
        case("Custenborder's class uses database 1; with dedupe, a replay repeats no tombstone"),
        bench.pipe("cache", config) as pipe,
    ):
        pipe.deliver(("a", {"id": 1}), ("a", None), ("a", {"id": 2}), ("a", {"id": 1}))
        pipe.replay()
        equal(redis.call("GET", "a", database=1), '{"id":2}', "the value")


def refusals(bench: Bench, redis: Redis, base: dict[str, str]) -> None:
    config = base | JSON | TOLERANT | {"redis.type": "HASH", "dedupe.id": "field:id"}
    with case("bad records become dead letters, and do not use up their id"), bench.pipe("mixed", config) as pipe:
        redis.call("SET", "mixed:taken", "text")
        pipe.deliver(("taken", {"id": 1}), ("a", {"id": 1}), ("flat", 5), ("b", {"id": 1}))
        equal((pipe.dead_keys(), redis.call("KEYS", "mixed:?")), (["flat", "taken"], ["mixed:a"]), "dead letters and keys")

    with bench.pipe("events", base | JSON | TOLERANT) as pipe:

        def has_all() -> None:
            pipe.deliver()
            equal((redis.call("XLEN", "events"), pipe.dead_keys()), (pipe.count, []), "entries and dead letters")

        with case("a collection of another type fails the task"):
            redis.call("SET", "events", "text")
            pipe.send(("", {"n": 1}))
            pipe.fails("WRONGTYPE")
            redis.call("DEL", "events")
            pipe.restart()
            has_all()

        with case("the task waits while Redis is full"):
            redis.call("CONFIG", "SET", "maxmemory", 1)
            pipe.send(("", {"n": 2}))
            pipe.waits("OOM")
            redis.call("CONFIG", "SET", "maxmemory", 0)
            has_all()

        with case("the task waits while Redis is away"):
            with redis.away(redis.kill):
                pipe.send(("", {"n": 3}))
                pipe.waits_for(redis.bootstrap)
            has_all()

        with case("the task waits for a replica"):
            pipe.restart({"redis.wait.replicas": "1", "redis.wait.timeout": "3000"})
            pipe.send(("", {"n": 4}))
            pipe.waits("0 of 1 replicas")
            with Redis({"replicaof": f"127.0.0.1 {redis.port}", "masterauth": redis.password}) as replica:
                has_all()
                equal(replica.call("XLEN", "events"), 4, "the entries of the replica")

    config = base | JSON | TOLERANT | {"redis.type": "JSON"}
    with case("a server without the module for JSON fails the task"), bench.pipe("documents", config) as pipe:
        pipe.send(("a", {}))
        pipe.fails("help: .*module for JSON")


def logins(bench: Bench, redis: Redis, base: dict[str, str]) -> None:
    password = secrets.token_hex(16)
    with (
        case("a missing login, a wrong password and a missing right fail the task"),
        bench.pipe("rights", base | {"redis.uri": f"redis://{redis.bootstrap}"}) as pipe,
    ):
        pipe.send(*[(n, n) for n in range(20)])
        pipe.fails("NOAUTH.*help: correct the user")
        pipe.restart({"redis.username": "app", "redis.password": password})
        true(password not in pipe.fails("WRONGPASS") + bench.worker.log.read_text(), "the password is shown")
        redis.call("ACL", "SETUSER", "app", "on", f">{password}", "~rights:*", "+eval")
        pipe.restart()
        pipe.fails("help: allow the user")
        redis.call("ACL", "SETUSER", "app", "+set")
        pipe.restart()
        pipe.deliver()
        equal(redis.call("GET", "rights:7"), "7", "the value")

    config = base | {"redis.uri": f"redis://app:{password}@{redis.bootstrap}", "redis.type": "LIST"}
    with case("with dedupe, a missing right neither repeats a record nor omits its expiry"):
        redis.call("ACL", "SETUSER", "app", "~queue", "~milena:dedupe:*", "+rpush", "+get", "-set")
        with bench.pipe("queue", config | {"dedupe.id": "offset", "redis.key.ttl": "1000"}) as pipe:
            pipe.send(("a", 1))
            for right in ("+set", "+expire"):
                pipe.fails("help: allow the user")
                redis.call("ACL", "SETUSER", "app", right)
                pipe.restart()
            pipe.deliver()
        equal((redis.call("LLEN", "queue"), round(redis.call("TTL", "queue"), -3)), (1, 1000), "the length and the seconds")


def certificates(bench: Bench, redis: Redis, authority: Authority, port: int) -> None:
    """The server demands a certificate of its clients."""
    identity, url = authority.identity("client"), f"rediss://:{redis.password}@127.0.0.1:{port}"
    key, certificate, store, trusted = (str(identity.with_suffix(kind)) for kind in (".key", ".certificate", ".p12", ".jks"))
    config = of_redis(redis) | STRINGS | {"redis.uri": url, "redis.key.file": key, "redis.key.cert": certificate}
    with case("TLS needs the authority, or redis.insecure"), bench.pipe("pem", config) as pipe:
        pipe.send(("a", 1))
        pipe.fails("not in the trust store")
        pipe.restart({"redis.insecure": "true"})
        pipe.deliver()
        pipe.restart({"redis.insecure": "false", "redis.cacert": str(authority.certificate)})
        pipe.deliver(("b", 2))
        equal(redis.call("MGET", "pem:a", "pem:b"), ["1", "2"], "the values")

    with case("TLS with the stores of Custenborder's class"):
        password = secrets.token_hex(16)
        openssl("pkcs12", "-export", "-in", identity, "-out", store, "-passout", f"pass:{password}")
        processes.run(
            [
                "keytool",
                "-importcert",
                "-noprompt",
                "-file",
                authority.certificate,
                "-keystore",
                trusted,
                "-storetype",
                "JKS",
                "-storepass",
                password,
            ]
        )
        config = of_custenborder(redis) | {"redis.hosts": f"127.0.0.1:{port}", "redis.ssl.enabled": "true"}
        for kind, path in (("keystore", store), ("truststore", trusted)):
            config |= {f"redis.ssl.{kind}.path": path, f"redis.ssl.{kind}.password": password}
        with bench.pipe("stores", config) as pipe:
            pipe.deliver(("stored", 1))
            equal(redis.call("GET", "stored", database=1), "1", "the value")

    config = {"connector.class": "FileStreamSink", "file": "private", "dedupe.id": "key", "dedupe.redis.url": url}
    for kind, file in (("keystore", identity), ("truststore", authority.certificate)):
        config |= {f"dedupe.redis.ssl.{kind}.location": str(file), f"dedupe.redis.ssl.{kind}.type": "PEM"}
    with case("TLS for the ids of another sink"), bench.pipe("private", config) as pipe:
        pipe.deliver(("a", 1), ("a", 2))
        equal(pipe.lines(), ["1"], "the file")
