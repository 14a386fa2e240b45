"""Plays crates/logic/controller/testdata/scenarios on the controller of Apache Kafka, and writes into them what it decides.

cd conformance && python3 -m golden.controller

The scenarios random-N.txt are drawn anew first: the same ones each time, from the seed N.
"""

import random

from harness import processes
from harness.nodes import brokers, kafka

SCENARIOS = brokers.ROOT / "crates/logic/controller/testdata/scenarios"
SEEDS = range(1, 14)
COMMANDS = 150
BROKERS = range(1, 6)
TOPICS = ["a", "b", "c", "d"]


class Draw:
    """Commands for brokers that behave as brokers do: one that has begun to stop starts again before it serves."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.partitions = {}
        self.stopping = set()

    def command(self):
        if len(self.partitions) < len(TOPICS):
            return [self.topic()]
        kinds = [self.alter, self.heartbeat, self.restart, self.elect, self.reassign, self.config, self.silence]
        return self.random.choices(kinds, [10, 7, 3, 3, 4, 1, 1])[0]()

    def topic(self):
        name = TOPICS[len(self.partitions)]
        replicas = self.random.randint(1, 4)
        self.partitions[name] = self.random.randint(1, 3)
        rows = [",".join(map(str, self.some(replicas))) for _ in range(self.partitions[name])]
        return f"topic {name} {' '.join(rows)} min.insync.replicas={self.random.randint(1, 3)}"

    def some(self, count):
        return self.random.sample(BROKERS, count)

    def partition(self):
        name = self.random.choice(TOPICS)
        return f"{name}-{self.random.randrange(self.partitions[name])}"

    def alter(self):
        recovery = self.random.choice(["", "", " recovery=0"])
        return [f"alter leader {self.partition()} {self.random.choice('+++-')}{self.random.choice(BROKERS)}{recovery}"]

    def heartbeat(self):
        broker = self.random.choice(BROKERS)
        if broker not in self.stopping:
            want = self.random.choice(["", "", " want=fence", " want=stop"])
            if want == " want=stop":
                self.stopping.add(broker)
            return self.heard(f"heartbeat {broker}{want}")
        return [f"heartbeat {broker} want=stop"]

    def heard(self, heartbeat):
        """Kafka forgets how far a broker has read the metadata when the broker is unfenced: it tells it once more."""
        return [heartbeat, heartbeat]

    def restart(self):
        broker = self.random.choice(BROKERS)
        stopped = " stopped=cleanly" if broker in self.stopping else ""
        self.stopping.discard(broker)
        return [*self.silence(broker), f"register {broker}{stopped}", *self.heard(f"heartbeat {broker}")]

    def silence(self, broker=None):
        broker = broker or self.random.choice(BROKERS)
        return [f"pass 10 alive={','.join(str(other) for other in BROKERS if other != broker)}"]

    def elect(self):
        return [self.random.choice(["balance", "unclean", "elect preferred", f"elect unclean {self.partition()}"])]

    def reassign(self):
        replicas = ",".join(map(str, self.some(self.random.randint(1, 4))))
        return [f"reassign {self.partition()} {self.random.choice([replicas, replicas, 'cancel'])}"]

    def config(self):
        # Not min.insync.replicas: Kafka then still looks for the eligible replicas that it has forgotten.
        return [f"config {self.random.choice(TOPICS)} unclean.leader.election.enable={self.random.choice(['true', 'false'])}"]


def main():
    for seed in SEEDS:
        draw = Draw(seed)
        lines = [f"# Drawn from the seed {seed}.", f"brokers {' '.join(map(str, BROKERS))}"]
        while len(lines) < COMMANDS:
            lines.extend(draw.command())
        (SCENARIOS / f"random-{seed}.txt").write_text("\n".join(lines) + "\n")
    program = "org.apache.kafka.controller.ControllerScenarios"
    files = sorted(SCENARIOS.glob("*.txt"))
    processes.run(kafka.java(program, *files, classes=kafka.compiled("ControllerScenarios")), seconds=120)


if __name__ == "__main__":
    main()
