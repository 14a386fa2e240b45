"""JMS as a part of the product: docs/jms.md with a Spring application, `--all`, logins and rights, the console, a backup."""

import os
import re
import shutil
import socket

from harness import processes, scenes
from harness.checks import equal, guaranteed, true
from harness.clients.maven import Project
from harness.connect.examples import Terminal
from harness.jms.remote import TRANSACTED, WAIT_MS, Jvm, await_end, browsed, rest, send, thrown
from harness.jms.servers import Server, until
from harness.nodes import brokers, kafka
from harness.nodes.tiers import TieredCluster
from harness.nodes.whole import ADMIN, Secured, Whole

MILENA_ONLY = "tests Milena's services together"


def run(world):
    with Jvm() as jvm:
        scenes.play([spring, found, beside_another, secured, disconnected, restored, blind, kept], world, jvm)


def moved_application(scratch, url):
    """The application for ActiveMQ, with the changes of the page."""
    project = Project("spring/jms")
    project.sources, project.built = shutil.copytree(project.sources, scratch / "application"), scratch / "built"
    (changes,) = re.findall(r"(?s)```diff\n(.*?)```", (brokers.ROOT / "docs/jms.md").read_text())
    true(len(changes.splitlines()) <= 10, "the page needs ten lines")
    for name, body in re.findall(r"(?m)^# (\S+)\n((?:[-+ ].*\n)+)", changes):
        (file,) = project.sources.rglob(name)
        old, new = ("".join(line[1:] for line in body.splitlines(True) if line[0] in kept) for kept in (" -", " +"))
        true(old.strip() in file.read_text(), f"{name} has {old}")
        file.write_text(file.read_text().replace(old.strip(), new.strip().replace("amqp://localhost:5672", url)))
    project.make()
    return project


def spring(world, jvm):
    """the changes of the page move a Spring application from ActiveMQ, and its commands show what it has done"""
    with Whole() as node:
        count, project = world.amount(10_000, 300), moved_application(node.scratch, node.start().addresses["amqp"])
        lines = processes.run(project.java("application.Application", count), seconds=1800).decode().splitlines()
        own = sorted(line for line in lines if re.fullmatch(r"bill for \w+|poison|WHY|\d+ in order", line))
        equal(own, [f"{count} in order", "WHY", "bill for flaky", "bill for tea", "poison"], "what it has printed")
        with jvm.session(node.addresses["amqp"]) as session:
            send(session, session.createQueue("invoices"), "one", "two")
        Terminal(node, {"PATH": os.environ["PATH"]}).follow("jms-look")


def found(world, jvm):
    """with --all, the server leaves no trace until a client comes; then doctor and the console find it"""
    with Whole() as node:
        node.start().until("an AMQP server runs at", "doctor", "--all")
        true("_amqp_state" not in node.milena("topic", "list", "--internal"), "there is no state yet")
        with jvm.session(node.addresses["amqp"]) as session:
            send(session, session.createQueue("dlq.<b>bold"), "one")
        node.until("1 queue with dead letters", "doctor")
        processes.wait_until(lambda: "/jms" in node.page(""), 60, "the console has a place for JMS", pause=0.2)
        true("dlq.&lt;b&gt;bold" in node.page("/jms"), "the list has the name as text")
        page = node.page("/jms/destination?name=dlq.%3Cb%3Ebold")
        true("it has no consumer" in page and "purge-destination" in page, "the page says why, and offers a purge")
        purge = lambda form: node.page("/change/purge-destination?name=dlq.%3Cb%3Ebold", "/api", form)
        true("drops up to 1 message" in (preview := purge("")), f"the preview has the loss: {preview}")
        purge("confirm=1")
        node.until("and no trouble", "doctor", "--all")
        node.milena("topic", "create", "theirs", "--config", "retention.ms=7d")
        with jvm.session(node.addresses["amqp"]) as session:
            send(session, session.createQueue("theirs"), "one")
            node.until("milena topic alter theirs --config retention.ms=-1", "doctor")
            node.milena("topic", "alter", "theirs", "--config", "retention.ms=-1")
            node.until("and no trouble", "doctor", "--all")
            with Server(node.bootstrap, {"group.id": "second"}) as second, jvm.session(second.url) as other:
                browsed(other, other.createQueue("theirs"))
                node.until("that several groups of servers deliver", "doctor")


def beside_another(world, jvm):
    """--all also starts while another broker has the port, unless the settings ask for the server by name"""
    with socket.create_server(("127.0.0.1", 0)) as other, Whole() as node:
        (node.scratch / "amqp.properties").write_text(f"listener={other.getsockname()[1]}\n")
        node.arguments += ["--override", "milena.amqp.config=amqp.properties"]
        true("amqp     not started" in node.start().said() and "cannot listen" in node.said(), "the node says so")
        processes.stop(node.process, 60)
        node.arguments += ["--override", f"milena.amqp.listener=127.0.0.1:{other.getsockname()[1]}"]
        true("the AMQP server cannot start" in str(failure(node.start)), "the node ends")


def failure(work):
    try:
        work()
    except processes.Overdue as error:
        return error


def with_user(node):
    """Starts a secured node with the user ann. Returns the URL for JMS, and her password."""
    node.start().milena("security", "grant")
    node.milena("user", "set", "ann", "--password-file", "/dev/stdin", *ADMIN, stdin=(password := node.scratch.name).encode())
    store, authority = node.scratch / "trust.p12", node.scratch / "security/authority.pem"
    processes.run(["keytool", "-importcert", "-noprompt", "-file", authority, "-keystore", store, "-storepass", password])
    return f"{node.addresses['amqp']}?transport.trustStoreLocation={store}&transport.trustStorePassword={password}", password


def secured(world, jvm):
    """with TLS and logins, each user has the rights of their own ACLs, and loses them while connected"""
    with Secured() as node:
        node.add("localhost", {"milena.audit.kinds": "login"})
        url, password = with_user(node)
        true(url.startswith("amqps://"), "the listener has TLS")
        for login in ((), ("ann", "wrong")):
            true("JMSSecurity" in thrown(jvm.connection, url, None, login), f"the login {login} is refused")
        allow = lambda *words: node.milena("acl", "allow", *words, "--topic", "shop.", "--prefix", *ADMIN)
        with jvm.session(url, login=("ann", password)) as session:
            queue = session.createQueue("shop.orders")
            for lacking, grant in (
                ("lacks the Write permission", ("ann", "write")),
                ("the server's own user", ("amqp", "all")),
                ("lacks the Create permission", ("ann", "create")),
            ):
                refusal = thrown(session.createProducer, queue)
                true(refusal.startswith("JMSSecurityException") and lacking in refusal, refusal)
                allow(*grant)
            send(session, queue, "one")
            anonymous = session.createProducer(None)
            true("the Write" in thrown(anonymous.send, session.createQueue("payroll"), session.createMessage()), "no detour")
            true("Read permission" in thrown(session.createBrowser(queue).getEnumeration), "browsing is reading")
            allow("ann", "read")
            consumer = session.createConsumer(queue)
            equal(consumer.receive(WAIT_MS).getText(), "one", "the message")
            true(
                '"user": "ann"' in node.until("ann", "jms", "describe", "shop.orders", "-o", "json", *ADMIN), "the user is shown"
            )
            node.milena("acl", "deny", "ann", "read", "--topic", "shop.orders", *ADMIN)
            await_end(consumer)
        node.until("amqp.queue.shop.orders", "group", "list", *ADMIN)


def disconnected(world, jvm):
    """a new password ends the connections of the old one, and `user disconnect` keeps those of a valid one"""
    with Secured() as node:
        url, password = with_user(node)
        with jvm.session(url, login=("ann", password)) as session:
            node.milena("user", "disconnect", "ann", *ADMIN)
            node.until('"connections": 1', "user", "disconnect", "ann", "--dry-run", "-o", "json", *ADMIN)
            equal(thrown(session.createTemporaryQueue), "nothing", "the connection of a valid password")
            node.milena("user", "set", "ann", "--password-file", "/dev/stdin", *ADMIN, stdin=password[::-1].encode())
            until(lambda: thrown(session.createTemporaryQueue) != "nothing", "the connection ends")
        true("JMSSecurity" in thrown(jvm.connection, url, None, ("ann", password)), "the old password is refused")


def blind(world, jvm):
    """without the rights to describe, the server deletes nothing, and an unknown retention does not pass for harmless"""
    with Secured() as node:
        node.add("localhost.services/amqp", {"trim.age.ms": 0})
        url, password = with_user(node)
        node.milena("topic", "create", "shop.theirs", "--config", "retention.ms=-1", *ADMIN)
        for user in ("ann", "amqp"):
            node.milena("acl", "allow", user, "all", "--topic", "shop.", "--prefix", *ADMIN)
        node.milena("acl", "deny", "amqp", "describe", "--cluster", *ADMIN)
        node.milena("topic", "create", "shop.hidden", *ADMIN)
        node.milena("acl", "deny", "ann", "describe-configs", "--topic", "shop.theirs", *ADMIN)
        node.milena("acl", "deny", "*", "describe-configs", "--topic", "shop.hidden", *ADMIN)
        node.milena("acl", "allow", "ann", "describe", "--cluster", *ADMIN)
        with jvm.session(url, login=("ann", password)) as session:
            rejection = thrown(send, session, session.createQueue("shop.hidden"), "one")
            true("the retention of the topic shop.hidden is unknown" in rejection, rejection)
            send(session, session.createQueue("shop.theirs"), "one")
            send(session, queue := session.createQueue("shop.own"), "one")
            rest(session.createConsumer(queue))
        until(lambda: "needs the Describe permission on the cluster" in node.said(), "the log says why nothing is deleted")
        guaranteed(node.milena("consume", "shop.own", "--from-beginning", "--exit-at-end", *ADMIN), "one\n", "the topic")
        login = f'org.apache.kafka.common.security.scram.ScramLoginModule required username="ann" password="{password}";'
        shutil.copy(node.scratch / ADMIN[1], node.scratch / "security/ann.properties")
        node.add("ann", {"sasl.mechanism": "SCRAM-SHA-512", "sasl.jaas.config": login})
        node.until("the retention of JMS's topics", "doctor", "--command-config", "security/ann.properties")


def kept(world, jvm):
    """finished records stay for a share group, and until the backup has them"""
    overrides = {"milena.backup.topics": "saved"}
    with (
        TieredCluster(["milena"], overrides=overrides) as cluster,
        Server(cluster.bootstrap, {"trim.age.ms": 0}) as server,
        jvm.session(server.url) as session,
    ):
        queues = {name: session.createQueue(name) for name in ("saved", "shared", "free")}
        for queue in queues.values():
            send(session, queue, *range(4))
        first = lambda name: [it["offset"] for it in server.records(name)][:1]
        kafka.tool(
            *("kafka-share-groups", "--bootstrap-server", cluster.bootstrap, "--group", "workers", "--topic", "shared"),
            *("--reset-offsets", "--to-offset", 1, "--execute"),
        )
        server.milena("backup")
        away = cluster.store.root.rename(cluster.store.root.with_name("away"))
        cluster.store.root.touch()
        send(session, queues["saved"], 4, 5)
        for queue in queues.values():
            rest(session.createConsumer(queue))
        until(lambda: first("free") == [] and first("shared") == [1], "the records that nobody needs are deleted")
        guaranteed(first("saved"), [4], "the first record while the store is away")
        cluster.store.root.unlink(), away.rename(cluster.store.root)
        server.milena("backup")
        until(lambda: first("saved") == [], "saved records are deleted")


def restored(world, jvm):
    """a backup restores the queues and subscriptions with the messages that were open"""
    with TieredCluster(["milena"], overrides={"milena.backup.topics": "orders,news"}) as cluster:
        with Server(cluster.bootstrap) as server:
            with jvm.session(server.url, TRANSACTED, "shop") as session:
                queue, topic = session.createQueue("orders"), session.createTopic("news")
                session.createDurableConsumer(topic, "archive").close()
                send(session, queue, 1, 2, 3), send(session, topic, 4), session.commit()
                session.createConsumer(queue).receive(WAIT_MS), session.commit()
            server.milena("backup")
        cluster.broker(1).kill()
        with TieredCluster(["milena"], store=cluster.store) as new:
            processes.run([brokers.Milena.binary(), "restore", "--from", f"file://{cluster.store.root}", "-b", new.bootstrap])
            with Server(new.bootstrap) as server, jvm.session(server.url, client_id="shop") as session:
                found = browsed(session, queue), rest(session.createDurableConsumer(topic, "archive"))
                guaranteed(found, (["2", "3"], ["4"]), "the open messages")
