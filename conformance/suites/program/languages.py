"""The tests of docs/testing.md, each in its language and by its test runner, with the program on the PATH."""

import os
import pathlib
import re
import shutil
import sys
import tempfile

from harness import processes
from harness.checks import case, true
from harness.clients.libraries import SOURCES
from harness.nodes import brokers, kafka

MILENA_ONLY = "tests a page of Milena's manual"
PAGE = kafka.HERE.parent / "docs/testing.md"
NEEDED = kafka.HERE / "languages"


def run(world):
    examples = dict(re.findall(r"```(python|java|go|js)\n(.*?)```", PAGE.read_text(), re.DOTALL))
    with tempfile.TemporaryDirectory(prefix="milena-languages-") as scratch:
        place = pathlib.Path(scratch)
        (place / "bin").mkdir()
        shutil.copy(brokers.Milena.binary(), place / "bin/milena")
        environment = {**os.environ, "PATH": f"{place / 'bin'}:{os.environ['PATH']}"}
        for language, test in (("python", in_python), ("java", in_java), ("go", in_go), ("js", in_javascript)):
            with case(f"the test in {language} passes"):
                directory = place / language
                directory.mkdir()
                command = test(directory, examples[language])
                done = processes.finish(command, seconds=300, environment=environment)
                told = (done.stdout + done.stderr).decode(errors="replace")
                true(done.returncode == 0, told[-1500:])


def in_python(directory: pathlib.Path, text: str) -> list[str]:
    """Writes the test and what it needs; the command that runs it."""
    (directory / "test_orders.py").write_text(text)
    processes.run([sys.executable, "-m", "venv", str(directory / "environment")], seconds=120)
    python = str(directory / "environment/bin/python")
    processes.run([python, "-m", "pip", "install", "--quiet", "-r", str(NEEDED / "requirements.txt")], seconds=300)
    return [python, "-m", "pytest", "--quiet", str(directory)]


def in_java(directory: pathlib.Path, text: str) -> list[str]:
    """As in_python."""
    tests = directory / "src/test/java"
    tests.mkdir(parents=True)
    (tests / "OrdersTest.java").write_text(text)
    shutil.copy(NEEDED / "pom.xml", directory)
    return ["mvn", "--quiet", "--batch-mode", "--file", str(directory / "pom.xml"), "test"]


def in_go(directory: pathlib.Path, text: str) -> list[str]:
    """As in_python."""
    (directory / "orders_test.go").write_text(text)
    for file in ("go.mod", "go.sum"):
        shutil.copy(SOURCES / "go" / file, directory)
    return ["go", "test", "-C", str(directory), "."]


def in_javascript(directory: pathlib.Path, text: str) -> list[str]:
    """As in_python."""
    (directory / "orders.test.js").write_text(text)
    for file in ("package.json", "package-lock.json"):
        shutil.copy(SOURCES / "kafkajs" / file, directory)
    processes.run(["npm", "ci", "--silent", "--ignore-scripts", "--prefix", str(directory)], seconds=300)
    return ["node", "--test", str(directory / "orders.test.js")]
