"""DuckDB, pyarrow, fastavro and Hadoop, which read what the sinks for object stores write. The first use installs them."""

import importlib
import io
import pathlib
import types
from typing import Any

from harness import processes
from harness.clients import browser_packages, maven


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


def hadoop(file: pathlib.Path) -> str:
    """The rows of a file of Parquet as lines `COLUMN: VALUE`, without nulls."""
    project = maven.Project("kafka/connect-iceberg")
    project.build()
    command = project.java(str(project.sources / "PrintParquet.java"), file)
    return processes.run(command, seconds=300).decode(errors="replace")


def avro(content: bytes) -> list[Any]:
    """The rows of a file, by fastavro."""
    return list(library("fastavro").reader(io.BytesIO(content)))
