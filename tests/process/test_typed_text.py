"""Text as people type and save it, and what the command line tells them, on a terminal too."""

import os
import pty
import re
import select
import shlex
import shutil
import subprocess
import tempfile
import time
import unittest

import cluster

PATIENCE_SECONDS = 20
# As a login over the network, or a container, may have it.
BARE = {"PATH": os.environ["PATH"], "TERM": "dumb", "NO_COLOR": "1"}


class Terminal:
    """A program that thinks somebody sits before it."""

    def __init__(self, words: list[str], environment: dict[str, str]) -> None:
        self.here, there = pty.openpty()
        # A session of its own: the line editor hands signals on to all of its group.
        self.process = subprocess.Popen(words, stdin=there, stdout=there, stderr=there, env=environment,
                                        start_new_session=True)
        os.close(there)
        self.text = b""

    def read(self) -> bool:
        """Takes what has come; False at the end."""
        if not select.select([self.here], [], [], 0.1)[0]:
            return self.process.poll() is None
        try:
            piece = os.read(self.here, 65536)
        except OSError:  # the other side is closed
            return False
        self.text += piece
        return bool(piece)

    def wait_for(self, wanted: str) -> None:
        end = time.monotonic() + PATIENCE_SECONDS
        while wanted.encode() not in self.text:
            if not self.read() or time.monotonic() > end:
                raise AssertionError(f"{wanted!r} does not come: {self.text!r}")

    def type(self, text: str) -> None:
        self.text = b""
        os.write(self.here, text.encode())

    def finish(self) -> str:
        while self.read():
            pass
        self.process.wait(PATIENCE_SECONDS)
        os.close(self.here)
        return self.text.decode().replace("\r\n", "\n")


class TypedText(cluster.ClusterTest):
    NODES = 1

    def setUp(self) -> None:
        self.scratch = tempfile.mkdtemp(prefix="brusio process ")
        self.addCleanup(shutil.rmtree, self.scratch, ignore_errors=True)

    def on_terminal(self, *words: str) -> str:
        return Terminal([cluster.BRUSIO, *words, "--dir", self.cluster.directory], BARE).finish()

    def test_keys_and_values_with_a_nul(self) -> None:
        self.expect(self.cluster.client(1).put(b"nul\0key", b"a\0b"), 201)
        self.assertIn("nul\\x00key\n", self.cluster.succeed("list").output)
        keys = [entry["key"] for entry in self.cluster.succeed("--json", "list").json()["keys"]]
        self.assertIn("nul\0key", keys)
        self.expect(self.cluster.client(1).put("nul-value", b"a\0b"), 201)
        self.assertEqual(self.cluster.succeed("--json", "get", "nul-value").json()["value"], "a\0b")

    def test_a_token_file_as_any_editor_saves_it(self) -> None:
        self.expect(self.cluster.client(1).put("seen", b"value"), 201)
        token = self.cluster.token
        endpoint = f"http://127.0.0.1:{self.cluster.http_port(1)}"
        path = os.path.join(self.scratch, "token")
        for text in (token.encode(), f"{token}\r\n".encode(), f"  {token} \n\n".encode(),
                     f"\ufeff{token}\n".encode(), f"{token}\r\n".encode("utf-16")):
            with open(path, "wb") as stream:
                stream.write(text)
            words = [cluster.BRUSIO, "get", "seen", "--endpoint", f" {endpoint}/\n", "--token-file", path]
            self.assertEqual(subprocess.check_output(words, env=BARE), b"value", text)
        words = [cluster.BRUSIO, "get", "seen", "--endpoint", endpoint, "--token", f"{token}\r\n"]
        self.assertEqual(subprocess.check_output(words, env=BARE), b"value")

    def test_a_note_as_any_editor_saves_it(self) -> None:
        text = "first line\r\nK\u00e4se\r\n"
        for given in (text.encode(), b"\xef\xbb\xbf" + text.encode(), text.encode("utf-16")):
            added = self.cluster.command("--json", "annotate", "add", "https://example.org/note", "-",
                                         "--channel", "notes", standard_input=given)
            self.assertEqual(added.json()["annotation"]["text"], "first line\nK\u00e4se", added)

    def test_a_list_on_a_terminal_is_sorted_and_says_when_it_stops_short(self) -> None:
        names = [f"sorted/{number:02}" for number in range(20)]
        for name in names:
            self.expect(self.cluster.client(1).put(name, b"v"), 201)
        shown = self.on_terminal("list", "--prefix", "sorted/")
        self.assertEqual(re.findall(r"sorted/\d\d", shown), names)
        self.assertNotIn("keys are shown", shown)
        shown = self.on_terminal("list", "--prefix", "sorted/", "--limit", "5")
        self.assertEqual(len(re.findall(r"sorted/\d\d", shown)), 5)
        self.assertIn("Only 5 keys are shown", shown)
        self.assertNotIn("keys are shown", self.on_terminal("list", "--prefix", "sorted/", "--limit", "20"))

    def test_the_menu_keeps_letters_without_a_locale(self) -> None:
        terminal = Terminal([cluster.BRUSIO, "menu", "--dir", self.cluster.directory], BARE)
        for prompt, text in (("Choice", "2\n"), ("Key: ", "K\u00e4se\n"), ("Value: ", "\u00fcppig\n")):
            terminal.wait_for(prompt)
            terminal.type(text)
        terminal.wait_for("Created.")
        terminal.process.kill()
        terminal.finish()
        self.assertEqual(self.expect(self.cluster.client(1).get("K\u00e4se"), 200).body.decode(), "\u00fcppig")

    def test_the_version(self) -> None:
        for program in (cluster.BRUSIO, cluster.BRUSIOD):
            self.assertRegex(subprocess.check_output([program, "--version"]).decode(), r"^brusiod? \d+\.\d+\.\d+\n$")


class Advice(cluster.ClusterTest):
    def test_a_stopped_cluster_is_started_by_what_the_message_says(self) -> None:
        made = self.new_cluster(1)
        made.stop()
        errors = made.command("get", "key").errors
        self.assertIn("cluster start", errors)
        subprocess.run(shlex.split(errors.splitlines()[-1]), check=True, stdout=subprocess.DEVNULL)
        self.expect(made.client(1).put("key", b"value"), 201)


if __name__ == "__main__":
    unittest.main()
