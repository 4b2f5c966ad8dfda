"""Tests of --help, the manual pages and shell completion."""

from __future__ import annotations

import os
import re
import shlex
import subprocess
import unittest

import cluster


def run(*words: str, text: str = "") -> str:
    """Returns the output of a command, which must succeed and print nothing to standard error."""
    ran = subprocess.run(words, input=text, capture_output=True, encoding="utf-8", check=False,
                         env={**os.environ, "LC_ALL": "C.UTF-8", "MANWIDTH": "100", "HOME": "/nonexistent"})
    if ran.returncode != 0 or ran.stderr:
        raise AssertionError(f"{words}: {ran.returncode}, {ran.stderr}")
    return ran.stdout


def suggested(*words: str) -> list[str]:
    """Returns the completions of the last word."""
    lines = run(cluster.BRUSIO, "completion", "suggest", "--", *words).splitlines()
    return [line.partition("\t")[0] for line in lines]


class Completion(unittest.TestCase):
    def test_commands_options_and_choices(self) -> None:
        self.assertEqual(suggested("clu"), ["cluster"])
        self.assertEqual(suggested("keyspaces", "c"), ["create", "change"])
        self.assertEqual(suggested("put", "--if"), ["--if-match", "--if-absent"])
        self.assertEqual(suggested("--dir", "run", "nodes", "re"), ["remove"])
        self.assertEqual(suggested("keyspaces", "create", "x", "--mode", ""), ["strong", "optimistic"])
        self.assertEqual(suggested("keyspaces", "create", "x", "--mode", "=", "o"), ["optimistic"])
        self.assertGreater(set(suggested("")), {"put", "nodes", "cluster"})

    def test_nothing_where_a_file_or_key_belongs(self) -> None:
        self.assertEqual(suggested("put", "key", "--file", ""), [])
        self.assertEqual(suggested("get", "cl"), [])

    def test_bash(self) -> None:
        typed = f""". <({cluster.BRUSIO} completion bash)
            COMP_WORDS=({cluster.BRUSIO} cluster st); COMP_CWORD=2
            _brusio {cluster.BRUSIO}; echo "${{COMPREPLY[*]}}"; complete -p brusio"""
        self.assertEqual(run("bash", "-c", typed).splitlines(),
                         ["start status stop", "complete -o default -F _brusio brusio"])

    def test_zsh(self) -> None:
        """Calls the script's completion function with the variables that zsh would set."""
        typed = f"""compdef() {{ }}; _describe() {{ print -l -- $found }}
            eval "$({cluster.BRUSIO} completion zsh)"
            words=({cluster.BRUSIO} cluster sto); CURRENT=3; _brusio"""
        self.assertEqual(run("zsh", "-f", "-c", typed), "stop:stop every node\n")

    def test_fish(self) -> None:
        typed = f"""{cluster.BRUSIO} completion fish | source
            complete -C "{cluster.BRUSIO} cluster sto" """
        self.assertEqual(run("fish", "--no-config", "-c", typed), "stop\tstop every node\n")


class Help(unittest.TestCase):
    def test_every_command_is_in_a_group_and_has_a_valid_example(self) -> None:
        overview = run(cluster.BRUSIO, "help", "all")
        groups = re.findall(r"^[A-Z][a-z ]+:\n((?:  .*\n)+)", overview.partition("Every listing")[0], re.M)
        names = re.findall(r"^  ([a-z][a-z-]*(?: [a-z]+(?= |$))?)", "".join(groups), re.M)
        manual = run(cluster.BRUSIO, "manual").replace("\\-", "-")
        self.assertEqual(names, re.findall(r"^\\fBbrusio (.*)\\fR", manual, re.M))
        self.assertGreater(len(names), 50)
        self.assertLess(max(group.count("\n") for group in groups), 25)
        for name in names:
            with self.subTest(name):
                text = run(cluster.BRUSIO, *name.split(), "--help")
                examples = text.partition("\nExamples:\n")[2].partition("\n\n")[0].splitlines()
                self.assertTrue(examples)
                for example in examples:
                    self.assertIn(f"brusio {name}", example)
                    self.assertIn(example.strip(), manual)
                    for option in (word for word in shlex.split(example.partition(" -- ")[0]) if word[:2] == "--"):
                        self.assertRegex(text, rf"\n  {option}\s")

    def test_the_overview_is_short_and_its_topics_cover_everything(self) -> None:
        overview = run(cluster.BRUSIO, "--help")
        self.assertLessEqual(overview.count("\n"), 40)
        self.assertRegex(overview, r"Everyday commands:\n  put KEY.*\n(  .*\n){11}\n")
        *groups, options, everything = (run(cluster.BRUSIO, "help", line.split()[0])
                                        for line in overview.partition("Topics:\n")[2].splitlines())
        self.assertEqual("".join(group.partition("Run 'brusio")[0] for group in groups),
                         everything.partition("Every listing")[0])
        self.assertIn("--endpoint URL", options)
        self.assertIn(options, everything)

    def test_topics_do_not_hide_the_help_of_commands(self) -> None:
        for typed, name in (("nodes --help", "nodes"), ("help nodes add", "nodes add"), ("help backup", "backup")):
            self.assertIn(f"Usage: brusio {name} ", run(cluster.BRUSIO, *typed.split()))

    def test_listings_accept_list_and_ls(self) -> None:
        for typed, name in (("ls", "list"), ("nodes ls", "nodes"), ("keyspaces list", "keyspaces"),
                            ("peers ls", "peers"), ("tokens ls", "tokens list"), ("cluster ls", "cluster status"),
                            ("annotate list", "annotate ls"), ("annotate channels ls", "annotate channels"),
                            ("annotate muted list", "annotate muted")):
            # The foreign option is rejected after the lookup, so that no node is contacted.
            ran = subprocess.run([cluster.BRUSIO, *typed.split(), "--accept-loss"], capture_output=True, text=True,
                                 check=False)
            self.assertIn(f"'brusio {name}' does not accept", ran.stderr)


class Manual(unittest.TestCase):
    def test_the_pages_are_clean_and_tell_all(self) -> None:
        for program, words, told in ((cluster.BRUSIO, ["manual"], "brusio cluster start --dir DIR"),
                                     (cluster.BRUSIOD, ["--manual"], "--repair-delay TIME")):
            page = run(program, *words)
            run("groff", "-man", "-Tutf8", "-ww", "-z", text=page)
            self.assertIn(told, run("man", "-l", "-", text=page))


if __name__ == "__main__":
    unittest.main()
