"""Repeats work until it becomes no cheaper: a JVM compiles its bytecode meanwhile, for as long as minutes."""

import math
import sys
from collections.abc import Callable, Mapping

ROUNDS_MAX = 20
# So many rounds in a row that are hardly cheaper than the cheapest one are the last ones.
LAST_ROUNDS = 3
# What "hardly" means, as a share of the cost.
GAIN_MIN = 0.1

# What was still becoming cheaper at the last round, in words.
unsteady: list[str] = []


def cheapest(what: str, cost: Callable[[int], float], rounds_max: int = ROUNDS_MAX) -> float:
    """The cost of the cheapest round; `cost` does the work of a round and gets its number.

    If the rounds end while they are still becoming cheaper, `unsteady` says so.
    """
    best, rounds_without_gain = math.inf, 0
    for number in range(rounds_max):
        found = cost(number)
        print(f"{what}: round {number + 1}: {found:.3f}", file=sys.stderr, flush=True)
        has_gain = found < best * (1 - GAIN_MIN)
        best = min(best, found)
        rounds_without_gain = 0 if has_gain else rounds_without_gain + 1
        if rounds_without_gain == LAST_ROUNDS:
            return best
    unsteady.append(f"{what}: still becoming cheaper after {rounds_max} rounds")
    return best


def in_turns[Cost](costs: Mapping[str, Callable[[], Cost]], count: int) -> dict[str, list[Cost]]:
    """The costs of several kinds of work in `count` rounds, after one that does not count.

    Every other round has the reverse order, so that a machine whose speed drifts favours no kind.
    """
    found: dict[str, list[Cost]] = {name: [] for name in costs}
    for number in range(count + 1):
        for name in list(costs)[:: -1 if number % 2 else 1]:
            found[name].append(costs[name]())
    return {name: figures[1:] for name, figures in found.items()}
