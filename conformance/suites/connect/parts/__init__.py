"""The cases of the suites for Connect, by subject."""
