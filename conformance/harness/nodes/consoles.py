"""Consoles under test: the one in a node, and `milena console`."""

import contextlib
import pathlib
import re
import tempfile
import urllib.parse
from collections.abc import Iterator
from typing import Any, NamedTuple

from harness import checks, processes
from harness.clients.browser import Browser, Tab
from harness.nodes import brokers
from harness.security import protection

# ACLs are kept and shown, and the harness may do everything.
WITH_ACLS = {**protection.AUTHORIZER, "super.users": "User:ANONYMOUS"}


class Console(NamedTuple):
    """A console, known by the link that it has printed."""

    link: str

    @property
    def root(self) -> str:
        """Its address, without the token and the last slash."""
        return self.link.partition("?")[0].rstrip("/")

    def of(self, cluster: Any) -> str:
        """The address of a cluster or a node; its name is the address of its first broker."""
        return f"{self.root}/clusters/{urllib.parse.quote(cluster.bootstrap.split(',')[0], safe=':')}"

    def tab(self, browser: Browser, cluster: Any, **options: Any) -> Tab:
        """A new tab that has opened the link."""
        tab = Tab(browser, self.of(cluster), **options)
        tab.open(self.link, None)
        return tab

    def api(self, tab: Tab, path: str, form: dict[str, str] | None = None) -> tuple[int, Any]:
        """Status and JSON of a page of the tab's cluster, asked with the tab's cookie. A form is sent by POST."""
        address = f"{self.root}/api{tab.base.removeprefix(self.root)}{path}"
        asking = tab.context.request
        answer = asking.get(address) if form is None else asking.post(address, form=form, headers={"Origin": tab.origin})
        return answer.status, answer.json()


class NodeWithConsole(brokers.Milena):
    """`milena start --console`."""

    def command(self) -> list[str]:
        binary, *options = super().command()
        return [binary, "start", "--console", "--override", "milena.console.listener=127.0.0.1:0", *options]


def of_node(node: brokers.Node) -> Console:
    """The console whose link a node prints."""
    return printed(node.log, r"console +(http\S+)\n", node.process)


def printed(log: pathlib.Path, pattern: str, process: Any) -> Console:
    """Waits for the link in what a process prints."""
    found = lambda: re.search(pattern, log.read_text(errors="replace"), re.MULTILINE)
    processes.wait_until(found, brokers.Node.start_seconds, "the link of the console", alive=process, pause=0.02)
    return Console(checks.search(f"(?m){pattern}", log.read_text(errors="replace")).group(1))


@contextlib.contextmanager
def started(*options: object, port: int = 0) -> Iterator[Console]:
    """`milena console` with these options."""
    with tempfile.NamedTemporaryFile(prefix="milena-console-") as log:
        command = [brokers.Milena.binary(), "console", "--listener", f"127.0.0.1:{port}", *map(str, options)]
        process = processes.start(command, stdout=log, stderr=log)
        try:
            yield printed(pathlib.Path(log.name), r"^(http\S+)\n", process)
        finally:
            processes.kill(process)
