"""Which cells of the results in docs/conformance.md a run replaces, and which stay."""

import unittest

import report

PAGE = """
| suite | Milena | Kafka |
|---|---|---|
| cluster-faults | 500 passed, 3713 s, 60 minutes of faults | not run |
| crash | 9 passed, 7 s, quick | 9 passed, 70 s |
| kcat | 24 passed, 30 s, quick | not run |

| client | version | codecs and acks | record fields |
|---|---|---|---|
| java | 1 | ✓ ✓ | ✓ – |

| client | scenarios | not tested, with the reason |
|---|---|---|
| java | codecs and acks, record fields | a reason |
"""
QUICK = {"passed": 3, "failed": 0, "seconds": 5, "quick": True}


def updated(suites=None, clients=None, named=(), target="milena", page=PAGE):
    found = {each: {"suites": {}, "clients": {}} for each in report.TARGETS}
    found[target] = {"suites": suites or {}, "clients": clients or {}}
    return "\n" + "\n".join(report.updated(page, found, list(named)))


class Suites(unittest.TestCase):
    def test_a_result_replaces_only_its_cell(self):
        page = updated({"kcat": QUICK}, target="oracle")
        self.assertIn("| kcat | 24 passed, 30 s, quick | 3 passed, 5 s, quick |", page)
        self.assertIn("| crash | 9 passed, 7 s, quick | 9 passed, 70 s |", page)

    def test_only_named_suites_change(self):
        page = updated({"kcat": QUICK, "crash": QUICK}, named=["crash"])
        self.assertIn("| kcat | 24 passed", page)
        self.assertIn("| crash | 3 passed", page)

    def test_a_quick_run_replaces_a_long_one_only_if_it_is_named_or_has_failed(self):
        self.assertIn("| cluster-faults | 500 passed", updated({"cluster_faults": QUICK}))
        self.assertIn("| cluster-faults | 3 passed", updated({"cluster_faults": QUICK}, named=["cluster_faults"]))
        self.assertIn("| cluster-faults | 3 passed, **1 failed**", updated({"cluster_faults": QUICK | {"failed": 1}}))

    def test_added_words_stay_with_their_result(self):
        same = {"passed": 500, "failed": 0, "seconds": 3713, "quick": False}
        self.assertIn("3713 s, 60 minutes of faults", updated({"cluster_faults": same}))

    def test_a_suite_without_a_run_against_kafka_shows_its_reason(self):
        self.assertIn("| dist | not run | Milena only: ", updated())
        self.assertIn("| wire | not run | in the same run: ", updated())

    def test_a_second_update_changes_nothing(self):
        self.assertEqual(updated(page=updated()), updated())


class Clients(unittest.TestCase):
    def test_a_scenario_replaces_only_its_sign_and_reason(self):
        failed = {"codecs and acks": {"outcome": "failed", "reason": ""}}
        page = updated(clients={"java": {"version": "2", "scenarios": failed}})
        self.assertIn("| java | 2 | **✗** ✓ | ✓ – | · · |", page)
        self.assertIn("| java | record fields | a reason |", page)
