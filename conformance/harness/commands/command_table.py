"""The tables in conformance/commands: calls of Kafka's commands, and how their outputs are compared.

A line that begins with `#` is the title of the calls below it. Every other line is read like one of a shell:

    [MARK...] COMMAND ARGUMENT... [<<< INPUT]    a call of Kafka's command and of Milena's
    file NAME TEXT                               writes $D/NAME
    setup COMMAND ARGUMENT... [<<< INPUT]        Milena's command alone; it has to succeed
    start COMMAND ARGUMENT... [<<< INPUT]        the same in the background, until the table ends; its input stays open
    until TEXT COMMAND ARGUMENT...               repeats Milena's command until it prints the text
    samples                                      writes the files of harness/commands/sample_files.py to $F/samples
    down                                         kills the second broker; it is back when the table ends

The command `word-count DIRECTORY [KEY=VALUE...] ID` is the application of harness/clients/streams.py, with its state in the
directory.

`$S` is the address of a broker and `$Q` that of the controller; `$B` and `$C` are the options with them. `$D` is a directory, and
`$ID` the first id in the last output that had one. `$N` is the data directory of the first node, and `$F` a directory for files
that both programs read: the ids in the outputs of such a call have to be equal, too. `$X` is an address that refuses connections.
Both programs use one cluster, so each has names of its own: `@` stands for their beginning, `@@` for itself. In inputs and
files, `\\n`, `\\r` and `\\t` are what they are in Python.

Outputs and exit codes have to be equal, except for drawn ids, stack traces, log lines and help texts. Marks allow more:

    lines      lines may have any order
    words      so may the words of a line
    numbers    numbers may differ, and the spaces after them
    times      so may only dates, durations, rates, and all other numbers with a fraction
    denied     the broker's words for a missing right may be replaced by the usual ones of the error code
    errors     standard error may have other words (docs/differences.md)
    apart      Kafka's command needs a process of its own, because it ends Java
    until=TEXT the command gets SIGTERM when it has printed the text; repeated lines count once
    help       the text is Milena's own: both use the same output, and Milena's has every option of Kafka's
"""

import re
import shlex
from collections.abc import Iterator
from typing import NamedTuple

from harness.nodes import kafka

TABLES = kafka.HERE / "commands"
MARKS = {"lines", "words", "numbers", "times", "denied", "errors", "apart", "help"}
DIRECTIVES = {"file", "setup", "start", "until", "samples", "down"}

CLASS = r"(?:[a-z]\w*\.)+[A-Z][\w$]*"
# What an exception has below its first line.
FRAMES = r"(?:\t(?:at |\.\.\. |\t|Suppressed: ).*\n|Caused by: .*\n)+"
TRACE = re.compile(rf"(?m)^{CLASS}(?:: (.*))?\n(?:{FRAMES}\n?|\n)")
# On standard error, only the classes of Kafka's error codes count.
OTHER_CLASSES = re.compile(rf"(?m)^(?:(?!org\.apache\.kafka\.common\.errors\.){CLASS}: )+")
# The beginning of a help text after a mistake: of JOpt Simple, of argparse4j, and of Milena.
HELP = re.compile(r"(?ms)^Option(?: \(\* = required\))? +Description.*|^usage: .*?(?=^\S+: +error: )|^Usage: .*|^Did you mean:.*")
# Of Milena and of Kafka, and what Java puts before an exception that ends it.
LOG_LINE = re.compile(r'(?m)^(?:\d{4}-\d\d-\d\dT|\d\d:\d\d:\d\d,\d{3} [A-Z]+ ).*\n|^Exception in thread "main" ')
# Kafka prints Java's objects in this line of kafka-storage.
BOOTSTRAP = re.compile(r"(?m)^Bootstrap metadata: .*\n")
# With KIP-848, a member can get an empty assignment before the real one, depending on the moment.
EMPTY_ASSIGNMENT = re.compile(r'(?m)^.*"name":"partitions_assigned","partitions":\[\]}\n')
ID = re.compile(
    r"(?<![\w-])(?=[\w-]{0,21}[A-Z])(?=[\w-]{1,21}[A-Z0-9][a-z]*[A-Z0-9])(?=[\w-]{0,21}[a-z])[\w-]{21}[AQgw](?![\w-])"
)
DENIED = re.compile(r"not allowed on this \w+|Request Request\(.*|\w+ authorization failed\.")
TIMES = re.compile(
    r"""(?x) \d{4}-\d\d-\d\d\ [\d:,]{12} | (?<="timestamp":)\d+ | (?<![\w".])\d+\.\d+(?:E-?\d+)?(?!th) | \d+(?=\ ms\ )
    | (?<=th\ =\ )\d+ | (?<=\.\d{4},\ )-?\d+,\ -?\d+(?=,) | \w{3}\ at\ \d+\ [AP]M"""
)


class Line(NamedTuple):
    """A line of a table; `directive` is None for a call that is compared."""

    text: str
    directive: str | None
    marks: set[str]
    words: list[str]
    input: str


class Result(NamedTuple):
    """How a call ended."""

    output: str
    errors: str
    exit: int


def sections(table: str) -> Iterator[tuple[str, list[Line]]]:
    """The titles of a table, each with its lines."""
    for section in re.split(r"(?m)^# ", (TABLES / f"{table}.txt").read_text())[1:]:
        title, *lines = section.splitlines()
        yield title, [parsed(line) for line in lines if line]


def parsed(text: str) -> Line:
    words, marks, typed = shlex.split(text), set(), ""
    directive = words.pop(0) if words[0] in DIRECTIVES else None
    while not directive and (words[0] in MARKS or words[0].startswith("until=")):
        marks.add(words.pop(0))
    if "$F" in text:
        marks.add("ids")
    if "<<<" in words:
        *words, _, typed = words
    return Line(text, directive, marks, words, unescaped(typed))


def unescaped(text: str) -> str:
    return text.replace("\\n", "\n").replace("\\r", "\r").replace("\\t", "\t")


def comparable(result: Result, marks: set[str]) -> Result:
    """A result without what may differ."""
    output = EMPTY_ASSIGNMENT.sub("", BOOTSTRAP.sub("", TRACE.sub("", result.output)))
    errors = HELP.sub("", LOG_LINE.sub("", result.errors))
    # A command prints the message and then the trace, or only the trace.
    is_told = lambda trace: errors[: trace.start()].endswith(f"{trace[1]}\n")
    errors = OTHER_CLASSES.sub("", TRACE.sub(lambda trace: "" if is_told(trace) else trace[0].partition("\n")[0] + "\n", errors))
    if "errors" in marks:
        errors = ""
    elif re.search(": +error: ", errors):
        # argparse4j breaks lines, and fills them up with spaces.
        errors = "".join(errors.split()).replace(".sh:", ":")
    return Result(masked(output, marks), masked(errors.strip(), marks), result.exit)


def masked(text: str, marks: set[str]) -> str:
    text = re.sub(r"\(Commit:\w+\)", "(Commit:ID)", text if "ids" in marks else ID.sub("ID", text))
    if "numbers" in marks:
        text = re.sub(r" +\t", "\t", re.sub(r"-?\d+ *", "N", text))
    if "denied" in marks:
        text = DENIED.sub("DENIED", text)
    if "times" in marks:
        text = TIMES.sub("T", text)
    lines = text.split("\n")
    if "words" in marks:
        lines = ["|".join(sorted(re.split(r"([\s,;\[\]{}()\"])", line.strip()))) for line in lines]
    return "\n".join(sorted(lines) if marks & {"lines", "words"} else lines)


def options_of(help_text: str) -> set[str]:
    """The options that a help text describes."""
    return set(re.findall(r"(?m)^(?:\* |  (?:-\w(?: \w+)?, )?)?--([\w.-]*\w)(?=$|,| [<\[ A-Z{]| \w+[=:]| \d)", help_text))
