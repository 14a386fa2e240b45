"""Rules change while events flow."""

from harness import processes
from harness.checks import equal, true
from harness.connect.rest import SECONDS
from harness.rules.scenes import Scene, ids, scene
from suites.events.faults.load import KEYS, sending

VERSIONS = 40


@scene("while a rule changes under load, each event meets exactly one version, which is never an outdated one", partitions=3)
def changing(bus: Scene) -> None:
    def save(version: int) -> None:
        bus.put_rule("r", *(bus.to(topic, template=f"[<id>, {version}]", variables={"id": "$.id"}) for topic in "ab"))

    steady, passing, bounds = bus.listener(), bus.listener(), []
    bus.put_rule("steady", steady.target())
    save(0)
    with sending(bus) as accepted:
        for version in range(1, VERSIONS):
            before = len(accepted)
            save(version)
            # One batch may be on its way.
            bounds.append((version, before, len(accepted) + 5))
            bus.put_rule("passing", *[passing.target()] * (version % 2))
            processes.wait_until(lambda: len(accepted) > bounds[-1][2], SECONDS, "further events", pause=0.02)
    a, b = (sorted((int(it.json()[0]), it.json()[1]) for it in bus.routed(topic)) for topic in "ab")
    equal(([number for number, _ in a], a), (accepted, b), "the events, and their versions at both targets")
    met = [version for _, version in a]
    for version, before, after in bounds:
        true(max(met[:before], default=0) < version <= min(met[after:]), f"version {version} is not in force from its change on")
    true(all(met[key::KEYS] == sorted(met[key::KEYS]) for key in range(KEYS)), "a key returns to an earlier version")
    bus.await_idle()
    equal(sorted(ids(steady.deliveries)), accepted, "the requests of a rule that does not change")
