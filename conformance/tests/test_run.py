"""What counts as failed when a case runs a second time."""

import types
import unittest
from unittest import mock

import run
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


if __name__ == "__main__":
    unittest.main()
