"""Finds call and include cycles between the files of one source tree."""

import re

DEFINITION = re.compile(r"^(?!static)[A-Za-z_][\w \*]*?\b(\w+)\([^;{]*\)\s*\n\{", re.M)
INCLUDE = re.compile(r'^#include "([^"]+)"', re.M)

Graph = dict[str, set[str]]


def calls(codes: dict[str, str]) -> Graph:
    """Maps each .c file to the files whose functions it uses. `codes` has the sources without comments and literals."""
    definers = {name: path for path, code in codes.items() for name in DEFINITION.findall(code)}
    named = {path: set(re.findall(r"(?<![.>\w])\w+", code)) for path, code in codes.items()}
    return {path: {definers[name] for name in names if name in definers} - {path} for path, names in named.items()}


def includes(texts: dict[str, str]) -> Graph:
    """Maps each file to the files of `texts` that it includes. An include names a path below src/."""
    return {path: {f"src/{name}" for name in INCLUDE.findall(text)} & set(texts) - {path}
            for path, text in texts.items()}


def find(graph: Graph) -> list[str]:
    """Returns the files of one cycle in order, or an empty list if the graph has no cycle."""
    done: set[str] = set()
    for start in sorted(graph):
        way: list[str] = [start]
        left = [iter(sorted(graph[start]))]
        while way:
            following = next(left[-1], None)
            if following is None:
                done.add(way.pop())
                left.pop()
            elif following in way:
                return way[way.index(following):]
            elif following not in done:
                way.append(following)
                left.append(iter(sorted(graph[following])))
    return []
