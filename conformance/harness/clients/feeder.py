"""Producers of librdkafka that are fed numbers, and have to deliver each of them once."""

import subprocess
import threading

from harness.checks import equal
from harness.clients import kcat
from harness.clients.libraries import Python

# Of the records that are fed.
KEYS = 10
SECONDS = 150


class Feeder:
    """An idempotent kcat that is fed numbers until it is told to finish; each number goes to one of the partitions."""

    def __init__(self, node, topic, rate):
        self.sent, self.together = 0, rate // 100
        self.done = threading.Event()
        self.process = self.start(node, topic)
        self.thread = threading.Thread(target=self.feed, daemon=True)
        self.thread.start()

    def start(self, node, topic):
        reliable = ("enable.idempotence=true", "message.timeout.ms=120000", "reconnect.backoff.max.ms=100", "linger.ms=2")
        settings = [word for setting in reliable for word in ("-X", setting)]
        options = ("-P", "-E", "-t", topic, "-K", "\t", *settings)
        self.errors = node.scratch / f"{topic}.kcat"
        with open(self.errors, "wb") as errors:
            return kcat.start(node, *options, "-X", "debug=eos", stdin=subprocess.PIPE, stderr=errors)

    def feed(self):
        while not self.done.wait(0.01) and self.process.poll() is None:
            lines = b"".join(b"%d\t%d\n" % (number % KEYS, number) for number in range(self.sent, self.sent + self.together))
            self.process.stdin.write(lines)
            self.process.stdin.flush()
            self.sent += self.together

    def finish(self):
        self.end_input()
        code = self.process.wait(timeout=SECONDS)
        equal(code, 0, f"exit code of kcat, whose last words are: {self.errors.read_text()[-2000:]}")

    def end_input(self):
        self.done.set()
        self.thread.join()
        if self.process.poll() is None:
            self.process.stdin.close()


class ClusterFeeder(Feeder):
    """The same with a librdkafka that survives new leaders.

    The one of kcat ends with a fatal error if a request got no answer, and what follows it reaches the new leader first (its
    issue 4438, mended in 2.3). Until 2.5, a large batch may not be repeated as it was, which is fatal, too (4736). From 2.10 on,
    it forgets brokers that are away, and waits for ever for a leader whose address it does not know (5430).
    """

    # This version has no wheel for a later Python.
    library = Python("confluent-kafka", "2.8.0", requirements="requirements-feed", python="3.13")

    def start(self, node, topic):
        self.program = self.library.start("feed", {"bootstrap": node.bootstrap, "topic": topic})
        return self.program.process

    def finish(self):
        self.end_input()
        reports = [{name: value for name, value in each.items() if name != "at"} for each in self.program.finish(SECONDS)]
        equal(reports, [{"delivered": self.sent}], f"what the producer reports; {self.program.last_words()}")
