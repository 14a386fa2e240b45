"""Diskless topics."""
