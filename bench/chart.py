"""Draws the bar chart of docs/reference/performance.md, for both light and dark backgrounds."""

import html
import math

WIDTH, ROW, LEFT, RIGHT, TOP = 820, 30, 370, 40, 34
LEAST, MOST = 0.25, 32.0
STYLE = """
    text { font: 13px system-ui, sans-serif; fill: #1d2524 }
    .quiet { fill: #5a6664 } .line { stroke: #b8c0be } .one { stroke: #5a6664 }
    .bar { fill: #1f625e }
    @media (prefers-color-scheme: dark) {
        text { fill: #e6ebea } .quiet { fill: #a2afad } .line { stroke: #37423f } .one { stroke: #a2afad }
        .bar { fill: #7fcac3 }
    }"""


def place(ratio: float) -> float:
    share = math.log(min(max(ratio, LEAST), MOST) / LEAST) / math.log(MOST / LEAST)
    return LEFT + share * (WIDTH - LEFT - RIGHT)


def ratios(title: str, rows: list[tuple[str, float]]) -> str:
    """Returns an SVG image that shows each row's ratio as a bar starting at 1, on a logarithmic scale."""
    height = TOP + ROW * len(rows) + 8
    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}" role="img">',
             f"<title>{html.escape(title)}</title>", f"<style>{STYLE}</style>"]
    for tick in (0.5, 1, 2, 4, 8, 16):
        at = place(tick)
        parts.append(f'<line class="{"one" if tick == 1 else "line"}" x1="{at:.0f}" y1="{TOP - 8}" x2="{at:.0f}" '
                     f'y2="{height}"/><text class="quiet" x="{at:.0f}" y="{TOP - 14}" text-anchor="middle">{tick:g} ×'
                     "</text>")
    for number, (name, ratio) in enumerate(rows):
        top = TOP + ROW * number
        begin, end = sorted((place(1), place(ratio)))
        parts.append(f'<text x="{LEFT - 70}" y="{top + 16}" text-anchor="end">{html.escape(name)}</text>'
                     f'<text x="{LEFT - 14}" y="{top + 16}" text-anchor="end">{ratio:.2f}</text>'
                     f'<rect class="bar" x="{begin:.0f}" y="{top + 3}" width="{max(end - begin, 2):.0f}" height="18"/>')
    return "\n".join(parts + ["</svg>", ""])
