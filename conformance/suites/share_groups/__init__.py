"""Suites for share groups with real consumers."""
