"""Each anomaly is found in a small history, and none in a clean one."""

import unittest

from harness.checks import Mismatch
from harness.faults.anomalies import Outcome, Polled, Restarted, Sent, check, found

AUDITOR = "auditor"


def sent(*values, producer="p", transaction="", outcome=Outcome.WRITTEN):
    """Records of one producer, without the places where they are."""
    return [Sent(producer, "t", value, outcome, transaction=transaction) for value in values]


def acknowledged(value, offset, partition=0):
    """A record at the place that its acknowledgement named."""
    return Sent("p", "t", value, Outcome.WRITTEN, partition, offset)


def log(*values, consumer=AUDITOR, first=0, partition=0, transaction=""):
    """What a consumer reads, offset by offset; None is an offset that it does not get."""
    places = enumerate(values, first)
    return [Polled(consumer, "t", partition, offset, value, transaction) for offset, value in places if value is not None]


class Anomalies(unittest.TestCase):
    def kinds(self, expected, writes, reads):
        self.assertEqual(sorted({anomaly.kind for anomaly in found(writes, reads, AUDITOR)}), sorted(expected))

    def test_a_clean_history_has_none(self):
        writes = [
            *(acknowledged(value, offset) for offset, value in enumerate("abc")),
            *sent("d", "e", transaction="committed"),
            *sent("x", transaction="aborted", outcome=Outcome.ABORTED),
            *sent("y", outcome=Outcome.UNKNOWN),
        ]
        reader = [Restarted("r", "t", 0, 0), *log("a", "b", consumer="r"), Restarted("r", "t", 0, 1)]
        again = log("b", "c", None, "d", "e", consumer="r", first=1)
        self.kinds([], writes, [*reader, *again, *log("a", "b", "c", None, "d", "e")])

    def test_a_lost_write_is_found(self):
        self.kinds(["lost write"], sent("a", "b"), log("a"))
        self.kinds(["lost write"], sent("a", "b", outcome=Outcome.UNKNOWN), log("a", "b", consumer="r") + log("a"))

    def test_a_duplicate_is_found(self):
        self.kinds(["duplicate"], sent("a"), log("a") + log("a", partition=1))

    def test_inconsistent_offsets_are_found(self):
        self.kinds(["inconsistent offsets", "lost write"], [acknowledged("a", 0), *sent("b")], log("b"))
        self.kinds(["inconsistent offsets", "duplicate"], sent("a", "b", producer="q"), log("a", consumer="r") + log("b", "a"))

    def test_an_unsent_record_is_found(self):
        self.kinds(["unsent record"], sent("a"), log("a", "b"))

    def test_an_aborted_read_is_found(self):
        self.kinds(["aborted read"], sent("a", outcome=Outcome.ABORTED), log("a"))

    def test_a_torn_transaction_is_found(self):
        self.kinds(["torn transaction"], sent("a", "b", transaction="x", outcome=Outcome.UNKNOWN), log("a"))

    def test_nonmonotonic_sends_are_found(self):
        self.kinds(["internal nonmonotonic send"], sent("a", "b", transaction="x"), log("b", "a"))
        self.kinds(["external nonmonotonic send"], sent("a", transaction="x") + sent("b", transaction="y"), log("b", "a"))
        self.kinds(["external nonmonotonic send"], sent("a", "b"), log("b", "a"))
        self.kinds([], sent("a") + sent("b", producer="q"), log("b", "a"))

    def test_nonmonotonic_polls_are_found(self):
        writes, audit = sent("a", "b"), log("a", "b")
        self.kinds(["external nonmonotonic poll"], writes, audit + log("a", "b", consumer="r") + log("b", consumer="r", first=1))
        internal = log("a", "b", consumer="r", transaction="x") + log("a", "b", consumer="r", transaction="x")
        self.kinds(["internal nonmonotonic poll"], writes, audit + internal)

    def test_a_consumer_goes_back_to_its_commit_and_no_further(self):
        writes, audit = sent("a", "b"), log("a", "b")
        rejoined = [*log("a", "b", consumer="r"), Restarted("r", "t", 0, 1)]
        self.kinds([], writes, audit + rejoined + log("b", consumer="r", first=1))
        self.kinds(["external nonmonotonic poll"], writes, audit + rejoined + log("a", "b", consumer="r"))

    def test_skipped_polls_are_found(self):
        writes, audit = sent("a", "b", "c"), log("a", "b", "c")
        self.kinds(["external skipped poll"], writes, audit + log("a", None, "c", consumer="r"))
        self.kinds(["internal skipped poll"], writes, audit + log("a", None, "c", consumer="r", transaction="x"))
        self.kinds(["external skipped poll"], writes, [*audit, Restarted("r", "t", 0, 0), *log("b", "c", consumer="r", first=1)])

    def test_a_failure_tells_how_many_there_are(self):
        with self.assertRaisesRegex(Mismatch, "2 × lost write: t: a, without an offset; t: b"):
            check(sent("a", "b", "c"), log("c"), AUDITOR)


if __name__ == "__main__":
    unittest.main()
