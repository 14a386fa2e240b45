"""The events and patterns of `bench.py bus`. Each event matches exactly one of the first ten patterns, and no later one."""

import json
import random
from typing import Any

from harness.rules.buses import event

MATCHING = 10


def order(number: int) -> dict[str, Any]:
    """A CloudEvent of 1,000 bytes, with 46 values."""
    chance, tenant = random.Random(number), f"{number % MATCHING:05}"
    word = lambda: f"{chance.getrandbits(48):012x}"
    item = lambda: {
        "sku": word(),
        "name": f"article {word()}",
        "count": chance.randint(1, 9),
        "price": chance.randint(1, 999) / 10,
    }
    address = {"street": word(), "city": word(), "zip": str(chance.randint(10000, 99999)), "country": "DE"}
    customer = {"id": word(), "email": f"{word()}@shop-{tenant}.example", "verified": True, "address": address}
    data = {"tenant": tenant, "state": "paid", "total": chance.randint(101, 999), "currency": "EUR", "coupon": None}
    data |= {"customer": customer, "items": [item() for _ in range(6)], "tags": ["web", "new", "gift"], "note": ""}
    whole = event(word(), subject=f"tenants/{tenant}/orders/{word()}", time="2026-01-31T12:00:00Z", data=data)
    data["note"] = "a" * (1000 - len(text(whole)))
    return whole


def pattern(number: int) -> dict[str, Any]:
    tenant = f"{number:05}"
    kinds: list[dict[str, Any]] = [
        {"data": {"tenant": [tenant]}},
        {"data": {"tenant": [tenant], "total": [{"numeric": [">", 100]}]}},
        {"data": {"tenant": [tenant], "tags": ["gift"]}},
        {"subject": [{"prefix": f"tenants/{tenant}/"}], "data": {"state": [{"anything-but": "cancelled"}]}},
        {"data": {"customer": {"email": [{"suffix": f"@shop-{tenant}.example"}]}}},
    ]
    return {"source": ["shop"], "type": ["order"], **kinds[number % len(kinds)]}


def text(value: object) -> str:
    return json.dumps(value, separators=(",", ":"))
