"""`milena storage` beside `kafka-storage`: what the one formats the other takes for its own, and the records are the same."""

import json
import pathlib
import re
import tempfile

from harness import processes
from harness.checks import case, equal, true
from harness.nodes import brokers, kafka

MILENA_ONLY = "tests `milena storage`, and compares it with kafka-storage"
CLUSTER = "MkU3OEVBNTcwNTJENDM2Qk"
# Directories for older releases get the files that this version writes, which those releases can read.
LAST_WITH_BOOTSTRAP_FILE = "4.3.1"
VOTERS = (
    "7@127.0.0.1:19093:JEXY6aqzQY-32P5TStzaFg,5@example.com:8083:MvDxzVmcRsaTz33bUuRU6A,"
    "6@[fe00::a:1]:8084:07R5amHmR32VDA6jHkGbTA,4@:8085:UEeb5ZnxSzWTMn1DlSVHZg,3@[::ffff:10.0.0.1]:1:RqxcP7aRQDG_dbGfOo6wLw"
)
ALICE = "SCRAM-SHA-256=[name=alice,password=alice-secret,salt=c2FsdA==]"
BOB = 'SCRAM-SHA-512=[name="bob",iterations=8192,salt="N3E=",password="b=b"]'
CAROL = 'SCRAM-SHA-512=[name=carol,salt=N3E,saltedpassword="YCE="]'
NO_USERS = [
    "alice",
    "PLAIN=[name=alice,password=x]",
    "SCRAM-SHA-256=name=alice,password=x",
    "SCRAM-SHA-256=[password=x]",
    "SCRAM-SHA-256=[]",
    "SCRAM-SHA-256=[name=alice]",
    "SCRAM-SHA-256=[name=alice,password=]",
    "SCRAM-SHA-256=[name=alice,saltedpassword=YCE=]",
    "SCRAM-SHA-256=[name=alice,salt=N3E=,saltedpassword=]",
    "SCRAM-SHA-256=[name=alice,salt=?,password=x]",
    "SCRAM-SHA-256=[name=alice,password=x,iterations=4095]",
    "SCRAM-SHA-256=[name=alice,password=x,iterations=16385]",
    "SCRAM-SHA-256=[name=alice,password=x,admin=true]",
]
NO_VOTERS = [
    ",",
    "7",
    "7@h:1",
    "-7@h:1:JEXY6aqzQY-32P5TStzaFg",
    "7@h:65536:JEXY6aqzQY-32P5TStzaFg",
    "7@h:1:short",
    "7@h:1:JEXY6aqzQY-32P5TStzaFg,7@h:2:JEXY6aqzQY-32P5TStzaFg",
]


def run(world):
    with tempfile.TemporaryDirectory() as scratch:
        scratch = pathlib.Path(scratch)
        for name, options in [
            ("the defaults", ()),
            ("a feature left out", ("-f", "group.version=0")),
            ("a node that joins", ("-N",)),
            ("initial controllers", ("-I", VOTERS)),
            ("initial controllers that are others", ("-I", VOTERS.partition(",")[2])),
            ("users", ("-S", ALICE, "-S", BOB, "-S", CAROL)),
        ]:
            release = () if kafka.VERSION == kafka.NEWEST else ("-r", kafka.RELEASE)
            formats_alike(scratch / name.replace(" ", "-"), name, (*options, *release))
        formats_alike(scratch / "broker", "a broker", ("-N", "-r", kafka.RELEASE), roles="broker")
        for release in ("4.3", "4.0"):
            formats_alike(scratch / release, f"release {release}", ("-r", release), version=LAST_WITH_BOOTSTRAP_FILE)
        refuse_alike(scratch / "refused")
        tells_alike(scratch / "told")


def formats_alike(scratch, name, options, version=kafka.VERSION, roles="broker,controller"):
    """Both format two directories with the same options; Kafka's dump tool reads the files of both."""
    ours, theirs = (scratch / "ours", scratch / "theirs")
    standalone = () if {"-N", "-I"} & set(options) else ("-s",)
    milena("format", "-t", CLUSTER, "-c", properties(ours, roles), *standalone, *options)
    kafka.format_storage(version, "-t", CLUSTER, "-c", properties(theirs, roles), *standalone, *options)
    with case(f"milena storage format with {name} leaves the files that kafka-storage leaves"):
        equal(files(ours), files(theirs), "files")
    for file in sorted(file for file in files(theirs) if file.endswith("checkpoint")):
        with case(f"with {name}, {file.replace('/', ' of ', 1)} holds the records that Kafka writes"):
            equal(dumped(ours / file), dumped(theirs / file), "records")
            # A node that is a cluster of its own draws the id of its directory.
            if "-s" not in standalone or "bootstrap" in file:
                equal(timeless(ours / file), timeless(theirs / file), "bytes")
    with case(f"with {name}, meta.properties is Kafka's but for the directory's id"):
        lines = lambda side: sorted(
            line for line in (side / "a/meta.properties").read_text().splitlines() if not line.startswith(("#", "directory.id="))
        )
        equal(lines(ours), lines(theirs), "lines")


def refuse_alike(scratch):
    """What is no user and no voter is refused by both, and nothing is formatted."""
    tools = kafka.Tools()
    for option, arguments in [("--add-scram", NO_USERS), ("--initial-controllers", NO_VOTERS)]:
        with case(f"milena storage format refuses as {option} what kafka-storage refuses"):
            for argument in arguments:
                file = properties(scratch / "d")
                words = ("format", "-t", CLUSTER, "-c", str(file), f"{option}={argument}")
                standalone = ("-s",) if option == "--add-scram" else ()
                text, code = tools.run("kafka-storage", *words, *standalone)
                true(code != 0, f"kafka-storage takes {argument}: {text}")
                done = processes.finish([brokers.Milena.binary(), "storage", *words, *standalone])
                true(done.returncode == 2, f"milena takes {argument}, or fails otherwise: {done.stderr}")
                equal(files(scratch / "d"), [], "files")
    tools.close()


def tells_alike(scratch):
    ours = properties(scratch / "ours")
    with case("kafka-storage info takes what milena formatted for formatted, and milena what kafka-storage formatted"):
        milena("format", "-t", CLUSTER, "-c", ours)
        told = kafka.tool("kafka-storage", "info", "-c", ours)
        true(f"cluster.id={CLUSTER}" in told and "node.id=7" in told and "problem" not in told, told)
        theirs = properties(scratch / "theirs")
        kafka.tool("kafka-storage", "format", "-t", CLUSTER, "-c", theirs, "-s")
        info = json.loads(milena("info", "-c", theirs, "-o", "json"))
        equal([info["cluster_id"], info["node_id"], info["problems"]], [CLUSTER, 7, []], "cluster, node, problems")
    with case("what one formatted, the other does not format again"):
        done = processes.finish([brokers.Milena.binary(), "storage", "format", "-t", CLUSTER, "-c", theirs])
        true(done.returncode == 1 and b"is formatted already" in done.stderr, done.stderr)
        _, text, code = kafka.finish("kafka-storage", "format", "-t", CLUSTER, "-c", ours, "-s")
        true(code == 1 and "is already formatted" in text, text)


def properties(directory, roles="broker,controller"):
    """The settings of a node with two directories below this one."""
    directory.mkdir(parents=True, exist_ok=True)
    file = directory.parent / f"{directory.name}.properties"
    controller = ",CONTROLLER://127.0.0.1:19093" if "controller" in roles else ""
    file.write_text(f"""process.roles={roles}
node.id=7
listeners=PLAINTEXT://127.0.0.1:19092{controller}
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=127.0.0.1:19093
log.dirs={directory}/a,{directory}/b
""")
    return file


def files(directory):
    found = (path for path in directory.rglob("*") if path.is_file() and path.name != ".lock")
    return sorted(str(path.relative_to(directory)) for path in found)


def dumped(file):
    """The records of a file of the metadata log, without times, sizes and random ids."""
    # The tool reads a file's kind from its name.
    kind = "--cluster-metadata-decoder"
    if file.name == "bootstrap.checkpoint":
        copy = file.parent.parent / f"{file.parent.name}-dump" / "00000000000000000000-0000000000.checkpoint"
        copy.parent.mkdir(exist_ok=True)
        copy.write_bytes(file.read_bytes())
        file = copy
    lines = kafka.tool("kafka-dump-log", kind, "--files", file).splitlines()
    records = [line for line in lines if line.lstrip("| ").startswith(("offset:", "baseOffset:"))]
    varying = r"(CreateTime|position|size|crc|lastContainedLogTimestamp\"?):? ?-?\d+|\"voterDirectoryId\":\"[^\"]*\""
    return [re.sub(varying, "", line) for line in records]


def timeless(file):
    """The bytes of a file of the metadata log but for those that tell when it was written, and the checksums over them."""
    content = bytearray(file.read_bytes())
    # The time of the last record, which the header of a snapshot tells first of all.
    content[73:81] = bytes(8)
    batch = 0
    while batch < len(content):
        content[batch + 17 : batch + 21] = bytes(4)
        content[batch + 27 : batch + 43] = bytes(16)
        batch += 12 + int.from_bytes(content[batch + 8 : batch + 12], "big")
    return content.hex()


def milena(*words):
    return processes.run([brokers.Milena.binary(), "storage", *map(str, words)]).decode()
