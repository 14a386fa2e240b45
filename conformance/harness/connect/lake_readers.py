"""DuckDB, pyarrow and fastavro, which read what the sinks for object stores write. The first use installs them."""

import importlib
import io
import pathlib
import types
from typing import Any

from harness.clients import browser_packages


def library(name: str) -> types.ModuleType:
    """A module of the packages in lake-requirements.txt."""
    browser_packages.install(pathlib.Path(__file__).with_name("lake-requirements.txt"))
    return importlib.import_module(name)


def query(sql: str) -> list[tuple[Any, ...]]:
    """The rows that DuckDB gives."""
    with library("duckdb").connect(config={"autoinstall_known_extensions": False}) as database:
        return database.sql(sql).fetchall()


def parquet(content: bytes) -> list[Any]:
    """The rows of a file, by pyarrow."""
    return library("pyarrow.parquet").ParquetFile(io.BytesIO(content)).read().to_pylist()


def avro(content: bytes) -> list[Any]:
    """The rows of a file, by fastavro."""
    return list(library("fastavro").reader(io.BytesIO(content)))
