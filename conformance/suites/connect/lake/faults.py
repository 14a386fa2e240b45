"""Stores and workers fail while the clock and the count end files. Each record has to be in exactly one file."""

import random
from collections.abc import Callable, Mapping

from harness import processes
from harness.checks import case, equal, search, true
from harness.connect import lake_readers as read
from harness.connect import workers
from harness.connect.rest import path_of
from harness.faults.store_proxy import StoreProxy
from harness.nodes import brokers
from suites.connect.lake.names import BY_FIELD
from suites.connect.lake.site import JSON, TYPED, Site, json_rows, struct, typed
from suites.connect.parts import plain

SCHEMA = struct(at={"type": "int32"}, kind={"type": "int32"})
CUTS = TYPED | {"value.converter.schemas.enable": "true", "flush.size": "50", "rotate.schedule.interval.ms": "1500"}
BY_CLOCK = {"partitioner.class": "TimeBasedPartitioner", "path.format": "HH-mm-ss", "partition.duration.ms": "2000"}


def grow(site: Site, topic: str) -> None:
    first = site.counts.get(topic, 0)
    site.produce(topic, [typed(SCHEMA, {"at": at, "kind": at % 2}) for at in range(first, first + 20)], partitions=3)


def has_each_once(site: Site, topic: str, rows: list[Mapping[str, int]]) -> None:
    equal(sorted(row["at"] for row in rows), list(range(site.counts[topic])), "the records in the files")


def of_store(site: Site, worker: workers.Worker) -> None:
    name = "shaky"
    grow(site, name)
    with (
        StoreProxy(site.server.ports["s3.port"]) as proxy,
        site.connector(name, name, site.s3(name, proxy.url) | CUTS | BY_FIELD),
    ):
        # Listings have no slash before the topic, so the last faults hit only writes.
        for fault, key in {"away": "", "slow down": "", "unanswered": "/shaky", "full": "/shaky"}.items():
            with case(f"the task waits for the store, and `milena why` names it: {fault}"):
                with proxy.failing(fault, key):
                    grow(site, name)
                    search(proxy.url, site.rest.await_trace(name, "RUNNING"))
                    why = [brokers.Milena.binary(), "why", "connector", name, "--connect", worker.id, "-b", site.node.bootstrap]
                    search(proxy.url, processes.finish(why).stdout.decode())
                site.await_end(name, name)
                site.rest.wait_until(name, lambda: "trace" not in site.rest.statuses(name)[-1], "the end of the trace")

        with case("a slow store gets every file"), proxy.failing("slow"):
            grow(site, name)
            site.await_end(name, name)

        with case("a refusal of half a batch fails the task, and a restart completes the batch"):
            with proxy.failing("denied", "1/shaky"):
                grow(site, name)
                search("help: allow", site.rest.await_trace(name, "FAILED"))
            grow(site, name)
            site.rest.call("POST", path_of(name, "tasks/0/restart"))
            site.await_end(name, name)

        with case("the broker stops while files are written, and returns"):
            with proxy.holding("/shaky"):
                grow(site, name)
                site.rest.wait_until(name, proxy.holds.is_set, "a write")
                site.node.stop()
            site.node.start()
            grow(site, name)
            site.await_end(name, name)

        with case("each record is in one file, and no upload was begun"):
            has_each_once(site, name, json_rows(site.objects(name)))
            equal(list(proxy.counts), ["GET", "PUT"], "the methods")

    wrong = site.server.secret[::-1]
    with (
        case("a wrong secret fails the task, and is not shown"),
        site.connector("wrong", name, site.s3("wrong") | {"aws.secret.access.key": wrong}),
    ):
        search("help: correct the credentials", trace := site.rest.await_trace("wrong", "FAILED"))
        true(wrong not in trace + worker.log.read_text(), "the secret is shown")
        equal(site.committed("wrong"), 0, "the offsets")


def of_topic(site: Site) -> None:
    name = "reborn"
    site.produce(name, ["old", "older"])
    with case("a topic that is created again replaces no file, until a setting allows it"):
        site.copy(name, name, site.s3(name))
        plain.milena(site.node, "topic", "delete", name, "--yes")
        del site.counts[name]
        site.produce(name, ["new"])
        for _restart in range(2):
            with site.connector(name, name, site.s3(name)):
                search("(?s)reborn-0 from offset 0 would replace.*help: write to a new", site.rest.await_trace(name, "FAILED"))
                equal((json_rows(site.objects(name)), site.committed(name)), (["old", "older"], 0), "the rows and the offset")
                site.rest.stop_failed(name)
        site.copy(name, name, site.s3(name) | {"milena.replace.files": "true"})
        equal(json_rows(site.objects(name)), ["new", "older"], "the rows")


def of_log(site: Site) -> None:
    """While no task runs, the broker loses two records, and a new leader epoch fills their offsets."""
    name = "truncated"
    lines = {"connector.class": "FileStreamSink", "file": "lines.txt"} | JSON
    site.produce(name, [0])
    with plain.losing_records(site.node, name):
        site.produce(name, [1, 2])
        site.copy("lines", name, lines)
        site.copy("one-file", name, site.s3("one-file") | {"flush.size": "3"})
        site.copy("three-files", name, site.s3("three-files"))
    site.counts[name] = 1
    site.produce(name, [3, 4, 5])

    with case("a new task goes back to the first offset that Kafka has used again, also in another kind of sink"):
        site.copy("one-file", name, site.s3("one-file"))
        equal(json_rows(site.objects("one-file")), list(range(6)), "the rows")
        site.copy("lines", name, lines)
        equal(plain.lines(site.node.scratch / "lines.txt"), list("012345"), "the lines")

    with case("it fails if a file has the name of that offset"), site.connector("three-files", name, site.s3("three-files")):
        search("from offset 1 would replace the older file \\S+0000000001", site.rest.await_trace("three-files", "FAILED"))
        equal(json_rows(site.objects("three-files")), [0, 1, 2], "the rows")


def of_workers(site: Site, kills: int, pauses: int) -> None:
    group = [site.worker({"session.timeout.ms": 3000, "heartbeat.interval.ms": 300}) for _ in range(2)]
    chance = random.Random(1)

    def grow_until(condition: Callable[[], object], what: str) -> None:
        site.rest.wait_until("bucket", lambda: grow(site, "load") or condition(), what)

    def await_delivery(by: list[workers.Worker]) -> None:
        site.rest, goal = by[0].rest, site.counts["load"] + chance.randrange(1, 60)
        places = lambda: {(each["state"], each["worker_id"]) for name in configs for each in site.rest.statuses(name)[1:]}
        grow_until(lambda: places() == {("RUNNING", worker.id) for worker in by}, "the move of the tasks")
        grow_until(lambda: all(site.committed(name) >= goal for name in configs), "further files")

    def choose_victim() -> list[workers.Worker]:
        """The worker of a task for the bucket, and then the other one."""
        await_delivery(group)
        owner = chance.choice(site.rest.statuses("bucket")[1:])["worker_id"]
        return sorted(group, key=lambda worker: worker.id != owner)

    with StoreProxy(site.server.ports["s3.port"]) as proxy, workers.running(group):
        configs = {
            "bucket": site.s3("bucket", proxy.url) | BY_FIELD,
            "disk": {"connector.class": "DirectorySink", "directory": "disk"} | BY_CLOCK,
        }
        grow(site, "load")
        for name, config in configs.items():
            group[0].rest.create({"name": name, "config": config | CUTS | {"topics": "load", "tasks.max": "3"}})

        with case(f"{kills} kills, while half of a batch is in the bucket"):
            for _ in range(kills):
                victim, survivor = choose_victim()
                with proxy.holding("1/load"):
                    grow_until(proxy.holds.is_set, "a write")
                    victim.kill()
                await_delivery([survivor])
                victim.start()

        with case(f"{pauses} times, a worker with unwritten files returns after its tasks have moved"):
            for turn in range(pauses):
                victim, survivor = choose_victim()
                # In turns, the tasks stop before their writes and before their listings.
                with proxy.failing("slow down", "" if turn % 2 else "/load"):
                    grow_until(lambda: all("trace" in each for each in site.rest.statuses("bucket")[1:]), "refused writes")
                    with victim.paused():
                        proxy.fault = None
                        await_delivery([survivor])
            await_delivery(group)

        with case("0 records are lost, 0 are there twice, and no unfinished file is left"):
            for name in configs:
                site.await_end(name, "load")
                site.rest.change(name, "stop")
            objects, files = site.objects("bucket"), site.files("disk")
            has_each_once(site, "load", json_rows(objects))
            equal(
                ([name for name in files if "/." in name], list(proxy.counts)),
                ([], ["GET", "PUT"]),
                "hidden files, and the methods",
            )
            has_each_once(site, "load", [row for content in files.values() for row in read.parquet(content)])
            print(f"       {site.counts['load']} records in {len(objects)} objects and in {len(files)} files", flush=True)
