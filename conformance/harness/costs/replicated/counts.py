"""What the brokers do for a batch. Unlike times, these counts hardly vary with the machine. They need `perf`, and root."""

import os
import shutil
import signal
import struct
import subprocess
from collections.abc import Callable

from harness import processes
from harness.costs.replicated.loads import Topic

EVENTS = {
    "syncs": ("syscalls:sys_enter_fdatasync", "syscalls:sys_enter_fsync", "syscalls:sys_enter_syncfs"),
    "system calls": ("raw_syscalls:sys_enter",),
    "context switches": ("context-switches",),
    "instructions": ("instructions",),
}


def is_available() -> bool:
    probe = ["perf", "stat", "-e", EVENTS["system calls"][0], "true"]
    return shutil.which("perf") is not None and processes.finish(probe).returncode == 0


def per_batch(topic: Topic, work: Callable[[], object]) -> dict[str, float]:
    """The counts of all nodes while `work` writes to the topic, without those that the machine lacks."""
    before = batches(topic)
    pids = ",".join(str(node.pid) for node in topic.cluster.nodes)
    events = ",".join(event for names in EVENTS.values() for event in names)
    # The counters are off until perf gets the command, which it acknowledges.
    (commands, commanding), (acknowledged, acknowledging) = os.pipe(), os.pipe()
    control = ("--delay=-1", f"--control=fd:{commands},{acknowledging}")
    command = ["perf", "stat", "-x,", "-e", events, "-p", pids, *control]
    perf = processes.start(command, stderr=subprocess.PIPE, text=True, pass_fds=[commands, acknowledging])
    os.close(commands)
    os.close(acknowledging)
    with open(commanding, "wb", buffering=0) as to_perf, open(acknowledged, "rb", buffering=0) as from_perf:
        to_perf.write(b"enable\n")
        from_perf.read(8)
        work()
        perf.send_signal(signal.SIGINT)
        rows = [line.split(",") for line in perf.communicate(timeout=60)[1].splitlines()]
    processes.forget(perf)
    found = {row[2]: int(row[0]) for row in rows if row[0].isdigit()}
    written = batches(topic) - before
    return {name: sum(found[it] for it in names) / written for name, names in EVENTS.items() if set(names) <= found.keys()}


def batches(topic: Topic) -> int:
    """The batches in the logs of the first broker, which has a replica of each partition."""
    count = 0
    for index in range(topic.partitions):
        log, position = topic.cluster.broker(1).batches(topic.name, index), 0
        while position < len(log):
            position += 12 + struct.unpack_from(">i", log, position + 8)[0]
            count += 1
    return count
