"""A suite that is stopped leaves no process behind."""

import pathlib
import subprocess
import sys
import unittest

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
