"""A sender that does not stop for faults."""

import contextlib
import http.client
import itertools
import threading
from collections.abc import Iterable, Iterator

from harness.rules.buses import BATCH, Bus, event

KEYS = 8


def by_key(numbers: Iterable[int]) -> list[int]:
    """Each key keeps its order."""
    return sorted(numbers, key=lambda number: number % KEYS)


@contextlib.contextmanager
def sending(bus: Bus) -> Iterator[list[int]]:
    """Publishes rising numbers, each at most once, at about 100 a second. The list has those with the answer 202."""
    accepted: list[int] = []
    numbers, ended = itertools.count(), threading.Event()

    def send() -> None:
        while not ended.wait(0.04):
            batch = list(itertools.islice(numbers, 5))
            events = [event(number, partitionkey=str(number % KEYS)) for number in batch]
            with contextlib.suppress(OSError, http.client.HTTPException):
                if bus.ask("POST", "/events", events, {"content-type": BATCH}).status == 202:
                    accepted.extend(batch)

    sender = threading.Thread(target=send)
    sender.start()
    try:
        yield accepted
    finally:
        ended.set()
        sender.join()
