"""A suite that is stopped leaves no process behind, and the CPU time of a server includes its children."""

import pathlib
import subprocess
import sys
import unittest

from harness import processes

SUITE = """
import threading
from concurrent.futures import ThreadPoolExecutor
from harness import processes

def start_node():
    node = processes.start(["sleep", "120"])
    submitted.wait()
    print(node.pid, flush=True)
    processes.wait_until(lambda: False, 120, "the start", alive=node)

submitted = threading.Event()
with ThreadPoolExecutor(1) as pool:
    starts = [pool.submit(start_node) for _ in range(2)]
    submitted.set()
    processes.wait_until(starts[-1].done, 120, "the cluster")
"""
FAMILY = """
import os, sys, time

if os.fork() == 0:
    while time.process_time() < 0.1:
        pass
    print(flush=True)
    sys.stdin.readline()
    os._exit(0)
os.wait()
print(flush=True)
sys.stdin.readline()
"""


class Family(unittest.TestCase):
    def test_the_time_of_a_child_counts_before_and_after_its_end(self) -> None:
        with subprocess.Popen([sys.executable, "-c", FAMILY], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as parent:
            for _ in ("running", "ended"):
                parent.stdout.readline()
                of_child = processes.family_cpu_seconds(parent.pid) - processes.cpu_seconds(parent.pid)
                # User and system time are each rounded down to hundredths.
                self.assertGreater(of_child, 0.07)
                print(file=parent.stdin, flush=True)


class Stopping(unittest.TestCase):
    def test_a_cluster_that_is_starting_ends_and_starts_no_further_node(self):
        with subprocess.Popen(
            [sys.executable, "-c", SUITE],
            cwd=pathlib.Path(__file__).parents[1],
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
        ) as suite:
            node = int(suite.stdout.readline())
            suite.terminate()
            later_nodes, _ = suite.communicate(timeout=60)
        self.assertEqual(later_nodes, b"")
        self.assertFalse(pathlib.Path(f"/proc/{node}").exists())
