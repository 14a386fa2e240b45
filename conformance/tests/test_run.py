"""What counts as failed when a case runs a second time, and which suites run against Kafka."""

import types
import unittest
from unittest import mock

import run
import suites
from harness import checks


def suite(*rounds):
    """A suite whose cases pass or fail as the round says; a round that is None breaks off."""
    left = list(rounds)

    def play(_):
        outcomes = left.pop(0)
        for title, passes in (outcomes or {"begun": True}).items():
            if checks.is_asked_for(title):
                with checks.case(title):
                    checks.true(passes, "as told")
        if outcomes is None:
            raise OSError("the suite broke off")

    return types.SimpleNamespace(run=play)


class RunAgain(unittest.TestCase):
    def outcome(self, fake):
        with mock.patch("suites.load", return_value=fake):
            return run.run_again("fake", None, run.run_suite("fake", None))

    def test_a_case_counts_as_failed_when_it_fails_twice(self):
        fake = suite({"well": True, "unlucky": False, "broken": False}, {"well": False, "unlucky": True, "broken": False})
        outcome = self.outcome(fake)
        self.assertEqual(outcome.failed, ["broken"])
        self.assertEqual(sorted(outcome.passed), ["fake: the suite ran to its end", "unlucky", "well"])

    def test_a_suite_that_broke_off_runs_whole(self):
        fake = suite(None, {"begun": True, "later": True})
        outcome = self.outcome(fake)
        self.assertEqual(outcome.failed, [])
        self.assertIn("later", checks.passed)

    def test_a_case_that_is_not_reached_again_has_failed(self):
        fake = suite({"broken": False}, None)
        self.assertEqual(self.outcome(fake).failed, ["broken"])


class AgainstKafka(unittest.TestCase):
    def test_without_names_only_suites_without_an_exemption_run(self):
        self.assertEqual(run.against_kafka(["dist", "wire", "kcat"], are_named=False), ["kcat"])

    def test_a_named_suite_runs_unless_it_is_only_for_milena(self):
        self.assertEqual(run.against_kafka(["dist", "wire", "kcat"], are_named=True), ["wire", "kcat"])

    def test_every_suite_is_in_exactly_one_folder(self):
        for name in run.SUITES:
            self.assertEqual(suites.file_of(name).stem, name)


if __name__ == "__main__":
    unittest.main()
