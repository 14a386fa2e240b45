"""Members of groups that commit what they have read, and a checker of what they report (clients/README.md, member)."""

import collections
import os
import signal
from collections.abc import Callable, Hashable, Iterator

from harness import processes
from harness.clients.libraries import client
from harness.clients.scenario import HEARTBEAT_MS, SESSION_MS, sha
from harness.faults import anomalies
from harness.faults.anomalies import Polled, Restarted, Sent
from harness.nodes import brokers
from harness.security import client_logins


class GroupReader:
    """The only member of a group of its own: it reads every partition of a topic, however often it has to join again."""

    def __init__(self, node, library: str, topic: str, strategy: str):
        self.name, self.topic = f"{library}-{strategy}", topic
        times = {"session_ms": SESSION_MS, "heartbeat_ms": HEARTBEAT_MS}
        told = {"bootstrap": node.bootstrap, "group": f"readers-{self.name}", "topics": [topic], "strategy": strategy}
        self.program = client(library).start("member", {**told, "instance": None, "commit": True, **times})

    def committed(self) -> dict[int, int]:
        """The last offset that each partition's commits have reached."""
        found: dict[int, int] = {}
        for report in list(self.program.reports):
            found.update({partition: offset for _, partition, offset in report.get("committed", [])})
        return found

    def finish(self, ends: list[int], seconds: float) -> None:
        """Waits until the ends of all partitions are committed, and has the member leave."""
        wanted = {partition: end for partition, end in enumerate(ends) if end > 0}
        try:
            processes.wait_until(lambda: self.committed() == wanted, seconds, f"{self.name} has committed {wanted}")
        except processes.Overdue as overdue:
            raise processes.Overdue(f"{overdue}; it has {self.committed()}: {self.program.last_words()}") from None
        self.program.tell("leave")
        self.program.finish(60)

    def close(self) -> None:
        """Ends the member, however far it is."""
        self.program.kill()

    def reports(self) -> list[dict]:
        """Records and commits, in order."""
        return list(self.program.reports)

    def history(self, value: Callable[[dict], Hashable]) -> Iterator[Polled | Restarted]:
        """What it has read; each time it joins, it may go back to its last commit. `value` names a record that it reports."""
        safe: dict[int, int] = collections.defaultdict(int)
        for report in self.reports():
            if "size" in report:
                yield Polled(self.name, self.topic, report["partition"], report["offset"], value(report))
            for _, partition, offset in report.get("committed", []):
                safe[partition] = max(offset, safe[partition])
            for _, partition in report.get("assigned", []):
                yield Restarted(self.name, self.topic, partition, safe[partition])

    def check(self, ends: list[int]) -> None:
        """Fails where a record was left out, was read out of order, or was read again after its commit was acknowledged."""
        places = [(partition, offset) for partition, end in enumerate(ends) for offset in range(end)]
        there = [Sent("", self.topic, place, partition=place[0], offset=place[1]) for place in places]
        anomalies.check(there, self.history(lambda report: (report["partition"], report["offset"])), self.name)


class CommandLineReader(GroupReader):
    """`milena consume` as the only member of a group; it commits what it has printed, and tells it to nobody."""

    def __init__(self, node, topic: str):
        self.name, self.topic = "milena-consume", topic
        self.output = node.scratch / self.name
        options = client_logins.with_settings(("--bootstrap-server", node.bootstrap, "--from-beginning"))
        group = ("--group", f"readers-{self.name}")
        command = [brokers.Milena.binary(), "consume", topic, *group, *map(str, options), "--format", "%p %o %s\\n"]
        with open(self.output, "wb") as output, open(self.output.with_suffix(".errors"), "wb") as errors:
            self.process = processes.start(command, stdout=output, stderr=errors)

    def reports(self) -> list[dict]:
        """The records that it has printed. It does not tell when it joins: where it goes back, it must have."""
        found: list[dict] = []
        last: dict[int, int] = {}
        for line in self.output.read_bytes().rpartition(b"\n")[0].splitlines():
            partition, offset, value = line.split(b" ", 2)
            place, at = int(partition), int(offset)
            if at <= last.get(place, at):
                found.append({"assigned": [[self.topic, place]]})
            last[place] = at
            found.append({"partition": place, "offset": at, "size": len(value), "value": sha(value)})
        return found

    def committed(self) -> dict[int, int]:
        """Where it has read to: all that is to be known before it leaves."""
        return {report["partition"]: report["offset"] + 1 for report in self.reports() if "size" in report}

    def finish(self, ends: list[int], seconds: float) -> None:
        """Waits until it has read all partitions to their ends, and has it leave as ^C does."""
        wanted = {partition: end for partition, end in enumerate(ends) if end > 0}
        complaint = self.output.with_suffix(".errors")
        try:
            processes.wait_until(lambda: self.committed() == wanted, seconds, f"{self.name} has read {wanted}", self.process)
        except processes.Overdue as overdue:
            raise processes.Overdue(f"{overdue}; it has {self.committed()}: {complaint.read_text()[-500:]}") from None
        os.kill(self.process.pid, signal.SIGINT)
        self.process.wait(timeout=60)

    def close(self) -> None:
        """kill -9."""
        processes.kill(self.process)
