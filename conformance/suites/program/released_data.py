"""What each release has stored opens whole with the program under test, after a clean stop and after kill -9.

The suite `backup` has the backups and diskless topics of a release, and `cluster_upgraded` upgrades clusters under load.
"""

import contextlib
import json
import secrets

from harness import processes, scenes
from harness.checks import case, equal, guaranteed, titled, true
from harness.clients import by_hand, kcat
from harness.jms.remote import WAIT_MS, Jvm, rest, send
from harness.jms.servers import Server
from harness.nodes import earlier, kafka
from harness.nodes.links import SECONDS, Link, Transactions, attempt, committed, lines, milena
from harness.rules import buses
from suites.program.released_fields import SETTINGS

MILENA_ONLY = "opens the data of Milena's releases"
ACLS = {key: SETTINGS[key] for key in ("authorizer.class.name", "super.users")}
PRODUCER = 7_000


def run(world):
    first_stored = {"7240ed5a": [logs, metadata], "dd95feba": [schemas, connectors, bus], "b47cef9f": [link, jms]}
    stored = []
    for commit, new in first_stored.items():
        stored += new
        for ending in ("stop", "kill"):
            with titled(f"{commit}, {ending}"):
                upgrade(world, commit, ending, scenes.chosen(*stored))


def upgrade(world, commit, ending, chosen):
    """Each scene stores its data, yields for the upgrade, and then checks. It adds the processes that it starts to `programs`."""
    node = world.Node(overrides=ACLS)
    if schemas in chosen:
        node.overrides["milena.registry.listener"] = f"127.0.0.1:{processes.free_port()}"
    with case("the nodes start, and all was tried"), contextlib.ExitStack() as stack:
        programs = [node]
        stack.callback(lambda: [program.close() for program in programs])
        playing = {scene: scene(world, node, programs) for scene in chosen}
        stack.callback(lambda: [steps.close() for steps in playing.values()])
        with earlier.programs(commit):
            node.start()
            for steps in playing.values():
                next(steps)
        for program in reversed(programs):
            getattr(program, ending)()
        for program in programs:
            program.start()
        for scene, steps in playing.items():
            with case(scenes.title(scene)):
                next(steps, None)
        with case("the node reports no loss"):
            equal(node.said("records-lost") + node.said("journal-damaged"), [], "lines of its log")


def answer(node, *words):
    return json.loads(milena(node, *words, "-o", "json"))


def logs(world, node, programs):
    """records, deleted records, transactions, a producer's sequence and a group's offsets"""
    milena(node, "topic", "create", "orders", "bills", "once", "--partitions", "1")
    for codec in ("none", "gzip", "snappy", "lz4", "zstd"):
        kcat.produce(node, "orders", lines(100), "-z", codec, "-k", codec, "-H", "a=b")
    milena(node, "partition", "delete-records", "orders-0=150")
    milena(node, "consume", "orders", "--group", "readers", "--from-beginning", "--exit-at-end")
    with Transactions(node) as hand:
        hand.do(
            "open a billing 60000", "begin a", "send a bills 0 paid", "commit a", "begin a", "send a bills 0 unpaid", "abort a"
        )
    batch = by_hand.batch(b"once", PRODUCER, 0, 0)
    equal(by_hand.Partition(node, "once", has_zone=False).produce(batch), [(0, 0)], "the first attempt")
    read = lambda: kcat.consume(node, "orders", format="%o %T %k %h %s\n")
    before = read()
    equal(len(before), 350, "records")
    yield
    guaranteed(read(), before, "records")
    guaranteed(committed(node, "bills"), [b"0 0 paid"], "committed records")
    guaranteed(by_hand.Partition(node, "once", has_zone=False).produce(batch), [(0, 0)], "the retry")
    kcat.produce(node, "orders", [b"new"])
    guaranteed(kcat.run(node, "-G", "readers", "-e", "-q", "orders").split(), [b"new"], "what the group reads")


def metadata(world, node, programs):
    """topic settings, users, ACLs and quotas"""
    (password := node.scratch / "password").write_text(secrets.token_hex(16))
    milena(node, "topic", "create", "prices", "--partitions", "3", "--config", "cleanup.policy=compact")
    milena(node, "user", "set", "ann", "--password-file", password)
    milena(node, "acl", "allow", "ann", "read", "--topic", "prices")
    milena(node, "quota", "set", "producer_byte_rate=1000000", "--user", "ann")
    tools = [["kafka-topics", "--describe", "--topic", "prices"], ["kafka-acls", "--list"]]
    tools.append(["kafka-configs", "--describe", "--entity-type", "users"])
    read = lambda: [kafka.tool(*words, "--bootstrap-server", node.bootstrap) for words in tools]
    before = read()
    yield
    guaranteed(read(), before, "what Kafka's tools show")


def schemas(world, node, programs):
    """schemas keep their ids and versions, and decode their records"""
    registry = ("--registry", f"http://{node.overrides['milena.registry.listener']}")
    fields = [{"name": "id", "type": "long"}, {"name": "item", "type": "string"}]
    (schema := node.scratch / "item.avsc").write_text(json.dumps({"type": "record", "name": "Item", "fields": fields}))
    processes.wait_until(lambda: attempt(node, "schema", "list", *registry)[0] == 0, SECONDS, "the registry", pause=0.1)
    milena(node, "schema", "register", "items-value", schema, *registry)
    milena(node, "produce", "items", "--schema", *registry, stdin=b'{"id":1,"item":"bell"}\n')
    before = answer(node, "schema", "get", "items-value", *registry)
    yield
    processes.wait_until(lambda: attempt(node, "schema", "list", *registry)[0] == 0, SECONDS, "the registry", pause=0.1)
    guaranteed(answer(node, "schema", "get", "items-value", *registry), before, "the schema")
    decoded = milena(node, "consume", "items", "--from-beginning", "--exit-at-end", "--decode", *registry)
    true('{"id":1,"item":"bell"}' in decoded, decoded)


def worker_of(node, programs):
    """The command options for the worker, which the first caller starts."""
    if not (found := [it for it in programs if it.name == "milena-connect"]):
        found.append(buses.worker(node, {"offset.flush.interval.ms": 200, "milena.files.directories": node.scratch}))
        programs.append(found[0].start())
    return "--connect", found[0].id


def connectors(world, node, programs):
    """a source and a sink go on from their offsets"""
    worker, source, sink = worker_of(node, programs), node.scratch / "in.txt", node.scratch / "out.txt"
    source.write_text("first\n")
    text = ("key.converter=StringConverter", "value.converter=StringConverter")
    milena(node, "topic", "create", "lines", "--partitions", "1")
    create = lambda name, *config: milena(node, "connector", "create", name, *config, *text, *worker)
    offsets = lambda name: attempt(node, "connector", "offsets", name, "-o", "json", *worker)[1]
    create("in", "connector.class=FileStreamSource", f"file={source}", "topic=lines")
    create("out", "connector.class=FileStreamSink", f"file={sink}", "topics=lines")
    processes.wait_until(lambda: "position" in offsets("in") and "kafka_offset" in offsets("out"), SECONDS, "commits", pause=0.1)
    yield
    with open(source, "a") as file:
        file.write("second\n")
    buses.eventually(sink.read_text, "first\nsecond\n", "the sink's file")


def bus(world, node, programs):
    """a bus keeps its rule, which delivers old and new events"""
    worker = worker_of(node, programs)
    publish = lambda id: milena(node, "bus", "publish", "shop", *worker, stdin=json.dumps(buses.event(id)).encode())
    delivered = lambda: {it.partition(b"ce_id=")[2][:3] for it in kcat.consume(node, "copies", format="%h\n")}
    milena(node, "topic", "create", "copies", "--partitions", "1")
    milena(node, "bus", "create", "shop", *worker)
    milena(node, "rule", "create", "copy", "--bus", "shop", "--pattern", '{"type":["order"]}', "--to", "copies", *worker)
    publish("old")
    buses.eventually(delivered, {b"old"}, "delivered events")
    yield
    publish("new")
    buses.eventually(delivered, {b"old", b"new"}, "delivered events")


def link(world, node, programs):
    """a link goes on copying, and its mirror can be promoted"""
    # Both have an authorizer, so that the link copies ACLs.
    programs.insert(0, source := world.Node(overrides=ACLS).start())
    milena(source, "topic", "create", "mirrored", "--partitions", "1")
    kcat.produce(source, "mirrored", lines(10))
    copying = Link(node).create(source, "--topics", "mirrored")
    copying.await_copy(source, "mirrored")
    yield
    kcat.produce(source, "mirrored", lines(10, 10))
    copying.await_copy(source, "mirrored")
    copying.do("promote")
    kcat.produce(node, "mirrored", lines(10, 20))
    guaranteed(kcat.consume(node, "mirrored"), lines(30), "records")


def jms(world, node, programs):
    """a queue and a durable subscription keep what was not received"""
    programs.append(server := Server(node.bootstrap).start())
    with Jvm() as jvm:
        with jvm.session(server.url, client_id="ann") as session:
            queue, topic = session.createQueue("jobs"), session.createTopic("news")
            session.createDurableSubscriber(topic, "daily").close()
            send(session, queue, 1, 2, 3)
            send(session, topic, 4)
        yield
        with jvm.session(server.url, client_id="ann") as session:
            for consumer, texts in [
                (session.createConsumer(session.createQueue("jobs")), ["1", "2", "3"]),
                (session.createDurableSubscriber(session.createTopic("news"), "daily"), ["4"]),
            ]:
                guaranteed([consumer.receive(WAIT_MS).getText(), *rest(consumer)], texts, "messages")
