"""Suites for the metrics of nodes and clients."""
