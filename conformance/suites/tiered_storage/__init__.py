"""Suites for tiered storage and its object stores."""
