"""Milena's matcher and AWS's, without a broker."""

import contextlib
import subprocess
import threading
from collections.abc import Callable, Iterator

from harness import processes
from harness.checks import equal
from harness.costs import rounds
from harness.costs.throughput import Figure
from harness.rules import orders

EVENTS, PASSES = 1000, 100
WARM_CPU_SECONDS = 15
SECONDS_MAX = 600


def measured(command: list[str]) -> Iterator[Figure]:
    for patterns in (orders.MATCHING, 10_000):
        with judge(command, patterns) as cost:
            spent = 0.0
            while command[0] == "java" and spent < WARM_CPU_SECONDS:
                spent += cost()
            seconds = rounds.cheapest(f"{patterns} patterns", lambda _: cost())
        yield f"events matched in a CPU second, {patterns:,} patterns", EVENTS * PASSES / seconds, ""


@contextlib.contextmanager
def judge(command: list[str], patterns: int) -> Iterator[Callable[[], float]]:
    """Gives a function that matches all events PASSES times, and returns the CPU time."""
    process = processes.start(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    limit = threading.Timer(SECONDS_MAX, process.kill)

    def ask(lines: list[str]) -> list[str]:
        # A judge flushes only after T, and stops reading while nobody takes its answers.
        writer = threading.Thread(target=lambda: print(*lines, sep="\n", file=process.stdin, flush=True))
        writer.start()
        answers = [process.stdout.readline().strip() for _ in lines]
        writer.join()
        return answers

    limit.start()
    try:
        lines = [f"P {orders.text(orders.pattern(number))}" for number in range(patterns)]
        lines += [f"E {orders.text(orders.order(number))}" for number in range(EVENTS)]
        equal(
            ask([*lines, "T 0"]),
            ["ok"] * patterns + [f"[{it % orders.MATCHING}]" for it in range(EVENTS)] + ["0"],
            "the verdicts",
        )
        yield lambda: processes.cpu_spent(process.pid, lambda: equal(ask([f"T {PASSES}"]), [str(EVENTS * PASSES)], "the matches"))
    finally:
        limit.cancel()
        processes.kill(process)
