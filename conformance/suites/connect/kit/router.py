"""The adapter of the router of a bus, with one rule for a webhook."""

from collections.abc import Callable, Iterable

from harness.rules.buses import Bus, event, eventually
from suites.connect.kit.adapter import Adapter, Config, Outage, deaf
from suites.connect.kit.items import Item, Row, parsed
from suites.connect.parts.web_services import Service


class Router(Adapter):
    connector = "milena.bus.RouterConnector"
    exempt = {"drops": "no setting skips an event that matches a rule: it arrives, or is a dead letter"}

    def start(self, more: Config) -> None:
        """The bus creates its connector, which takes no settings."""
        # The mock refuses each request with the word `bad`.
        self.pipe.name = self.name.replace("_", "-").replace("bad", "refused")
        self.bus = Bus(self.rest, self.pipe.name).create()
        self.name = self.bus.connector
        self.ending.callback(self.bus.ask, "DELETE", "?force=true")
        self.bus.put_rule("all", {"webhook": self.prepare()})
        self.rest.await_state(self.name, "RUNNING")

    def prepare(self) -> Config:
        self.service = self.ending.enter_context(Service())
        return {"url": self.service.url}

    def feed(self, items: Iterable[Item]) -> None:
        self.bus.publish(*(event(item.id, data=item.plain()) for item in items))

    def feed_bad(self, id: int) -> None:
        self.feed([Item(id, "text", "bad")])

    def arrived(self) -> list[Row]:
        return [parsed(body)["data"] for _, _, body in self.service.taken]

    def await_refusals(self, missing: Callable[[], set[int]]) -> None:
        eventually(lambda: len(missing()) - len(self.bus.letters()), 0, "the missing events that are no dead letters")

    def recreate(self) -> None:
        self.pipe.recreate()

    def away(self) -> Outage:
        return deaf(self.service)

    def is_waiting(self) -> bool:
        return bool(self.bus.call("GET")["troubles"])
