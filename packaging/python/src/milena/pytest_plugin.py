"""The fixture `milena` and its marker. pytest loads this module through an entry point."""

from collections.abc import Generator, Iterator

import pytest

from milena import Milena

_CLUSTER = pytest.StashKey[Milena]()


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "milena(**options): the options of the milena fixture, as for milena.Milena")


@pytest.fixture
def milena(request: pytest.FixtureRequest) -> Iterator[Milena]:
    """A new cluster for this test. Set its options with `@pytest.mark.milena(nodes=3)`."""
    markers = list(request.node.iter_markers("milena"))[::-1]
    if unnamed := [value for marker in markers for value in marker.args]:
        raise TypeError(f"pytest.mark.milena takes only keyword arguments, such as nodes=3, but got {unnamed[0]!r}")
    with Milena(**{key: value for marker in markers for key, value in marker.kwargs.items()}) as cluster:
        request.node.stash[_CLUSTER] = cluster
        yield cluster


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    if report.failed and (cluster := item.stash.get(_CLUSTER, None)):
        report.sections.append(("milena log", cluster.log))
    return report
