"""Servers and brokers are killed and paused under a producer, a transacted relay and a consumer."""

import collections
import contextlib
import os
import random
import signal
from typing import Any

from harness import processes, scenes
from harness.checks import equal, guaranteed, true
from harness.jms.remote import TRANSACTED, WAIT_MS, Jvm, browsed, send, thrown
from harness.jms.servers import PROJECT, Server, served
from harness.nodes.clusters import Cluster

SECONDS = 180


def run(world):
    PROJECT.build()
    scenes.play([killed, stopped, deposed], world)


class Application:
    """A verb of Load.java, and the lines that it has printed."""

    def __init__(self, scratch, url, *words):
        self.file = scratch / words[0]
        with open(self.file, "wb") as output, open(scratch / "errors", "ab") as errors:
            self.process = processes.start(PROJECT.java("Load", url, *words), stdout=output, stderr=errors)

    def lines(self):
        return self.file.read_text().split("\n")[:-1]


def killed(world):
    """kills at any point lose no accepted message, a transacted relay repeats none, and other repeats are marked"""
    rng, kinds = random.Random(0), [world.target] * 3
    with (
        Cluster(kinds, (), combined=3, overrides={"min.insync.replicas": 2}) as cluster,
        Server(cluster.bootstrap) as first,
        Server(cluster.bootstrap) as second,
    ):
        # Only the first connection fails over. A client that does so later sends a message again if its answer was lost.
        url = f"failover:({first.url},{second.url})?failover.maxReconnectAttempts=0&failover.startupMaxReconnectAttempts=1"
        producer, relay, consumer = (
            Application(first.scratch, url, *words) for words in (("count", "in"), ("relay", "in", "out"), ("print", "out"))
        )
        for _ in range(world.amount(100, 8)):
            goal = len(consumer.lines()) + rng.randrange(1, 200)
            processes.wait_until(lambda goal=goal: len(consumer.lines()) >= goal, SECONDS, "messages pass", relay.process)
            active = next((it for it in (first, second) if it.state() == "active"), first)
            victim = rng.choice([active, active, active, rng.choice(cluster.brokers)])
            with victim.away(victim.kill):
                pass
        processes.kill(producer.process)
        accepted, texts = set(producer.lines()), lambda: [line.split()[0] for line in consumer.lines()]
        with contextlib.suppress(processes.Overdue):
            processes.wait_until(lambda: accepted <= set(texts()), SECONDS, "all messages arrive", pause=0.5)
        guaranteed(accepted - set(texts()), set(), "the lost messages")
        processes.kill(relay.process), processes.kill(consumer.process)
        relayed = processes.run(["kcat", "-b", cluster.bootstrap, "-C", "-e", "-q", "-t", "out"]).split()
        guaranteed([text for text, count in collections.Counter(relayed).items() if count > 1], [], "the messages relayed twice")
        seen = set()
        unmarked = [
            text for text, marked in map(str.split, consumer.lines()) if (text in seen or seen.add(text)) and marked != "true"
        ]
        guaranteed(unmarked, [], "the repeats without a mark")
        print(f"       {len(accepted)} accepted, {len(texts()) - len(seen)} marked repeats")


def stopped(world: Any) -> None:
    """across orderly stops, producers with failover lose and repeat nothing, also in transactions"""
    with served(world.Node) as (node, first), Server(node.bootstrap) as second:
        url = f"failover:({first.url},{second.url})"
        producers = {verb: Application(first.scratch, url, verb, verb) for verb in ("send", "commit")}

        def progress() -> None:
            for producer in producers.values():
                goal = len(producer.lines()) + 40
                processes.wait_until(lambda it=producer, goal=goal: len(it.lines()) > goal, SECONDS, "sends", producer.process)

        for _ in range(world.amount(20, 3)):
            progress()
            with (first if first.state() == "active" else second).away():
                pass
        progress()
        for queue, producer in producers.items():
            processes.kill(producer.process)
            stored = processes.run(["kcat", "-b", node.bootstrap, "-C", "-e", "-q", "-t", queue]).decode().split()
            twice = [text for text, count in collections.Counter(stored).items() if count > 1]
            guaranteed((set(producer.lines()) - set(stored), twice), (set(), []), f"the lost and the repeated of `{queue}`")


def deposed(world):
    """a standby takes over from a paused server, which can commit nothing when it returns"""
    with served(world.Node) as (node, first), Server(node.bootstrap) as second, Jvm() as jvm:
        equal((first.state(), second.state()), ("active", "standby"), "the roles")
        true(thrown(jvm.connection, second.url) != "nothing", "a standby refuses clients")
        with jvm.session(first.url, TRANSACTED) as old:
            source, target = old.createQueue("in"), old.createQueue("out")
            send(old, source, "one"), old.commit()
            old.createConsumer(source).receive(WAIT_MS), send(old, target, "by the first")
            os.kill(first.pid, signal.SIGSTOP)
            processes.wait_until(lambda: second.state() == "active", SECONDS, "the standby takes over", pause=0.1)
            with jvm.session(second.url, TRANSACTED) as new:
                guaranteed(new.createConsumer(source).receive(WAIT_MS).getJMSRedelivered(), True, "the mark")
                send(new, target, "by the second"), new.commit()
                os.kill(first.pid, signal.SIGCONT)
                guaranteed(thrown(old.commit) == "nothing", False, "the commit of the deposed server")
        processes.wait_until(lambda: (first.state(), second.state()) == ("standby", "active"), SECONDS, "the roles", pause=0.1)
        second.stop()
        with jvm.session(f"failover:({second.url},{first.url})") as session:
            guaranteed((browsed(session, source), browsed(session, target)), ([], ["by the second"]), "the queues")
