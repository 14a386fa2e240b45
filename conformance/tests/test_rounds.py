"""When repeated work has become as cheap as it gets."""

import unittest

from harness.costs import rounds


class Cheapest(unittest.TestCase):
    def setUp(self):
        rounds.unsteady.clear()

    def test_two_equal_rounds_are_not_the_end(self):
        costs = [20, 19, 14, 8, 4, 3, 3.5, 2.8, 3.1, 1]
        self.assertEqual(rounds.cheapest("work", costs.__getitem__), 2.8)
        self.assertEqual(rounds.unsteady, [])

    def test_work_that_still_becomes_cheaper_is_named(self):
        costs = [16, 8, 4, 2]
        self.assertEqual(rounds.cheapest("work", costs.__getitem__, rounds_max=4), 2)
        self.assertEqual(rounds.unsteady, ["work: still becoming cheaper after 4 rounds"])

    def test_work_that_costs_nothing_measurable_ends(self):
        self.assertEqual(rounds.cheapest("work", lambda _: 0), 0)
        self.assertEqual(rounds.unsteady, [])


if __name__ == "__main__":
    unittest.main()
