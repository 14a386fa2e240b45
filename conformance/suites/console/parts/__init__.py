"""The parts of the suites for the console."""
