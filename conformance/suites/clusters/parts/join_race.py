"""Another broker takes the id of one that joins. That one has a named pipe as its --config, and waits whenever it reads it."""

import contextlib
import os
import pathlib
from collections.abc import Callable, Iterator

from harness import processes
from harness.checks import case, true
from harness.nodes import brokers
from harness.nodes.clusters import BROKER, Cluster, Member


class Joining(brokers.Milena):
    def __init__(self, cluster: Cluster):
        super().__init__()
        self.address, self.config = cluster.bootstrap, self.scratch / "config"
        self.config.touch()

    def prepare(self) -> None:
        """The join formats the directory."""

    def command(self) -> list[str]:
        program, *options = super().command()
        return [program, "start", "--join", self.address, "--config", str(self.config), *options]

    def replace_config(self, make: Callable[[pathlib.Path], None]) -> None:
        make(fresh := self.scratch / "fresh")
        fresh.replace(self.config)

    @contextlib.contextmanager
    def held(self, is_due: Callable[[], object]) -> Iterator[None]:
        """The node waits in the first reading of its settings at which the condition holds."""
        with contextlib.ExitStack() as pipe:

            def is_held() -> bool:
                pipe.close()
                try:
                    pipe.callback(os.close, os.open(self.config, os.O_WRONLY | os.O_NONBLOCK))
                except OSError:
                    return False
                self.replace_config(os.mkfifo)
                return bool(is_due())

            processes.wait_until(is_held, self.start_seconds, "the node reads its settings", self.process)
            yield


def play(cluster: Cluster) -> None:
    with (
        case("a broker that has lost its id to another stops at a signal before it has the next"),
        contextlib.closing(Joining(cluster)) as loser,
    ):
        loser.replace_config(os.mkfifo)
        loser.launch()
        # It creates the directory when it has chosen its id.
        with loser.held(loser.data.exists):
            # A second join on this machine would see the claim of the first, and choose another id.
            cluster.brokers.append(Member(cluster, "milena", BROKER, 2))
            cluster.start()
        with loser.held(lambda: loser.said("following the metadata quorum")):
            loser.process.terminate()
            loser.replace_config(pathlib.Path.touch)
        loser.process.wait(loser.stop_seconds)
        true(loser.said("takes the next") and loser.said("ended-at-once"), loser.last_words())
