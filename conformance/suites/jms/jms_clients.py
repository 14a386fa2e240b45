"""Proton, rhea and go-amqp each send, and each receives; so does Qpid JMS. It needs Debian's python3-qpid-proton."""

import socket
import struct
import subprocess

from harness import processes
from harness.checks import case, equal, true
from harness.clients import libraries
from harness.jms.remote import WAIT_MS, Jvm, browsed, send
from harness.jms.servers import served

PROTON = ["/usr/bin/python3", libraries.SOURCES / "proton/program.py"]
OPENED = b"AMQP\0\1\0\0" + struct.pack(">IBBH", 17, 2, 0, 0) + b"\0\x53\x10\xc0\x04\x01\xa1\x01c"


def run(world):
    programs = {"proton": PROTON}
    for client in (libraries.Node("rhea", "3.0.5"), libraries.Go("go-amqp", "1.7.0", "amqp")):
        client.build()
        programs[client.name] = client.command()
    with served(world.Node) as (_, server), Jvm() as jvm, jvm.session(server.url) as session:
        do = lambda name, *words: processes.run([*programs[name], server.url, *map(str, words)]).decode().splitlines()
        for receiver in programs:
            with case(f"{receiver} receives from every client, in their order"):
                for sender in programs:
                    do(sender, "send", receiver, "one", "#")
                send(session, session.createQueue(receiver), "one", **{"from": "jms"})
                expected = [f"{sender} {rest}" for sender in programs for rest in ("3 one", "100000 #########")]
                equal(do(receiver, "receive", receiver, 7), [*expected, "jms 3 one"], "the messages")
                equal(browsed(session, session.createQueue(receiver)), [], "the rest")
        with case("an address without a kind is the topic if JMS has used it as one, and a prefix says so, too"):
            subscriber = session.createConsumer(session.createTopic("news"))
            do("rhea", "send", "news", "a"), do("go-amqp", "send", "topic://news", "b")
            equal([subscriber.receive(WAIT_MS).getText() for _ in "ab"], ["a", "b"], "the messages")
        with case("a subscriber gets the messages of a publisher without a kind that was there first"):
            do("rhea", "send", "prices", "early")
            subscriber = session.createConsumer(session.createTopic("prices"))
            do("rhea", "send", "prices", "late")
            equal(subscriber.receive(WAIT_MS).getText(), "late", "the message")
            equal(browsed(session, session.createQueue("prices")), ["early", "late"], "the queue")
        with case("Proton asks through a dynamic source, and commits and aborts"):
            asking = processes.start([*PROTON, server.url, "ask", "questions", "why"], stdout=subprocess.PIPE)
            question = session.createConsumer(session.createQueue("questions")).receive(WAIT_MS)
            answer = session.createTextMessage("because")
            answer.setJMSCorrelationID(question.getJMSCorrelationID())
            session.createProducer(None).send(question.getJMSReplyTo(), answer)
            equal(asking.communicate(timeout=60)[0], b"because\n", "the answer")
            do("proton", "transact", "transacted", "aborted", "committed")
            equal(browsed(session, session.createQueue("transacted")), ["committed"], "the queue")
        with case("a rejected message is a dead letter at once"):
            do("proton", "send", "picky", "bad"), do("proton", "reject", "picky", 1)
            equal(session.createConsumer(session.createQueue("dlq.picky")).receive(WAIT_MS).getText(), "bad", "the dead letter")
        strangers(server)


def strangers(server):
    def answer(request):
        with socket.create_connection(("127.0.0.1", server.port), 30) as connection:
            connection.sendall(request)
            return b"".join(iter(lambda: connection.recv(65536), b""))

    with case("another protocol gets the header of AMQP 1.0, and the log has the reason"):
        for request, reason in ((b"AMQP\0\0\x09\x01", "AMQP 0-9-1"), (b"\0\0\1\0\1ActiveMQ", "OpenWire")):
            equal(answer(request), b"AMQP\0\1\0\0", f"the answer to {reason}")
            processes.wait_until(lambda reason=reason: server.said(reason), 30, f"the log names {reason}")
    with case("a frame that declares gigabytes, or is nested without end, gets an error at once"):
        frame = lambda body: struct.pack(">IBBH", len(body) + 8, 2, 0, 0) + body
        for request, condition in (
            (struct.pack(">IBBH", 2**32 - 1, 2, 0, 0), b"framing-error"),
            (frame(b"\0\x53\x11\xd0\xff\xff\xff\xf0\xff\xff\xff\xf0"), b"decode-error"),
            (frame(b"\0\x44" * 60_000), b"decode-error"),
        ):
            true(condition in answer(OPENED + request), f"the error is {condition}")
        true(processes.resident_megabytes(server.pid, "RssAnon") < 60, "the server stays small")
