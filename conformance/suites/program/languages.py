"""The test packages, built and installed from their files. The tests of docs/testing.md run with them, and so do those in
`conformance/languages`: outside the checkout, and without Rust or MILENA_BINARY."""

import os
import pathlib
import platform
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
VITEST = "vitest@5.1.2"
JEST = "jest@30.5.2"


def run(world):
    examples = re.findall(r"```(python|java|go|js)\n(?:#|//) (\S+)\n(.*?)```", PAGE.read_text(), re.DOTALL)
    with tempfile.TemporaryDirectory(prefix="milena-languages-") as scratch:
        place = pathlib.Path(scratch)
        files = place / "files"
        with case("the packages are built"):
            xtask = ["cargo", "run", "--quiet", "--manifest-path", str(brokers.ROOT / "Cargo.toml"), "--package", "xtask", "--"]
            processes.run([*xtask, "test-packages", "--binary", brokers.Milena.binary(), "--out", str(files)], seconds=1200)
        for fence, test, own in (
            ("python", in_python, "test_methods.py"),
            ("js", in_javascript, "methods.test.mjs"),
            ("java", in_java, "*Test.java"),
            ("go", in_go, "methods_test.go"),
        ):
            with case(f"the tests in {fence} pass, and the first one has at most ten lines"):
                directory = place / fence
                tests = directory / "src/test/java" if fence == "java" else directory
                tests.mkdir(parents=True)
                for file in NEEDED.glob(own):
                    shutil.copy(file, tests)
                blocks = [(name, text) for language, name, text in examples if language == fence]
                true(len(blocks) >= 3 and len(blocks[1][1].splitlines()) <= 10, f"the examples: {blocks}")
                for name, text in blocks:
                    (tests / name).write_text(text)
                test(directory, files)


def in_directory(directory, *command, **variables):
    path = os.pathsep.join(it for it in os.environ["PATH"].split(os.pathsep) if not pathlib.Path(it, "cargo").exists())
    environment = {key: value for key, value in os.environ.items() if key != "MILENA_BINARY"} | {"PATH": path} | variables
    done = processes.finish(["env", "-C", str(directory), *map(str, command)], seconds=600, environment=environment)
    true(done.returncode == 0, (done.stdout + done.stderr).decode(errors="replace")[-3000:])


def in_python(directory, files):
    python = directory / "environment/bin/python"
    in_directory(directory, sys.executable, "-m", "venv", "environment")
    in_directory(directory, python, "-m", "pip", "install", "--quiet", "-r", NEEDED / "requirements.txt", *files.glob("*.whl"))
    in_directory(directory, python, "-m", "pip", "install", "--quiet", "--target", "environment/target", *files.glob("*.whl"))
    in_directory(directory, python, "-m", "pytest", "--quiet")


def in_javascript(directory, files):
    for file in ("package.json", "package-lock.json"):
        shutil.copy(SOURCES / "kafkajs" / file, directory)
    in_directory(directory, "npm", "install", "--ignore-scripts", VITEST, JEST, *files.glob("*.tgz"))
    in_directory(directory, "node", "--test", "payments.test.mjs", "methods.test.mjs")
    in_directory(directory, "npx", "vitest", "run", "retries")
    shutil.copy(NEEDED / "jest.test.cjs", directory)
    in_directory(directory, "npx", "jest", "jest.test.cjs")


def in_java(directory, files):
    api, binary = sorted(files.glob("*.jar"), key=lambda it: len(it.name))
    version, classifier = api.stem.removeprefix("milena-testing-"), f"linux-{platform.machine()}"
    shutil.copy(NEEDED / "pom.xml", directory)
    # The user's repository only serves as a cache, so that it gets no jar of this build.
    maven = ["mvn", "--quiet", "--batch-mode", f"-Dmaven.repo.local={directory / 'repository'}"]
    maven.append(f"-Dmaven.repo.local.tail={pathlib.Path.home() / '.m2/repository'}")
    in_directory(files, *maven, "install:install-file", f"-Dfile={api}")
    names = ["-DgroupId=milena", "-DartifactId=milena-testing", f"-Dversion={version}", f"-Dclassifier={classifier}"]
    in_directory(files, *maven, "install:install-file", f"-Dfile={binary}", *names, "-Dpackaging=jar", "-DgeneratePom=false")
    properties = [f"-Dmilena.version={version}", f"-Dmilena.platform={classifier}"]
    in_directory(directory, *maven, "test", *properties, XDG_CACHE_HOME=str(directory / "cache"))


def in_go(directory, files):
    for file in ("go.mod", "go.sum"):
        shutil.copy(SOURCES / "go" / file, directory)
    in_directory(directory, "tar", "--extract", "--file", *files.glob("milenatest-*.tar.gz"))
    in_directory(directory, "go", "mod", "edit", "-require=milenatest@v0.0.0", "-replace=milenatest=./milenatest")
    in_directory(directory, "go", "test", ".", MILENA_BINARY=brokers.Milena.binary())
