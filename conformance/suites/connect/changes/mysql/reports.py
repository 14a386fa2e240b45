"""Corners from which bug reports about sources for MySQL have come."""

from suites.connect.changes.mysql.stage import Stage


def play(stage: Stage) -> None:
    pass
