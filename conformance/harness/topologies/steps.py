"""The input of a case: records with nulls, ties, disorder and headers, waits, and commits."""

from random import Random

from harness.topologies.cases import Case, Step, input_topics

# One key is a prefix of another, one is empty, and one has bytes above 127.
KEYS = ["a", "b", "ab", "é", ""]
HEADERS = [["h", "1"], ["h", "2"], ["empty", ""], ["none", None]]


def generate(random: Random, case: Case) -> list[Step]:
    topics, keys = input_topics(case), KEYS[: random.randint(1, len(KEYS))]
    has_timers = any(node.get("punctuate") == "wall_clock" for node in case["nodes"])
    # The last byte overflows after 255, and a segment of Java's stores ends at 60,000.
    now = random.choice([0, 0, 0, 240, 59_980, 1_700_000_000_000])
    disorder = random.choice([0, 0.2, 0.4])
    steps: list[Step] = []
    for index in range(random.randint(8, 22) + 2 * len(topics)):
        now += random.choice([0, 0, 1, 1, 1, 2, 3, 5]) if random.random() < 0.96 else 25
        delay = random.randint(1, random.choice([3, 10, 25])) if random.random() < disorder else 0
        key = random.choice(keys) if random.random() < 0.93 else None
        value = random.choices([f"v{index}", "same", None, "", "long" * 17], [70, 12, 14, 3, 1])[0]
        steps.append({"topic": random.choice(topics), "key": key, "value": value, "time": max(0, now - delay)})
        if random.random() < 0.25:
            steps[-1]["headers"] = random.sample(HEADERS, random.randint(1, 2))
        if has_timers and random.random() < 0.3:
            steps.append({"wait": random.choice([0, 1, 2, 5, 23])})
        if "manual_commits" in case and random.random() < 0.2:
            steps.append({"commit": True})
    return [*steps, {"commit": True}]
