"""The links of the documentation resolve, and its error codes and client settings match the source."""

from __future__ import annotations

import collections
import re
import unittest

import doc_pages


class Links(unittest.TestCase):
    def test_every_link_and_anchor_exists(self) -> None:
        links = [(page, link) for page in doc_pages.all_pages() for link in doc_pages.links(doc_pages.read(page))
                 if not link.startswith("https://")]
        self.assertGreater(len(links), 100)
        for page, link in links:
            path, _, anchor = link.partition("#")
            target = page.parent / path if path else page
            with self.subTest(page=page.name, link=link):
                self.assertTrue(target.exists())
                if anchor:
                    self.assertIn(anchor, doc_pages.anchors(doc_pages.read(target)))

    def test_every_page_that_code_or_packaging_names_exists(self) -> None:
        files = [path for folder in ("src", "sim", "models", "packaging", "examples")
                 for path in (doc_pages.ROOT / folder).rglob("*") if path.is_file()]
        named = {found for path in files
                 for found in re.findall(r"(?<![\w/])(docs/[\w/-]+\.md)#?([\w-]*)", path.read_text("latin-1"))}
        self.assertGreater(len(named), 5)
        for page, anchor in named:
            with self.subTest(page):
                self.assertIn(anchor, {"", *doc_pages.anchors(doc_pages.read(page))})

    def test_every_page_is_in_an_index(self) -> None:
        indexes = [page for page in doc_pages.all_pages() if page.name in ("README.md", "ARCHITECTURE.md")]
        indexed = {(index.parent / link.partition("#")[0]).resolve() for index in indexes
                   for link in doc_pages.links(doc_pages.read(index))}
        self.assertEqual(set(doc_pages.all_pages()) - indexed, {doc_pages.ROOT / "README.md"})


class ClientLibraries(unittest.TestCase):
    def setUp(self) -> None:
        self.page = doc_pages.read("docs/redis/client-libraries.md")
        files = [path for path in doc_pages.ROOT.glob("tests/clients/**/*.*") if path.suffix != ".pyc"]
        self.sources = " ".join(word for path in files for word in doc_pages.read(path).split())

    def test_every_snippet_is_part_of_a_tested_program(self) -> None:
        snippets = re.findall(r"```\w+\n(.*?)```", self.page, re.S)
        self.assertGreater(len(snippets), 10)
        self.assertEqual([snippet for snippet in snippets if " ".join(snippet.split()) not in self.sources], [])

    def test_the_versions_are_the_pinned_ones(self) -> None:
        pins = {"Lettuce": "<lettuce.version>", "Jedis": "<jedis.version>", "Redisson": "<redisson.version>",
                "Spring Session": "<spring-session.version>", "go-redis": "go-redis/v9 v", "rueidis": "rueidis v",
                "redis-py": "redis==", "Celery": "celery==", "GLIDE": "valkey-glide-sync=="}
        self.assertEqual(dict(re.findall(r"^\| \[(.+?)\]\S+ \| (\S+)", self.page, re.M)),
                         {name: re.findall(pin + r"(\d+\.\d+\.\d+)", self.sources)[0] for name, pin in pins.items()})


class ErrorCodes(unittest.TestCase):
    def setUp(self) -> None:
        self.rows = doc_pages.table_rows(doc_pages.read("docs/reference/errors.md"))
        self.names = dict(re.findall(r'^ +X\((\w+), "(\w+)",', doc_pages.read("src/base/err.h"), re.M))
        self.assertIn("NOT_FOUND", self.names)

    def statuses_in_source(self) -> dict[str, set[str]]:
        """Maps each code that the HTTP server can return to its statuses."""
        source = "".join(doc_pages.read(path) for path in doc_pages.ROOT.glob("src/**/*.c"))
        statuses = collections.defaultdict(set)
        for status, code in re.findall(r'exchange_fail\(\s*[\w>.-]+,\s*(\d{3}),\s*"(\w+)"', source):
            statuses[code].add(status)
        for name, status in re.findall(r"\[ERR_(\w+)\] =\s+\{(\d{3}),", source):
            statuses["insufficient_storage" if name == "FULL" else self.names[name]].add(status)
        return dict(statuses)

    def test_the_reference_lists_every_code(self) -> None:
        self.assertEqual({row[0] for row in self.rows}, {*self.names.values(), *self.statuses_in_source()})

    def test_the_reference_gives_the_http_statuses(self) -> None:
        self.assertEqual({row[0]: set(row[1].split(", ")) for row in self.rows if len(row) == 3},
                         self.statuses_in_source())


if __name__ == "__main__":
    unittest.main()
