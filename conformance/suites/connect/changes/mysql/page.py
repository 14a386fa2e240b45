"""The example of docs/connect-mysql.md."""

from suites.connect.changes.mysql.stage import Stage


def play(stage: Stage) -> None:
    pass
