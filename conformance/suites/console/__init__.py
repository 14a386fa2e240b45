"""Suites for the console in a browser."""
