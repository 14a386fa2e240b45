"""Patterns and events from a seed. They draw on few names and values, so that many pairs match or nearly match.

It avoids what docs/differences.md lists for event patterns.
"""

import json
import random
from collections.abc import Callable

NAMES = ["a", "b", "c"]
TEXTS = [
    "",
    "a",
    "ab",
    "abc",
    "Ab",
    "aB",
    "ba",
    "bab",
    "a*b",
    "a\\b",
    "5",
    "true",
    "null",
    "straße",
    "STRASSE",
    "Ärger",
    "ärger",
    "a\nb",
]
ADDRESSES = ["10.0.0.1", "10.0.0.255", "10.0.1.15", "192.168.7.9", "2001:db8::1", "2001:DB8:0::1", "2001:db8:1::f", "::1"]
NETWORKS = ["10.0.0.0/24", "10.0.0.200/25", "10.0.0.0/8", "192.168.7.8/31", "2001:db8::/32", "2001:db8::/48", "::/127"]
NUMBERS = ["0", "-0", "0.0", "1", "5", "5.0", "5e0", "50E-1", "-5", "-5.5", "0.1", "100", "1e2", "100.5", "1e300", "-1e-300"]
WILDCARDS = ["*", "a*", "*b", "a*b", "*a*", "*a*b", "a*b*c", "a\\*b", "a\\\\*", "ab", "*ß*", "10.*", "b*ab", ""]
# Each is refused by both.
BAD_TESTS = [
    *("[]", "{}", '{"regex":"a"}', '{"prefix":5}', '{"prefix":"a","suffix":"b"}', '{"prefix":{"suffix":"a"}}', '{"exists":1}'),
    *('{"wildcard":"a**"}', '{"wildcard":"a\\\\b"}', '{"cidr":"10.0.0.0"}', '{"cidr":"10.0.0.0/33"}', '{"cidr":"x/8"}'),
    *('{"numeric":[">"]}', '{"numeric":["<",5,">",1]}', '{"numeric":[">","5"]}', '{"numeric":["!=",5]}', '{"numeric":5}'),
    *('{"anything-but":[]}', '{"anything-but":["a",5]}', '{"anything-but":null}', '{"anything-but":{"prefix":""}}'),
    *('{"anything-but":{"numeric":[">",1]}}', '{"anything-but":{"suffix":[5]}}', '{"equals-ignore-case":["a"]}'),
]
BAD_FIELDS = ['"a":5', '"a":[]', '"a":{}', '"$or":[{"a":[1]}]', '"$or":[{"a":[1]},2]', '"$or":[{"prefix":[1]},{"a":[1]}]']


class Generator:
    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        # A few values of each kind, so that patterns and events meet.
        self.texts, self.numbers = self.random.sample(TEXTS, 4), self.random.sample(NUMBERS, 3)
        self.addresses = self.random.sample(ADDRESSES, 2)

    def pattern(self, depth: int = 0) -> str:
        return self.object(lambda: self.pattern_member(depth), 1, 2)

    def event(self, depth: int = 0) -> str:
        return self.object(lambda: f"{self.name()}:{self.event_value(depth + 1)}", 0 if depth else 2, 3)

    def object(self, member: Callable[[], str], least: int, most: int) -> str:
        return "{" + ",".join(member() for _ in range(self.random.randint(least, most))) + "}"

    def array(self, item: Callable[[], str], least: int = 1) -> str:
        return "[" + ",".join(item() for _ in range(self.random.randint(least, 3))) + "]"

    def name(self) -> str:
        return json.dumps(".".join(self.random.choices(NAMES, k=2 if self.random.random() < 0.1 else 1)))

    def pattern_member(self, depth: int) -> str:
        chance = self.random.random()
        if chance < 0.002:
            return self.random.choice(BAD_FIELDS)
        if chance < 0.1 and depth < 3:
            return '"$or":' + self.array(lambda: self.pattern(depth + 1), least=2)
        return f"{self.name()}:{self.pattern(depth + 1) if chance < 0.55 - 0.25 * depth else self.array(self.test)}"

    def event_value(self, depth: int) -> str:
        chance = self.random.random() if depth < 4 else 1
        if chance < 0.3:
            return self.array(lambda: self.event(depth) if chance < 0.2 else self.event_value(depth + 1), least=0)
        return self.event(depth) if chance < 0.5 else self.scalar()

    def scalar(self) -> str:
        kinds = [self.text, self.text, self.number, lambda: self.quoted(self.addresses)]
        return self.random.choice([*kinds, lambda: self.random.choice(["true", "false", "null"])])()

    def test(self) -> str:
        if self.random.random() < 0.004:
            return self.random.choice(BAD_TESTS)
        some = lambda item: self.array(item) if self.random.random() < 0.5 else item()
        wildcard = lambda: self.quoted(WILDCARDS)
        ignoring = lambda: '{"equals-ignore-case":' + self.text() + "}"
        operators: list[tuple[str, Callable[[], str]]] = [
            *((name, operand) for name in ("prefix", "suffix") for operand in (self.text, ignoring)),
            *((name, self.text) for name in ("equals-ignore-case", "exactly")),
            *(("exists", truth.__str__) for truth in ("true", "false", "false")),
            ("wildcard", wildcard),
            ("cidr", lambda: self.quoted(NETWORKS)),
            ("numeric", lambda: f"[{self.comparison('=', '<', '<=', '>', '>=')}]"),
            ("numeric", lambda: f"[{self.comparison('>', '>=')},{self.comparison('<', '<=')}]"),
            ("anything-but", lambda: some(self.random.choice([self.text, self.number]))),
            ("anything-but", lambda: "{" + f"{self.quoted(['prefix', 'suffix', 'equals-ignore-case'])}:{some(self.text)}" + "}"),
            ("anything-but", lambda: '{"wildcard":' + some(wildcard) + "}"),
        ]
        name, operand = self.random.choice(operators)
        return self.scalar() if self.random.random() < 0.4 else "{" + f'"{name}":{operand()}' + "}"

    def comparison(self, *signs: str) -> str:
        return f'"{self.random.choice(signs)}",{self.number()}'

    def text(self) -> str:
        return self.quoted(self.texts)

    def number(self) -> str:
        return self.random.choice(self.numbers)

    def quoted(self, texts: list[str]) -> str:
        return json.dumps(self.random.choice(texts), ensure_ascii=self.random.random() < 0.3)
