"""The time from publishing an event to its arrival at a listener of the same process."""

import contextlib
import gc
import json
import math
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor

from harness.checks import equal
from harness.rules.buses import BATCH, Bus, event
from harness.rules.webhooks import Delivery

CONNECTIONS = 8


def send_evenly(bus: Bus, types: Sequence[str], per_second: int, per_request: int) -> None:
    """Publishes an event of 1 KB for each type. It carries the time at which it was due, so a late sender hides no wait."""
    begun = time.monotonic() + 0.1

    def send(share: int) -> None:
        with contextlib.closing(bus.rest.connect()) as connection:
            for first in range(share * per_request, len(types), CONNECTIONS * per_request):
                due, chosen = begun + first / per_second, enumerate(types[first : first + per_request], first)
                body = json.dumps([event(number, kind, data={"due": due, "text": "a" * 900}) for number, kind in chosen])
                time.sleep(max(0, due - time.monotonic()))
                connection.request("POST", f"/buses/{bus.name}/events", body.encode(), {"content-type": BATCH})
                answer = connection.getresponse()
                equal(answer.status, 202, repr(answer.read()))

    # A collection would stop the listener, too.
    gc.disable()
    try:
        with ThreadPoolExecutor(CONNECTIONS) as pool:
            list(pool.map(send, range(CONNECTIONS)))
    finally:
        gc.enable()


def percentile_ms(deliveries: Sequence[Delivery], percent: float) -> float:
    waits = sorted(it.at - it.json()["data"]["due"] for it in deliveries)
    return waits[math.ceil(len(waits) * percent / 100) - 1] * 1000
