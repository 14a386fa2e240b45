"""The rules for every connector. Ids rise, as sources for tables need it."""

from harness.checks import equal, guaranteed, search, true
from harness.connect.rest import path_of
from harness.rules.buses import eventually
from suites.connect.kit import items
from suites.connect.kit.adapter import Adapter, Source
from suites.connect.kit.items import Item
from suites.connect.sinks.pipe import TOLERANT


def values(adapter: Adapter) -> None:
    last = Item(1000)
    sent = {item.id: item for item in [*filter(adapter.takes, items.hard()), last]}
    adapter.start(TOLERANT)
    adapter.feed(sent.values())
    adapter.await_items([last])
    adapter.await_refusals(lambda: sent.keys() - adapter.ids())
    pairs = [(sent[row["id"]], row) for row in adapter.arrived()]
    filled = lambda row: {name: value for name, value in row.items() if value is not None}
    guaranteed([(item.value, filled(row)) for item, row in pairs if not item.is_in(row)], [], "the changed values")
    # A connector that refuses everything changes nothing either.
    equal({item.kind for item, _ in pairs}, {item.kind for item in sent.values()}, "the kinds that arrive")


def again(adapter: Adapter) -> None:
    """The new input is longer than the old one, so the old position exists in it."""
    old = [Item(id) for id in range(1, 3)]
    new = [Item(id) for id in range(3, 8)]
    adapter.start({})
    adapter.feed(old)
    adapter.await_items(old)
    adapter.rest.change(adapter.name, "stop")
    adapter.recreate()
    adapter.feed(new)
    adapter.rest.call("PUT", path_of(adapter.name, "resume"))
    missing = lambda: [] if adapter.traces("FAILED") else sorted({item.id for item in new} - adapter.ids())
    eventually(missing, [], "the items that a running task has skipped")
    if trace := adapter.traces("FAILED"):
        search("(?s)(created again|recreated|replaced|earlier topic).*\nhelp: ", trace)
    guaranteed({item.id for item in old} - adapter.ids(), set(), "the older items that are gone")


def bad(adapter: Adapter) -> None:
    adapter.start(TOLERANT | adapter.strict)
    adapter.feed([Item(1)])
    adapter.feed_bad(2)
    adapter.feed([Item(3)])
    adapter.await_items([Item(1), Item(3)])
    adapter.await_refusals(lambda: {2})
    equal((adapter.ids(), adapter.traces("FAILED")), ({1, 3}, ""), "the items and the failure")


def drops(adapter: Adapter) -> None:
    adapter.start(adapter.lax)
    adapter.feed_unwanted(1)
    adapter.feed_unwanted(2)
    adapter.feed([Item(3)])
    adapter.await_items([Item(3)])
    eventually(adapter.dropped, 2, "the count in the status")
    true(any(f"connector={adapter.name}" in line for line in adapter.worker.said("dropped")), "the log has no line")


def absent(adapter: Adapter) -> None:
    """Tolerance must not turn an outage into bad items."""
    adapter.start(TOLERANT)
    adapter.feed([Item(1)])
    adapter.await_items([Item(1)])
    # A sink notices an outage only with an item, and the system of a source takes none while it is away.
    during, after = ([], [Item(2), Item(3)]) if isinstance(adapter, Source) else ([Item(2)], [Item(3)])
    with adapter.away():
        if during:
            adapter.feed(during)
        adapter.rest.wait_until(adapter.name, adapter.is_waiting, "a cause in the status")
    adapter.feed(after)
    adapter.await_items(during + after)
    eventually(adapter.is_waiting, False, "whether the status still has the cause")


RULES = {
    values: "hard values arrive unchanged, or are refused",
    again: "of an input that is created again, all arrives, or the task fails and says why",
    bad: "a bad item holds up only itself",
    drops: "the status counts each drop, and the log has a line",
    absent: "an absent service is waited for",
}
