"""What JMS promises beyond JORAM's tests, and how its messages meet Kafka's records, through Qpid JMS."""

import json
import re
import time

from harness import processes, scenes
from harness.checks import equal, guaranteed, true
from harness.jms.remote import CLIENT, TRANSACTED, WAIT_MS, Jvm, browsed, rest, send, thrown
from harness.jms.servers import Server, served, until
from harness.nodes import brokers

PERSISTENT = 2


def run(world):
    with served(world.Node, {"deliveries.max": 3}) as (_, server), Jvm() as jvm:
        about_messages = [records, bodies, names, timed, grouped, poisoned, subscriptions, temporary, refused, failed_commit]
        about_load = [failing_listeners, late_replies, busy_group, batch, full, needle]
        scenes.play([*about_messages, *about_load, restarted, failed_over, commands], server, jvm)


def records(server, jvm):
    """a message is a record that Kafka's consumers read, and a record is a message"""
    with jvm.session(server.url) as session:
        queue, message = session.createQueue("orders"), session.createTextMessage("größe")
        message.setIntProperty("count", 7), message.setStringProperty("JMSXGroupID", "ann"), message.setJMSCorrelationID("c1")
        session.createProducer(queue).send(message)
        (record,) = server.records("orders")
        headers = dict(zip(record["headers"][::2], record["headers"][1::2], strict=True))
        equal(
            (record["key"], record["payload"], headers["count"], headers["JMSCorrelationID"]), ("ann", "größe", "7", "c1"), "it"
        )
        consumer = session.createConsumer(queue)
        equal(consumer.receive(WAIT_MS).getObjectProperty("count"), 7, "the property with its type")
        processes.run(["kcat", "-b", server.cluster, "-P", "-t", "orders", "-k", "bob", "-H", "a=b", "-z", "gzip"], b"plain\n")
        message = consumer.receive(WAIT_MS)
        found = jvm.own.bytesOf(message), message.getStringProperty("a"), message.getStringProperty("JMSXGroupID")
        equal(found, (b"plain", "b", "bob"), "the message of a record")
        equal(message.getStringProperty("recordPartsLeftOut"), None, "what it lacks")
        odd = ["-H", "a=1", "-H", "a=2", "-H", "AMQ_SCHEDULED_CRON=0", "-K", ":"]
        processes.run(["kcat", "-b", server.cluster, "-P", "-t", "orders", *odd], b"\xff\x01:binary\n" + b"k" * 5000 + b":long\n")
        names = ("JMSXGroupID", "a", "recordPartsLeftOut")
        found = [[*map(consumer.receive(WAIT_MS).getStringProperty, names)] for _ in range(2)]
        equal(found, [["ff01", "2", "2"], [None, "2", "3"]], "messages that lack parts of their records")
    until(lambda: "amqp.queue.orders" in server.milena("group", "list"), "a group shows the position")


def bodies(server, jvm):
    """every kind of body, also one of 12 MB, returns unchanged from the log"""
    large = bytes(range(256)) * 48_000
    with jvm.session(server.url) as session:
        queue = session.createQueue("bodies")
        messages = [
            getattr(session, f"create{kind}Message")() for kind in ("", "Text", "Bytes", "Bytes", "Map", "Stream", "Object")
        ]
        messages[3].writeBytes(large), messages[4].setDouble("a", 0.1), messages[5].writeString("s"), messages[6].setObject("o")
        for message in messages:
            session.createProducer(queue).send(message)
        consumer = session.createConsumer(queue)
        got = [consumer.receive(WAIT_MS) for _ in messages]
        equal(*([(jvm.own.classOf(it), it.getJMSMessageID()) for it in each] for each in (got, messages)), "kinds and ids")
        equal((got[1].getText(), got[4].getDouble("a"), got[5].readString(), got[6].getObject()), (None, 0.1, "s", "o"), "bodies")
        true(jvm.own.bytesOf(got[3]) == large, "the large body")


def names(server, jvm):
    """names that Kafka does not allow work, and a queue and a topic of one name stay apart"""
    with jvm.session(server.url) as session:
        queues = [session.createQueue(name) for name in ("jms/größe 1", "a.b", "a_b", "same")]
        topic = session.createTopic("same")
        subscriber, anonymous = session.createConsumer(topic), session.createProducer(None)
        for at, destination in enumerate([*queues, topic]):
            anonymous.send(destination, session.createTextMessage(str(at)))
        equal(
            [rest(session.createConsumer(queue)) for queue in queues] + [rest(subscriber)], [[str(at)] for at in range(5)], "all"
        )


def timed(server, jvm):
    """priorities come first, expired messages never, and delayed ones late, also after a restart"""
    with jvm.session(server.url) as session:
        producer = session.createProducer(session.createQueue("timed"))
        for text, priority, ttl in (("low", 1, 0), ("old", 9, 1), ("high", 8, 0), ("usual", 4, 600_000)):
            producer.send(session.createTextMessage(text), PERSISTENT, priority, ttl)
        producer.setDeliveryDelay(6000)
        producer.send(message := session.createTextMessage("late"))
        due = message.getJMSDeliveryTime() / 1000
    with server.away():
        pass
    with jvm.session(server.url) as session:
        consumer = session.createConsumer(session.createQueue("timed"))
        equal([consumer.receive(WAIT_MS).getText() for _ in range(4)], ["high", "usual", "low", "late"], "the order")
        true(time.time() >= due, "the delay has passed")
        equal(server.subscription("queue.timed")["expired"], 1, "the expired messages")


def grouped(server, jvm):
    """a group stays with one consumer, and moves when that one leaves"""
    with jvm.session(server.url) as session:
        queue = session.createQueue("grouped")
        first, second = session.createConsumer(queue), session.createConsumer(queue)
        for at in range(12):
            send(session, queue, f"{at % 3}:{at:02}", JMSXGroupID=f"g{at % 3}")
        got = [rest(first), rest(second)]
        equal(sorted("".join(sorted({text[0] for text in texts})) for texts in got) in (["02", "1"], ["01", "2"]), True, f"{got}")
        equal(sorted(got[0] + got[1]), sorted(f"{at % 3}:{at:02}" for at in range(12)), "the messages")
        first.close()
        send(session, queue, "again", JMSXGroupID=f"g{got[0][0][0]}")
        equal(rest(second), ["again"], "the group of a consumer that has left")


def busy_group(server, jvm):
    """a consumer that takes nothing more holds up only its own group, which then follows in its order"""
    lines = b"".join(b"%s:%06d%s\n" % (b"other" if at % 100 == 99 else b"busy", at, b"." * 1000) for at in range(30_000))
    with jvm.session(f"{server.url}?jms.prefetchPolicy.all=0") as session:
        queue = session.createQueue("busy")
        busy, other = session.createConsumer(queue), session.createConsumer(queue)
        processes.run(["kcat", "-b", server.cluster, "-P", "-t", "busy", "-K", ":"], lines)
        numbers = lambda consumer, count: [int(jvm.own.bytesOf(consumer.receive(WAIT_MS))[:6]) for _ in range(count)]
        equal(numbers(busy, 1), [0], "the first message")
        equal(numbers(other, 300), [*range(99, 30_000, 100)], "the other group")
        equal(other.receiveNoWait(), None, "a further message for the other consumer")
        ordered = [at for at in range(1, 30_000) if at % 100 != 99]
        guaranteed(numbers(busy, 2500), ordered[:2500], "the busy group")
        busy.close()
        guaranteed(numbers(other, 1500), ordered[2500:4000], "the group of a consumer that has left")


def batch(server, jvm):
    """of a batch that fails again and again, only the bad message becomes a dead letter"""
    with jvm.session(server.url, TRANSACTED) as session:
        queue = session.createQueue("batch")
        send(session, queue, "one", "bad", "two"), session.commit()
        done = []
        for _ in range(20):
            consumer = session.createConsumer(queue)
            texts = rest(consumer)
            session.rollback() if "bad" in texts else (session.commit(), done.extend(texts))
            consumer.close()
        guaranteed(done, ["one", "two"], "the good messages")
    # A dead letter is written after the rollback has been answered.
    until(lambda: "dlq.batch" in server.milena("topic", "list") and server.records("dlq.batch"), "a dead letter")
    equal([it["payload"] for it in server.records("dlq.batch")], ["bad"], "the dead letters")


def poisoned(server, jvm):
    """only failed deliveries count, and after the last one the whole message is in the queue of dead letters"""
    with jvm.session(server.url, TRANSACTED) as session:
        queue = session.createQueue("poisoned")
        producer = session.createProducer(queue)
        producer.setTimeToLive(600_000)
        for text in ("bad", "good"):
            message = session.createTextMessage(text)
            message.setLongProperty("n", 7), producer.send(message)
        session.commit()
        for _ in range(20):
            session.createConsumer(queue).close()
        consumer, seen = session.createConsumer(queue), []
        while not seen or seen[-1][0] == "bad":
            message = consumer.receive(WAIT_MS)
            seen.append((message.getText(), message.getIntProperty("JMSXDeliveryCount")))
            session.rollback() if seen[-1][0] == "bad" else session.commit()
        equal(seen, [("bad", 1), ("bad", 2), ("bad", 3), ("good", 1)], "the deliveries")
        backlog = lambda: (server.subscription("queue.dlq.poisoned") or {}).get("backlog")
        until(lambda: server.subscription("queue.poisoned")["dead"] == 1, "it moves")
        # The server learns of the marker when it next looks at the topic, which it does before it shows the position.
        until(lambda: "amqp.queue.dlq.poisoned" in server.milena("group", "list"), "a group shows the position")
        until(lambda: backlog() == 1, "the backlog counts the dead letter, and not its marker")
        dead = session.createConsumer(session.createQueue("dlq.poisoned")).receive(WAIT_MS)
        found = dead.getText(), dead.getObjectProperty("n"), dead.getJMSDestination().getQueueName(), dead.getJMSExpiration()
        equal(found, ("bad", 7, "poisoned", 0), "the dead letter")
        equal(
            [dead.getStringProperty(f"deadLetter{it}") for it in ("From", "Reason")],
            ["queue.poisoned", "3 deliveries have failed"],
            "why",
        )
    until(lambda: server.subscription("queue.poisoned")["backlog"] == 0, "the queue is empty")


def failing_listeners(server: Server, jvm: Jvm) -> None:
    """a message becomes a dead letter if its listener throws, and with the manual's URL also after `recover`"""
    (options,) = re.findall(r'"\?(jms\.redeliveryPolicy.*?)"', (brokers.ROOT / "docs/jms.md").read_text())
    with jvm.session(server.url) as session, jvm.session(f"{server.url}?{options}", CLIENT) as recovering:
        thrower, recovered = session.createQueue("thrower"), session.createQueue("recovered")
        send(session, thrower, "bad", "good"), send(session, recovered, "bad", "good")
        with jvm.session(server.url) as listening:
            listening.createConsumer(thrower).setMessageListener(jvm.own.failingOn("bad"))
            until(lambda: server.subscription("queue.thrower")["dead"] == 1, "the message of the listener moves")
        consumer, texts = recovering.createConsumer(recovered), []
        while len(texts) < 20 and "good" not in texts:
            texts.append(consumer.receive(WAIT_MS).getText()), recovering.recover()
        equal(texts, ["bad"] * 10 + ["good"], "the deliveries")
        for name in ("dlq.thrower", "dlq.recovered"):
            equal(session.createConsumer(session.createQueue(name)).receive(WAIT_MS).getText(), "bad", name)


def late_replies(server: Server, jvm: Jvm) -> None:
    """messages that no selector matches expire, and one that is sent again waits for its new delay"""
    with jvm.session(server.url) as session:
        queue = session.createQueue("replies")
        consumer, producer = session.createConsumer(queue, "JMSCorrelationID = 'mine'"), session.createProducer(queue)
        for _ in range(5):
            producer.send(session.createTextMessage("late"), PERSISTENT, 4, 500)
        until(lambda: server.subscription("queue.replies")["expired"] == 5, "they expire")
        message = session.createTextMessage("again")
        message.setJMSCorrelationID("mine"), message.setLongProperty("_AMQ_SCHED_DELIVERY", 1)
        producer.setDeliveryDelay(1000), producer.send(message)
        true(consumer.receive(WAIT_MS).getJMSDeliveryTime() / 1000 <= time.time(), "the delay has passed")


def subscriptions(server, jvm):
    """shared subscriptions share, durable ones keep, no-local ones skip their own connection, and client ids are unique"""
    with jvm.session(server.url, client_id="one") as one, jvm.session(server.url) as two, jvm.session(server.url) as three:
        topic = one.createTopic("prices")
        true("InvalidClientIDException" in thrown(jvm.connection, server.url, "one"), "a second client with the id")
        shared = [it.createSharedConsumer(topic, "all") for it in (two, three)]
        lasting = two.createSharedDurableConsumer(topic, "kept")
        remote = one.createConsumer(topic, None, True)
        one.createDurableConsumer(topic, "large", "n > 1", False).close()
        send(one, topic, "a", "b", n=1), send(two, topic, "c", "d", n=2)
        equal(sorted(map(rest, shared)), [["a", "c"], ["b", "d"]], "the shares")
        equal((rest(remote), rest(one.createDurableConsumer(topic, "large", "n > 1", False))), (["c", "d"],) * 2, "the others")
        true("another topic or selector" in thrown(three.createSharedDurableConsumer, topic, "kept", "n = 1"), "another selector")
        true("has a consumer" in thrown(three.unsubscribe, "kept"), "a subscription in use")
        lasting.close(), three.unsubscribe("kept")
        true("InvalidDestinationException" in thrown(three.unsubscribe, "kept"), "it is gone")


def temporary(server, jvm):
    """a reply goes through a temporary queue, which has no topic, and ends with its connection"""
    with jvm.session(server.url, TRANSACTED) as serving:
        requests = serving.createConsumer(serving.createQueue("requests"))
        with jvm.session(server.url) as asking:
            own, request = asking.createTemporaryQueue(), asking.createTextMessage("ping")
            request.setJMSReplyTo(own), asking.createProducer(asking.createQueue("requests")).send(request)
            reply_to, replies = requests.receive(WAIT_MS).getJMSReplyTo(), asking.createConsumer(own)
            send(serving, reply_to, "pong")
            equal(rest(replies), [], "the replies before the commit")
            serving.commit()
            equal(rest(replies), ["pong"], "the replies")
        true("InvalidDestinationException" in thrown(serving.createProducer, reply_to), "the queue is gone")
    true("temp" not in server.milena("topic", "list"), "no topic")


def refused(server, jvm):
    """what other brokers give a meaning is refused by name, and the connection goes on"""
    with jvm.session(server.url) as session:
        for name, reason in (("prices.>", "wildcards"), ("a,b", "composite"), ("_amqp_state", "belong to the cluster")):
            true(reason in thrown(session.createConsumer, session.createTopic(name)), name)
        queue = session.createQueue("refused")
        true("repeats no message" in thrown(lambda: send(session, queue, "x", AMQ_SCHEDULED_CRON="0 * * * *")), "a schedule")
        true("_AMQ_DUPL_ID" in thrown(lambda: send(session, queue, "x", _AMQ_DUPL_ID="1")), "a property of Artemis")
        true("cannot select by AMQSize" in thrown(session.createConsumer, queue, "AMQSize > 1"), "a selector of Artemis")
        true("management" in thrown(session.createProducer, session.createQueue("activemq.management")), "its address")
        true("16777216" in thrown(send, session, queue, "x" * 17_000_000), "a message that is too large")
        send(session, queue, "fine")
        equal(browsed(session, queue), ["fine"], "the queue")


def failed_commit(server, jvm):
    """a transaction that the brokers refuse leaves nothing, and gives its messages back"""
    server.milena("topic", "create", "narrow", "--config", "max.message.bytes=2000", "--config", "retention.ms=-1")
    with jvm.session(server.url, TRANSACTED) as session:
        source, wide, narrow = map(session.createQueue, ("source", "wide", "narrow"))
        send(session, source, "in"), session.commit()
        consumer = session.createConsumer(source)
        consumer.receive(WAIT_MS), send(session, wide, "out"), send(session, narrow, "x" * 3000)
        true("TransactionRolledBackException" in thrown(session.commit), "the commit fails")
        guaranteed((consumer.receive(WAIT_MS).getJMSRedelivered(), browsed(session, wide)), (True, []), "what is left")
        send(session, wide, "again"), session.commit()
        equal(browsed(session, wide), ["again"], "the next transaction")


def restarted(server, jvm):
    """a stop repeats nothing; after a kill, what may have been delivered says so"""
    with jvm.session(server.url) as session:
        queue = session.createQueue("restarted")
        for at in range(6):
            send(session, queue, at, odd=at % 2 == 1)
        equal(rest(session.createConsumer(queue, "odd")), ["1", "3", "5"], "those of a selector")
    for end, expected in ((server.stop, False), (server.kill, True)):
        with server.away(end):
            pass
        connection = jvm.connection(f"{server.url}?jms.prefetchPolicy.all=0")
        consumer = connection.createSession(CLIENT).createConsumer(queue)
        first = consumer.receive(WAIT_MS)
        guaranteed((first.getText(), first.getJMSRedelivered()), ("0", expected), "the first message")
    first.acknowledge(), connection.close()
    with server.away(server.kill):
        pass
    with jvm.session(server.url) as session:
        guaranteed(rest(session.createConsumer(queue)), ["2", "4"], "the rest")


def failed_over(server, jvm):
    """with failover, a temporary queue works again after a stop"""
    with jvm.session(f"failover:({server.url})") as session:
        own = session.createTemporaryQueue()
        consumer = session.createConsumer(own)
        with server.away():
            pass
        send(session, own, "again")
        equal(consumer.receive(WAIT_MS).getText(), "again", "the message")


def full(server, jvm):
    """a full queue gives no credit until a consumer or expiry has made room"""
    with Server(server.cluster, {"group.id": "full", "queue.messages.max": 3}) as own, jvm.session(own.url) as session:
        queue = session.createQueue("full")
        impatient = jvm.own.factory(f"{own.url}?jms.sendTimeout=1000").createConnection().createSession()
        send(session, queue, *range(3))
        true("JmsSendTimedOutException" in thrown(send, impatient, queue, 3), "the producer waits")
        true("is full" in server.milena("why", "jms", "full", "--amqp", own.api), "why says so")
        session.createConsumer(queue).receive(WAIT_MS)
        send(session, queue, 4)
        second = session.createQueue("full.too")
        send(session, second, *range(3))
        anonymous, text = impatient.createProducer(None), impatient.createTextMessage
        true("JmsSendTimedOutException" in thrown(anonymous.send, second, text("3")), "one without a destination waits, too")
        equal(browsed(session, second), ["0", "1", "2"], "the queue while it waits")
        consumer = session.createConsumer(second)
        equal([consumer.receive(WAIT_MS).getText() for _ in range(4)], ["0", "1", "2", "3"], "the queue with room")
        third = session.createQueue("full.as.well")
        send(session, third, *range(3))
        hasty = jvm.own.factory(f"{own.url}?jms.requestTimeout=3000").createConnection().createSession(TRANSACTED)
        hasty.createProducer(None).send(third, text("3"))
        true("discharge" in thrown(hasty.commit), "in a transaction, its commit waits")
        consumer = session.createConsumer(third)
        equal([consumer.receive(WAIT_MS).getText() for _ in range(4)], ["0", "1", "2", "3"], "the queue with room")
        consumer.close()
        send(session, third, *range(3))
        with jvm.session(own.url, TRANSACTED) as moving:
            moving.createProducer(None).send(third, moving.createConsumer(third).receive(WAIT_MS))
            equal(thrown(moving.commit), "nothing", "a commit that also takes a message from the full queue")
        producer = session.createProducer(session.createQueue("expiring"))
        producer.setTimeToLive(1)
        for _ in range(12):
            producer.send(session.createMessage())


def commands(server, jvm):
    """commands list, explain, purge and delete"""
    jms = lambda *words: server.milena(*words, "--amqp", server.api)
    with jvm.session(server.url, client_id="shop") as session:
        queue, topic = session.createQueue("in/box"), session.createTopic("news")
        session.createDurableConsumer(topic, "archive").close()
        send(session, queue, 1, 2, 3), send(session, topic, 1)
        rows = {it["name"]: (it["kind"], it["backlog"]) for it in json.loads(jms("jms", "list", "-o", "json"))}
        found = [rows[name] for name in ("in/box", "news", "subscription.shop.archive")]
        equal(found, [("queue", 3), ("topic", None), ("subscription", 1)], "the rows")
        true("it has no consumer" in jms("why", "jms", "news"), "why looks at the subscriptions of a topic")
        consumer = session.createConsumer(queue, "color = 'red'")
        rest(consumer)
        true("no selector of its consumers matches" in jms("why", "jms", "in/box"), "why names the selector")
        true("color = 'red'" in jms("jms", "describe", "in/box"), "describe has the consumer")
        true('milena_amqp_backlog{destination="in/box",subscription="queue.in--2Fbox"} 3' in server.get("/metrics"), "metrics")
        true(b"drops up to 3 messages" in server.jms("purge", "in/box", "--dry-run").stderr, "the warning comes first")
        equal(len(browsed(session, queue)), 3, "the queue after a dry run")
        jms("jms", "purge", "in/box"), consumer.close()
        equal(browsed(session, queue), [], "the purged queue")
    jms("jms", "delete", "subscription.shop.archive"), jms("jms", "delete", "in/box")
    with server.away(server.kill):
        pass
    equal({"in/box", "subscription.shop.archive"} & set(jms("jms", "list", "-o", "name").split()), set(), "what is deleted")


def needle(server, jvm):
    """behind 200,000 messages that no selector matches, a matching one arrives, and the state stays small"""
    with jvm.session(server.url) as session:
        queue = session.createQueue("haystack")
        consumer = session.createConsumer(queue, "kind = 'needle'")
        before = len(server.records("_amqp_state"))
        processes.run(["kcat", "-b", server.cluster, "-P", "-t", "haystack"], b"hay\n" * 200_000)
        send(session, queue, "found", kind="needle")
        equal(consumer.receive(120_000).getText(), "found", "the message")
    true(len(server.records("_amqp_state")) - before < 50, "few records of the state")
    equal(server.subscription("queue.haystack")["backlog"], 200_000, "the backlog")
