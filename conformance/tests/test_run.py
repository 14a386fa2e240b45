"""What counts as failed when a case runs a second time, and which suites run."""

import pathlib
import tempfile
import types
import unittest
from unittest import mock

import run
import suites
from harness import checks, progress


def suite(*rounds):
    """A suite whose cases pass or fail as the round says; a round that is None breaks off."""
    left = list(rounds)

    def play(_):
        outcomes = left.pop(0)
        for title, passes in (outcomes or {"begun": True}).items():
            if checks.is_asked_for(title):
                with checks.case(title):
                    if passes is checks.Violation:
                        raise checks.Violation("a lost write")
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

    def test_a_broken_guarantee_counts_in_either_run(self):
        self.assertEqual(self.outcome(suite({"kept": checks.Violation}, {"kept": True})).failed, ["kept"])
        self.assertEqual(self.outcome(suite(None, {"begun": checks.Violation})).failed, ["begun"])

    def test_a_suite_that_broke_off_runs_whole(self):
        fake = suite(None, {"begun": True, "later": True})
        outcome = self.outcome(fake)
        self.assertEqual(outcome.failed, [])
        self.assertIn("later", checks.passed)

    def test_cases_that_only_the_second_run_reaches_count(self):
        outcome = self.outcome(suite(None, {"begun": True, "later": True, "broken": False}))
        self.assertEqual(outcome.failed, ["broken"])
        self.assertIn("later", outcome.passed)

    def test_a_case_that_is_not_reached_again_has_failed(self):
        fake = suite({"broken": False}, None)
        self.assertEqual(self.outcome(fake).failed, ["broken"])


class Resume(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch("harness.results.DIRECTORY", self.directory))
        self.use("harness.nodes.brokers.Milena.binary", "node")
        self.use("harness.connect.workers.binary", "worker")
        for name, failed in {"kcat": [], "wire": ["broken"], "dist": [], "connect_lake": []}.items():
            run.keep(name, run.World("milena", quick=True), run.Outcome(["well"], failed, 1))

    def use(self, function, content):
        (self.directory / content).write_text(content)
        self.enterContext(mock.patch(function, return_value=str(self.directory / content)))

    def left_out(self, quick=True):
        return sorted(progress.passed_before(run.SUITES, "milena", quick))

    def test_suites_that_passed_are_left_out_unless_they_test_packages(self):
        self.assertEqual(self.left_out(), ["connect_lake", "kcat"])

    def test_a_quick_run_does_not_replace_a_full_one(self):
        self.assertEqual(self.left_out(quick=False), [])

    def test_a_new_worker_routes_events_again(self):
        run.keep("bus_routing", run.World("milena", quick=True), run.Outcome(["well"], [], 1))
        self.assertIn("bus_routing", self.left_out())
        self.use("harness.connect.workers.binary", "new worker")
        self.assertNotIn("bus_routing", self.left_out())

    def test_a_changed_library_is_tested_again(self):
        run.keep("streams_port", run.World("milena", quick=True), run.Outcome(["well"], [], 1))
        self.assertIn("streams_port", self.left_out())
        self.enterContext(mock.patch("harness.progress.sources_digest", return_value="other"))
        self.assertEqual(self.left_out(), ["connect_lake", "kcat"])

    def test_a_new_program_is_tested_again(self):
        self.use("harness.connect.workers.binary", "new worker")
        self.assertEqual(self.left_out(), ["kcat"])
        self.use("harness.nodes.brokers.Milena.binary", "new node")
        self.assertEqual(self.left_out(), [])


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
