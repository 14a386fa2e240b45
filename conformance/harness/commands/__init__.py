"""Calls of command-line tools, and the comparison of their outputs."""
