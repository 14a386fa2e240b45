"""Named cases that pass or fail, and what a case may assert."""

import contextlib
import hashlib
import re
import threading
import time
import traceback
from collections.abc import Iterable

# Titles of the cases that ended since the last `begin`.
passed: list[str] = []
failures: list[str] = []
# Those of the failures that no second run makes good.
violations: list[str] = []
# Titles of the cases that are run again; a suite whose cases do not build on each other leaves the others out. Empty: all.
again: set[str] = set()
# What the titles of cases begin with while a suite repeats them under other circumstances.
circumstances: list[str] = []
# Suites may run cases side by side: one at a time is counted and printed.
counting = threading.Lock()


class Mismatch(Exception):
    """The broker under test did something else than expected."""


class Violation(Mismatch):
    """A guarantee was broken, such as that acknowledged records are kept."""


def begin(titles: Iterable[str] = ()) -> None:
    """Forgets the outcomes so far; `titles` are the cases of the next suite that are run again."""
    passed.clear()
    failures.clear()
    violations.clear()
    again.clear()
    again.update(titles)


def is_asked_for(title: str) -> bool:
    """Whether a case that builds on no other has to run."""
    return not again or title in again


@contextlib.contextmanager
def titled(words: str):
    """Puts words before the titles of all cases within."""
    circumstances.append(words)
    try:
        yield
    finally:
        circumstances.pop()


@contextlib.contextmanager
def case(title):
    """Runs one named case; its failure is reported and remembered, and the next case still runs."""
    title = ": ".join([*circumstances, title])
    begun = time.monotonic()
    try:
        yield
    except Exception as failure:
        where = traceback.extract_tb(failure.__traceback__)[-1]
        with counting:
            failures.append(title)
            if isinstance(failure, Violation):
                violations.append(title)
            print(
                f"FAILED {title}\n       {type(failure).__name__}: {failure}\n       at {where.name}:{where.lineno}", flush=True
            )
    else:
        with counting:
            passed.append(title)
            print(f"ok     {title} ({time.monotonic() - begun:.1f} s)", flush=True)


def equal(found, expected, what):
    """Fails unless both are equal; long values are shortened around their first difference."""
    if found != expected:
        raise Mismatch(f"{what}:\n       found    {shorten(found, expected)}\n       expected {shorten(expected, found)}")


def guaranteed(found: object, expected: object, what: str) -> None:
    """As `equal`, for a difference that breaks a guarantee."""
    try:
        equal(found, expected, what)
    except Mismatch as mismatch:
        raise Violation(*mismatch.args) from None


def true(condition, what):
    """Fails unless the condition holds."""
    if not condition:
        raise Mismatch(what)


def search[Text: (bytes, str)](pattern: Text, text: Text) -> re.Match[Text]:
    """The first match of a regular expression; fails if there is none."""
    found = re.search(pattern, text)
    if found is None:
        raise Mismatch(f"no match of {pattern!r} in {text[-1500:]!r}")
    return found


def digest(lines):
    """One figure for a multiset of byte lines: equal exactly when the same lines occur equally often."""
    total = hashlib.sha256()
    for line in sorted(lines):
        total.update(line + b"\n")
    return total.hexdigest()


def shorten(value, other):
    """A value as text, from shortly before the place where it begins to differ from the other one."""
    text, rival = str(value), str(other)
    if len(text) <= 400:
        return text
    differs = next((at for at, (a, b) in enumerate(zip(text, rival)) if a != b), min(len(text), len(rival)))
    return f"... [{max(0, differs - 80)}] {text[max(0, differs - 80) : differs + 200]} ... ({len(text)} characters)"
