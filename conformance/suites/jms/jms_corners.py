"""JMS where it meets other features: moves, topics in a store, mirrors, and a server without descriptors."""

import contextlib
import itertools
import socket
from typing import Any

from harness import processes, scenes
from harness.checks import equal, guaranteed, true
from harness.jms.remote import TRANSACTED, WAIT_MS, Jvm, browsed, rest, send, thrown
from harness.jms.servers import Server, served, until
from harness.nodes import brokers, moves
from harness.nodes.clusters import Cluster
from harness.nodes.diskless import DisklessCluster
from harness.nodes.links import Link
from harness.nodes.secured_clusters import USERS, SecuredCluster
from harness.nodes.tiers import TIERED, local_segments
from harness.security import protection
from suites.jms.jms_faults import Application

MILENA_ONLY = "needs Milena's commands, diskless topics and links"
HASTY = {"offsets.topic.replication.factor": 1, "broker.session.timeout.ms": 3000, "broker.heartbeat.interval.ms": 300}


def run(world):
    with Jvm() as jvm:
        scenes.play([new_queues, moved, unavailable, lagging, opened_in_outage, stored, mirrored, hidden_group, descriptors], jvm)


def new_queues(jvm: Jvm) -> None:
    """the first message to a new queue is accepted, although not every broker knows its topic yet"""
    with (
        Cluster(["milena"] * 3, (), combined=3) as cluster,
        Server(cluster.bootstrap) as server,
        jvm.session(server.url) as plain,
        jvm.session(server.url, TRANSACTED) as transacted,
    ):
        for at in range(40):
            send(plain, plain.createQueue(f"plain{at}"), "first")
            send(transacted, transacted.createQueue(f"transacted{at}"), "first"), transacted.commit()
        equal(server.said("has been deleted"), [], "the warnings")


def moved(jvm):
    """new topics work at once, and while they move from broker to broker, a transacted relay loses and repeats nothing"""
    with Cluster(["milena"] * 3, ()) as cluster, Server(cluster.bootstrap, {"topic.replication.factor": 1}) as server:
        producer, relay = (Application(server.scratch, server.url, *words) for words in (("count", "in"), ("relay", "in", "out")))
        with jvm.session(server.url) as session:
            for at in range(30):
                send(session, session.createQueue(f"new{at}"), "at once")
        until(lambda: server.subscription("queue.out"), "messages pass")
        for topic, node in itertools.product(("in", "out", "_amqp_state"), server.milena("node", "list", "-o", "name").split()):
            server.milena("partition", "reassign", f"{topic}-0={node}")
            goal = len(producer.lines()) + 50
            until(lambda goal=goal: len(producer.lines()) > goal, "messages pass")
        processes.kill(producer.process)
        relayed = lambda: [it["payload"] for it in server.records("out")]
        until(lambda: {*producer.lines()} <= {*relayed()}, "all messages arrive")
        processes.kill(relay.process)
        guaranteed(relayed()[: len(producer.lines())], producer.lines(), "the relayed messages")
        true(not server.said("is rejected"), "no client has had an error")


def keep_state_on_first(cluster: Cluster) -> None:
    for topic in ("__consumer_offsets", "__transaction_state", "_amqp_state"):
        cluster.create_topic(topic, [[1]], cleanup_policy="compact")


def unavailable(jvm: Jvm) -> None:
    """a queue without a leader, or with too few in-sync replicas, holds up only its own commits, until it returns"""
    with Cluster(["milena"] * 2, ("milena",), overrides=HASTY) as cluster, contextlib.ExitStack() as stack:
        keep_state_on_first(cluster)
        for topic, replicas in (("healthy", [1]), ("leaderless", [2]), ("short", [1, 2])):
            cluster.create_topic(topic, [replicas], retention_ms=-1, min_insync_replicas=len(replicas))
        server = stack.enter_context(Server(cluster.broker(1).bootstrap))
        hasty = jvm.own.factory(f"{server.url}?jms.requestTimeout=2000").createConnection()
        waiting = {name: hasty.createSession(TRANSACTED) for name in ("leaderless", "short")}
        for name, session in waiting.items():
            send(session, session.createQueue(name), "late")
        with cluster.down(cluster.broker(2)):
            until(lambda: all(server.said(f"the topic {name} has a partition") for name in waiting), "the log says so")
            for session in waiting.values():
                true("discharge" in thrown(session.commit), "the commit waits")
            with jvm.session(server.url, TRANSACTED) as session:
                session.createConsumer(session.createQueue("leaderless"))
                send(session, queue := session.createQueue("healthy"), "one"), session.commit()
                equal(session.createConsumer(queue).receive(WAIT_MS).getText(), "one", "the message of another queue")
                session.commit()
        with jvm.session(server.url) as session:
            for name in waiting:
                guaranteed(session.createConsumer(session.createQueue(name)).receive(WAIT_MS).getText(), "late", name)


def lagging(jvm: Jvm) -> None:
    """replicas that are online but behind make a queue unavailable only if it has fewer than min.insync.replicas in sync"""
    with Cluster(["milena"] * 2, ("milena",), overrides=HASTY) as cluster, contextlib.ExitStack() as stack:
        keep_state_on_first(cluster)
        for topic, needed in (("enough", 1), ("short", 2)):
            settings = {"min_insync_replicas": needed, "leader_replication_throttled_replicas": "*"}
            moves.ballast(cluster, topic, [[1]], retention_ms=-1, **settings)
        server = stack.enter_context(Server(cluster.broker(1).bootstrap))
        waiting = jvm.own.factory(f"{server.url}?jms.requestTimeout=2000").createConnection().createSession(TRANSACTED)
        session = stack.enter_context(jvm.session(server.url, TRANSACTED))
        for each, name in ((waiting, "short"), (session, "enough")):
            send(each, each.createQueue(name), "last")
        throttle = lambda rate: server.milena("config", "set", "broker", 1, f"leader.replication.throttled.rate={rate}")
        throttle(1000)
        server.milena("partition", "reassign", "enough-0=1,2", "short-0=1,2")
        until(lambda: server.said("the topic short has a partition"), "the log says so")
        true("discharge" in thrown(waiting.commit), "the commit waits")
        session.commit()
        last = lambda topic: server.records(topic)[-1]["payload"]
        equal((last("enough"), server.said("the topic enough has a partition")), ("last", []), "the other queue")
        cluster.await_partitions("short", lambda it: (len(it.replicas), len(it.in_sync)) == (2, 1), 1, "still behind")
        throttle(10**9)
        until(lambda: last("short") == "last", "the commit ends")


def opened_in_outage(jvm: Jvm) -> None:
    """with authentication, opening an unavailable queue holds up no connection, also if the outage is older than the server"""
    with SecuredCluster(["milena"] * 2, ("milena",), overrides=HASTY) as cluster, contextlib.ExitStack() as stack:
        keep_state_on_first(cluster)
        for topic, broker in (("healthy", 1), ("away", 2)):
            cluster.create_topic(topic, [[broker]], retention_ms=-1)
        login = ("admin", USERS["admin"])
        server = stack.enter_context(Server(cluster.broker(1).bootstrap, protection.client(cluster.authority, "PLAIN", *login)))
        with jvm.session(server.url, login=login) as session:
            send(session, queue := session.createQueue("away"), "done", "open")
            send(session, topic := session.createTopic("away"), "earlier")
            session.createConsumer(queue).receive(WAIT_MS)

        def opened() -> tuple[Any, list[Any]]:
            connection = jvm.own.factory(f"{server.url}?jms.requestTimeout=20000&jms.clientID=shop").createConnection(*login)
            connection.start()
            session = connection.createSession()
            links = [session.createConsumer(queue), session.createConsumer(topic), session.createProducer(topic)]
            send(session, healthy := session.createQueue("healthy"), "one")
            equal(session.createConsumer(healthy).receive(WAIT_MS).getText(), "one", "the message of another queue")
            return session, links

        with cluster.down(cluster.broker(2)):
            opened()
            with server.away():
                pass
            session, (consumer, subscriber, producer) = opened()
            true("is unavailable" in thrown(session.createDurableConsumer, topic, "new"), "a new subscription is rejected")
            true("is unavailable" in thrown(browsed, session, queue), "a browser does not find the queue empty")
        producer.send(session.createTextMessage("later"))
        guaranteed([it.receive(WAIT_MS).getText() for it in (consumer, subscriber)], ["open", "later"], "the next messages")


def stored(jvm):
    """a backlog that is only in the store arrives in its order, from a tiered topic and from a diskless one"""
    texts = [f"{at}{'.' * 1000}" for at in range(30)]
    with DisklessCluster(1) as cluster, Server(cluster.bootstrap) as server, jvm.session(server.url, TRANSACTED) as session:
        for mode in ("tiered", "diskless"):
            queue = session.createQueue(mode)
            browsed(session, queue)
            server.milena("topic", "storage", mode, mode)
            cluster.configure(mode, **TIERED | {"internal_segment_bytes": 20_000})
            for at in range(0, len(texts), 5):
                send(session, queue, *texts[at : at + 5]), session.commit()
            until(lambda mode=mode: 0 not in local_segments(cluster.broker(1), mode), "the first segment leaves the disk")
        with server.away():
            pass
        with jvm.session(server.url) as reading:
            for mode in ("tiered", "diskless"):
                consumer = reading.createConsumer(reading.createQueue(mode))
                guaranteed([consumer.receive(WAIT_MS).getText() for _ in texts], texts, f"the messages of the {mode} topic")
                equal(server.subscription(f"queue.{mode}")["lost"], 0, "the lost messages")


def mirrored(jvm):
    """behind a link, the server waits for the promotion of its state; then queues and subscriptions continue where they were"""
    with served(brokers.Milena) as (source, old), brokers.Milena() as target:
        with jvm.session(old.url, client_id="shop") as session:
            queue, topic, left = session.createQueue("orders"), session.createTopic("news"), session.createQueue("left")
            namesake, archive = session.createQueue("namesake"), session.createDurableConsumer(topic, "archive")
            for destination in (queue, topic, left, namesake):
                send(session, destination, 1, 2, 3)
            for consumer in (archive, *map(session.createConsumer, (queue, left, namesake))):
                consumer.receive(WAIT_MS)
        old.stop()
        kept = ("--config", "retention.ms=-1", "-b", target.bootstrap)
        processes.run([brokers.Milena.binary(), "topic", "create", "namesake", *kept])
        processes.run([brokers.Milena.binary(), "produce", "namesake", "-b", target.bootstrap], b"a\nb\n")
        link = Link(target).create(source, "--topics", "orders,news,_amqp_state")
        until(lambda: "_amqp_state" in link.do("describe"), "the mirrors exist")
        with Waiting(target.bootstrap) as new:
            true(new.state() == "starting" and not new.said("is active"), "it takes no clients")
            link.do("promote", "_amqp_state", "news")
            until(lambda: new.state() == "active", "it becomes active")
            with jvm.session(new.url, client_id="shop") as session:
                consumer = session.createConsumer(queue)
                guaranteed((rest(consumer), rest(session.createDurableConsumer(topic, "archive"))), (["2", "3"],) * 2, "the rest")
                whole = session.createConsumer(namesake)
                guaranteed(sum(bool(whole.receive(WAIT_MS)) for _ in "ab"), 2, "the messages of a topic that is no mirror")
                refusal = thrown(send, session, queue, "early")
                true("read-only mirror" in refusal, f"the refusal: {refusal}")
                link.do("promote", "orders")
                send(session, queue, 4), send(session, left, "new")
                guaranteed((rest(consumer), browsed(session, left)), (["4"], ["new"]), "the messages after the promotion")


def hidden_group(jvm):
    """finished records stay for a group of Kafka whose coordinator is down, which no broker lists"""
    overrides = {"offsets.topic.replication.factor": 1, "offsets.topic.num.partitions": 2, "broker.session.timeout.ms": 3000}
    with Cluster(["milena"] * 2, ("milena",), overrides=overrides | {"broker.heartbeat.interval.ms": 300}) as cluster:
        cluster.create_topic("__consumer_offsets", [[1], [2]], cleanup_policy="compact")
        for topic in ("_a_state", "__transaction_state"):
            cluster.create_topic(topic, [[2]], cleanup_policy="compact")
        # By their hash codes, the group b belongs to the first partition, and the group a to the second.
        settings = {"group.id": "a", "trim.age.ms": 0, "topic.replication.factor": 2}
        with Server(cluster.broker(2).bootstrap, settings) as server, jvm.session(server.url) as session:
            send(session, queue := session.createQueue("read.twice"), *range(4))
            server.milena("group", "reset", "b", "--topic", "read.twice", "--to-offset", 2, "--execute")
            first = lambda: [it["offset"] for it in server.records("read.twice")][:1]
            with cluster.down(cluster.broker(1)):
                rest(session.createConsumer(queue))
                until(lambda: server.said("some groups have no coordinator") or first() == [], "the server has looked")
                guaranteed(first(), [0], "the first record")
            until(lambda: first() == [2], "the group holds the rest")


class Waiting(Server):
    def is_ready(self):
        return self.said("until `milena link promote`")


class Limited(Server):
    def command(self):
        return ["prlimit", "--nofile=128", *super().command()]


def descriptors(jvm):
    """more connections than the server has descriptors hold up no client that is connected"""
    with brokers.Milena() as node, Limited(node.bootstrap) as server, jvm.session(server.url, TRANSACTED) as session:
        with contextlib.ExitStack() as others:
            for _ in range(200):
                others.enter_context(socket.create_connection(("127.0.0.1", server.port)))
            until(lambda: server.said("additional clients are rejected"), "the log says so")
            queue = session.createQueue("crowded")
            send(session, queue, "one"), session.commit()
            equal(session.createConsumer(queue).receive(WAIT_MS).getText(), "one", "the message")
        with jvm.session(f"failover:({server.url})") as later:
            send(later, queue, "two")
