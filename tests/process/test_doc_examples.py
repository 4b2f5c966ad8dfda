"""The shell examples that use a local cluster succeed and print what the pages quote."""

from __future__ import annotations

import os
import re
import shutil
import tempfile
import unittest

import cluster
import doc_pages
import ports

END = "--- end of command"


class Examples(cluster.ClusterTest):
    LEASE_MS = cluster.DEFAULT_LEASE_MS

    def check(self, examples: list[tuple[str, str]], directory: str) -> None:
        """Runs all commands in one shell, in a directory that has the programs in `build`."""
        os.symlink(cluster.BUILD, os.path.join(directory, "build"))
        script = "".join(f'{command}\necho "{END} $?"\n' for command, _ in examples)
        ran = cluster.run_program("sh", "-c", f'exec 2>&1; cd "$0"\n{script}', directory)
        printed = re.split(END + r" (\d+)\n", ran.output)
        self.assertEqual(len(printed), 2 * len(examples) + 1, ran)
        for (command, expected), output, status in zip(examples, printed[::2], printed[1::2]):
            with self.subTest(command):
                self.assertEqual(status, "0", output)
                self.assertIn(expected, output)

    def follow(self, text: str) -> None:
        directory = tempfile.mkdtemp(prefix="brusio-process-")
        self.addCleanup(shutil.rmtree, directory)
        self.addCleanup(cluster.run_program, cluster.BRUSIO, "cluster", "stop", "--dir", os.path.join(directory, "try"))
        examples = doc_pages.shell_examples(text)
        self.assertGreater(len(examples), 5)
        self.check(examples, directory)

    def test_tutorial(self) -> None:
        first = int(ports.redis_block())
        text = doc_pages.read("docs/start/tutorial.md")
        self.follow(re.sub(r"\b640(\d)\b", lambda found: str(first + int(found[1])), text))

    def test_sharding(self) -> None:
        self.follow(doc_pages.read("docs/operating/sharding.md"))

    def test_sizing(self) -> None:
        self.follow(doc_pages.read("docs/operating/sizing.md"))

    def test_troubleshooting(self) -> None:
        self.follow(doc_pages.read("docs/operating/troubleshooting.md"))

    def test_recovery(self) -> None:
        self.follow(doc_pages.read("docs/operating/recovery.md").partition("## A rehearsal")[2])

    def test_readme(self) -> None:
        """A cluster on free ports stands in for `make run`, which tools/smoke tests."""
        examples = doc_pages.shell_examples(doc_pages.read("README.md"))
        self.assertEqual([command.split()[:2] for command, _ in examples[:2]], [["make", "run"], ["make", "test"]])
        made = self.new_cluster(3, "--redis-port", ports.redis_block())
        os.symlink(made.directory, os.path.join(made.scratch, "run"))
        actual = {"5000": made.http_port(1), "6379": made.described[0]["redis_port"],
                  "6380": made.described[1]["redis_port"]}
        self.assertEqual(made.client(1).replicas("orders")[0], 1, "the README kills node 1 as the primary")
        commands = [(re.sub("|".join(actual), lambda found: str(actual[str(found[0])]), command), output)
                    for command, output in examples[2:]]
        self.assertGreater(len(commands), 2)
        self.check(commands, made.scratch)


if __name__ == "__main__":
    unittest.main()
