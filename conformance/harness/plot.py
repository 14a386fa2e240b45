"""Draws latency against rate from a table of measured.toml, as SVG."""

import math
import tomllib
from collections.abc import Iterator

TABLE = "latency-curve"
WIDTH, HEIGHT = 640, 320
LEFT, RIGHT, TOP, BOTTOM = 76, 560, 44, 268
COLOURS = ["#0b6bcb", "#b3541e"]


def number(cell: str) -> float:
    return float(cell.split()[0].replace(",", ""))


def latency_curve(text: str) -> str:
    """The first column has rates in MB/s, and each other one the latencies of a line in ms, which get a logarithmic axis."""
    table = tomllib.loads(text)["tables"][TABLE]
    rows = [[number(cell) for cell in row] for run in table["runs"] for row in run["rows"]]
    size = f'width="{WIDTH}" height="{HEIGHT}"'
    begin = f'<svg xmlns="http://www.w3.org/2000/svg" {size} font-family="sans-serif" font-size="13" fill="#333">'
    return "\n".join([begin, f'<rect {size} fill="white"/>', *shapes(table["columns"][1:], rows), "</svg>", ""])


def shapes(names: list[str], rows: list[list[float]]) -> Iterator[str]:
    decades = math.ceil(math.log10(max(latency for row in rows for latency in row[1:])))
    x = lambda rate: round(LEFT + (RIGHT - LEFT) * rate / rows[-1][0])
    y = lambda latency: round(BOTTOM - (BOTTOM - TOP) * math.log10(max(latency, 1)) / decades)
    yield label(LEFT, 22, "start", "99th percentile of the time until a record is acknowledged")
    for latency in (10**power for power in range(decades + 1)):
        yield f'<path d="M{LEFT} {y(latency)}H{RIGHT}" stroke="#ddd"/>'
        yield label(LEFT - 8, y(latency) + 4, "end", f"{latency:,} ms")
    for rate in [0, *(row[0] for row in rows)]:
        yield label(x(rate), BOTTOM + 20, "middle", f"{rate:g}")
    yield label((LEFT + RIGHT) // 2, BOTTOM + 42, "middle", "MB/s into 100 partitions with three replicas")
    for column, (name, colour) in enumerate(zip(names, COLOURS), 1):
        points = [(x(row[0]), y(row[column])) for row in rows]
        line = " ".join(f"{across},{down}" for across, down in points)
        yield f'<g fill="{colour}"><polyline points="{line}" fill="none" stroke="{colour}" stroke-width="2"/>'
        yield from (f'<circle cx="{across}" cy="{down}" r="4"/>' for across, down in points)
        yield label(RIGHT + 10, points[-1][1] + 4, "start", name) + "</g>"


def label(across: int, down: int, anchor: str, words: str) -> str:
    return f'<text x="{across}" y="{down}" text-anchor="{anchor}">{words}</text>'
