"""Costs that valgrind counts in instructions."""
