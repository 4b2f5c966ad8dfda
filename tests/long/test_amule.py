"""`brusio amule sync` with Debian's aMule, by External Connections, and with the REST interface of later ones."""

import json
import os
import signal
import socket
import struct
import subprocess
import unittest
from typing import Any, Protocol

import amule
import amule_rest
import cluster
import daemons
import ports

SIZES = {"one.bin": 500, "two.bin": 501, "three.bin": 502}


class Mule(Protocol):
    """What a test does with either."""

    def say(self, file_hash: str, comment: str, rating: int) -> None: ...

    def said(self) -> dict[str, tuple[str, int]]: ...

    def end(self) -> None: ...


class Steps:
    """The same for both ways. Each test has a channel of its own, and begins without any comments and notes."""

    network: daemons.Daemons
    mule: Mule
    hashes: dict[str, str]
    options: list[str]
    password = ""

    def setUp(self) -> None:
        self.channel = self._testMethodName[:60]  # type: ignore[attr-defined]
        self.scratch = self.network.path(self.channel)
        os.makedirs(self.scratch, exist_ok=True)
        for file_hash in self.hashes.values():
            self.mule.say(file_hash, "", 0)
        for note in self.ask("GET", "?limit=100")["annotations"]:
            self.ask("DELETE", f"/{note['id']}")

    def environment(self, **more: str) -> dict[str, str]:
        return {"HOME": self.scratch, "BRUSIO_TOKEN": self.network.token, "BRUSIO_AMULE_PASSWORD": self.password,
                "BRUSIO_ENDPOINT": f"http://127.0.0.1:{self.network.http_port(1)}", **more}

    def run_brusio(self, *words: str, **more: str) -> cluster.Command:
        return cluster.run_program(cluster.BRUSIO, *words, environment=self.environment(**more))

    def sync(self) -> dict[str, Any]:
        ran = self.run_brusio("amule", "sync", "--channel", self.channel, "--json", *self.options)
        assert ran.status == 0, ran
        return ran.json()

    def expect_rest(self) -> None:
        """Run again, it changes nothing."""
        before = self.mule.said(), self.notes()
        assert self.sync()["changes"] == []
        assert (self.mule.said(), self.notes()) == before

    def done(self) -> list[str]:
        found = [change["done"] for change in self.sync()["changes"]]
        self.expect_rest()
        return found

    def link(self, name: str) -> str:
        return f"ed2k://|file|called%20otherwise|{SIZES[name]}|{self.hashes[name]}|/"

    def ask(self, method: str, path: str, **fields: Any) -> dict[str, Any]:
        answer = self.network.client(1).ask(method, "/v1/annotations" + path, json.dumps(fields) if fields else None)
        assert answer.status < 300, answer
        return answer.json() if answer.body else {}

    def add(self, name: str, text: str, rating: int | None = None) -> str:
        fields = {"rating": rating} if rating is not None else {}
        note = self.ask("POST", "", channel=self.channel, link=self.link(name), text=text, **fields)["annotation"]
        return note["id"]

    def notes(self) -> list[tuple[str, int | None, list[str]]]:
        return [(note["text"], note["rating"], note["tags"]) for note in self.ask("GET", "?limit=100")["annotations"]]

    def said_of(self, name: str) -> tuple[str, int]:
        return self.mule.said()[self.hashes[name]]

    def test_comments_go_both_ways(self) -> None:
        self.mule.say(self.hashes["one.bin"], "good copy", 4)
        self.add("two.bin", "worth an hour", 5)
        assert sorted(self.done()) == ["from_amule", "to_amule"]
        assert sorted(self.notes()) == [("good copy", 4, []), ("worth an hour", 5, [])]
        assert self.said_of("two.bin") == ("worth an hour", 5)
        self.mule.say(self.hashes["two.bin"], "worth two hours", 5)
        assert self.done() == ["from_amule"]
        assert sorted(self.notes()) == [("good copy", 4, []), ("worth two hours", 5, [])]

    def test_a_longer_note_is_cut_for_amule_only(self) -> None:
        """Between characters: a letter with its accent, or a family, is one."""
        family = "\U0001F468\u200d\U0001F469\u200d\U0001F467"
        text = "x" * 43 + family + "y\nand more"
        self.add("one.bin", text)
        assert self.done() == ["to_amule"]
        assert self.said_of("one.bin") == ("x" * 43, 0)
        assert self.notes() == [(text, None, [])]
        self.mule.say(self.hashes["one.bin"], "in short", 3)
        assert self.done() == ["from_amule"]
        assert self.notes() == [("in short\n" + text, 3, [])]

    def test_a_rating_of_1_is_a_warning(self) -> None:
        self.add("one.bin", "fine with me", 1)
        self.mule.say(self.hashes["two.bin"], "another film", 1)
        assert sorted(self.done()) == ["from_amule", "to_amule"]
        assert self.said_of("one.bin") == ("fine with me", 2)
        assert sorted(self.notes()) == [("another film", None, ["fake"]), ("fine with me", 1, [])]
        found = self.sync()["files"]
        assert [(file["name"], file["warnings"]) for file in found] == [("two.bin", 1), ("one.bin", 0)], found
        shown = self.run_brusio("annotate", "ls", "--channel", self.channel, "--link", self.link("two.bin"))
        assert shown.output.startswith("fake or corrupt"), shown

    def test_of_two_changes_the_note_is_kept(self) -> None:
        note = self.add("one.bin", "first")
        assert self.done() == ["to_amule"]
        self.ask("PATCH", f"/{note}", text="second")
        self.mule.say(self.hashes["one.bin"], "another second", 0)
        change, = self.sync()["changes"]
        assert change["done"] == "both_changed" and change["amule"]["comment"] == "another second", change
        assert self.said_of("one.bin") == ("second", 0)
        self.expect_rest()

    def test_what_is_taken_away_goes_on_both_sides(self) -> None:
        note = self.add("one.bin", "written here", 3)
        self.mule.say(self.hashes["two.bin"], "written there", 0)
        assert sorted(self.done()) == ["from_amule", "to_amule"]
        self.ask("DELETE", f"/{note}")
        self.mule.say(self.hashes["two.bin"], "", 0)
        assert sorted(self.done()) == ["from_amule", "to_amule"]
        assert self.notes() == [] and set(self.mule.said().values()) == {("", 0)}

    def test_an_amule_that_has_lost_all_gets_it_back(self) -> None:
        for name in SIZES:
            self.add(name, f"about {name}")
        assert self.done() == ["to_amule"] * 3
        for file_hash in self.hashes.values():
            self.mule.say(file_hash, "", 0)
        assert self.done() == ["to_amule"] * 3
        assert self.said_of("three.bin") == ("about three.bin", 0) and len(self.notes()) == 3

    def test_variables_in_comments_are_not_expanded(self) -> None:
        """aMule expands environment variables in its comments when it starts."""
        self.add("one.bin", "add it to $PATH")
        self.mule.say(self.hashes["two.bin"], "typed ${PATH} for $5", 0)
        assert sorted(self.done()) == ["from_amule", "to_amule", "to_amule"]
        self.restart()
        assert self.done() == []
        assert self.said_of("one.bin") == ("add it to \uff04PATH", 0)
        assert sorted(self.notes()) == [("add it to $PATH", None, []), ("typed ${PATH} for $5", None, [])]
        self.mule.say(self.hashes["one.bin"], "add it to \uff04PATH first", 0)
        assert self.done() == ["from_amule"]
        assert ("add it to $PATH first", None, []) in self.notes()

    def test_a_wrong_password_is_said(self) -> None:
        ran = self.run_brusio("amule", "sync", "--channel", self.channel, *self.options, BRUSIO_AMULE_PASSWORD="wrong")
        assert ran.status == 1 and "rejected the password" in ran.errors, ran

    def test_watching_goes_on_until_it_is_interrupted(self) -> None:
        kept = {name: value for name, value in os.environ.items() if not name.startswith("BRUSIO_")}
        words = [cluster.BRUSIO, "amule", "sync", "--watch", "--channel", self.channel, *self.options]
        with subprocess.Popen(words, stdout=subprocess.PIPE, env={**kept, **self.environment()}) as process:
            try:
                assert b"nothing to change" in process.stdout.readline()
                self.add("one.bin", "written meanwhile")
                self.await_line(process, b"one.bin: written to aMule")
                assert self.said_of("one.bin") == ("written meanwhile", 0)
                self.mule.say(self.hashes["two.bin"], "and there", 0)
                self.await_line(process, b"two.bin: taken from aMule")
                assert ("and there", None, []) in self.notes()
                second = self.run_brusio("amule", "sync", "--channel", self.channel, *self.options)
                assert second.status == 1 and "another 'brusio amule sync' is running" in second.errors, second
                self.restart()
                self.mule.say(self.hashes["three.bin"], "and later", 0)
                self.await_line(process, b"three.bin: taken from aMule")
            finally:
                process.send_signal(signal.SIGINT)
        assert process.returncode == 0, process.returncode

    def restart(self) -> None:
        """Ends aMule and starts it again, where that can be done."""

    @staticmethod
    def await_line(process: "subprocess.Popen[bytes]", begin: bytes) -> None:
        assert any(line.startswith(begin) for line in process.stdout), begin


def begin_node() -> daemons.Daemons:
    network = daemons.Daemons(1)
    network.spawn(1)
    cluster.wait_for("the node serves", lambda: network.serves(1))
    return network


@unittest.skipIf(amule.AMULED is None, "amuled is not installed: run tools/install-deps test-long")
class ExternalConnections(Steps, unittest.TestCase):
    """Debian's aMule 2.3.3."""

    daemon: amule.Amule

    @classmethod
    def setUpClass(cls) -> None:
        cls.network = begin_node()
        cls.addClassCleanup(cls.network.end)
        cls.mule = cls.daemon = amule.Amule()
        cls.addClassCleanup(cls.daemon.end)
        for name, size in SIZES.items():
            cls.daemon.share(name, bytes(size))
        cls.daemon.start()
        cls.options = ["--amule-dir", cls.daemon.directory]
        cls.hashes = cluster.wait_for("aMule shares its files", cls.find_hashes)

    @classmethod
    def find_hashes(cls) -> dict[str, str] | None:
        found = cls.daemon.names()
        return found if set(found) == set(SIZES) else None

    def restart(self) -> None:
        self.daemon.stop()
        self.daemon.start()
        cluster.wait_for("aMule shares its files", self.find_hashes)

    def test_downloads_show_their_notes(self) -> None:
        link = f"ed2k://|file|soon.avi|10000000|{'5' * 32}|/"
        self.daemon.ask(0x09, (0x0000, 6, link.encode() + b"\0"))
        self.ask("POST", "", channel="elsewhere", link=link, text="do not wait for it")
        file, = cluster.wait_for("aMule has the download", lambda: self.sync()["files"])
        assert (file["name"], file["shared"], len(file["annotations"])) == ("soon.avi", False, 1), file

    def test_an_amule_that_is_too_new_is_said(self) -> None:
        """It refuses before it has asked for a password."""
        reason = b"please use a newer client\0"
        refusal = struct.pack(">BHHBI", 0x03, 1, 0, 6, len(reason)) + reason
        with socket.create_server(("127.0.0.1", 0)) as server:
            def answer() -> None:
                connection = server.accept()[0]
                with connection:
                    connection.recv(4096)
                    connection.sendall(struct.pack(">II", 0x20, len(refusal)) + refusal)
            threads = cluster.Threads()
            threads.start(answer)
            ran = self.run_brusio("amule", "sync", "--channel", self.channel, "--amule",
                                  f"127.0.0.1:{server.getsockname()[1]}", BRUSIO_AMULE_PASSWORD=amule.PASSWORD)
            threads.join()
        assert ran.status == 1 and "newer client" in ran.errors and "--amule http://" in ran.errors, ran

    def test_an_amule_that_does_not_run_is_said(self) -> None:
        port, = ports.free(1)
        ran = self.run_brusio("amule", "sync", "--channel", self.channel, "--amule", f"127.0.0.1:{port}",
                              BRUSIO_AMULE_PASSWORD=amule.PASSWORD)
        assert ran.status == 5 and "check that it is running" in ran.errors, ran
        ran = self.run_brusio("amule", "sync", "--channel", self.channel)
        assert ran.status == 1 and "cannot find aMule" in ran.errors, ran


class Rest(Steps, unittest.TestCase):
    """aMule 3.1 and later."""

    password = amule_rest.PASSWORD
    rest: amule_rest.Rest

    @classmethod
    def setUpClass(cls) -> None:
        cls.network = begin_node()
        cls.addClassCleanup(cls.network.end)
        cls.mule = cls.rest = amule_rest.Rest()
        cls.addClassCleanup(cls.rest.end)
        cls.hashes = {name: f"{size:032x}" for name, size in SIZES.items()}
        for name, size in SIZES.items():
            cls.rest.add(name, cls.hashes[name], size)
        cls.options = ["--amule", cls.rest.address]

    def restart(self) -> None:
        """The session token expires, as it also does after a day."""
        self.rest.token += "x"

    def test_the_bind_address_is_read_from_the_configuration(self) -> None:
        other = amule_rest.Rest("127.0.0.2")
        self.addCleanup(other.end)
        with open(os.path.join(self.scratch, "amule.conf"), "w", encoding="utf-8") as stream:
            stream.write(f"[AmuleApi]\nEnabled=1\nBindAddress=127.0.0.2\nHttpPort={other.server.server_port}\n")
        ran = self.run_brusio("amule", "sync", "--channel", self.channel, "--amule-dir", self.scratch)
        assert ran.status == 0 and other.calls, ran

    def test_an_interrupted_run_says_so(self) -> None:
        self.rest.calls.clear()
        self.rest.answers.clear()
        words = [cluster.BRUSIO, "amule", "sync", "--channel", self.channel, *self.options]
        with subprocess.Popen(words, stderr=subprocess.PIPE, env={**os.environ, **self.environment()}) as process:
            try:
                cluster.wait_for("aMule is asked", lambda: self.rest.calls)
                process.send_signal(signal.SIGINT)
                errors = process.stderr.read()
            finally:
                self.rest.answers.set()
        assert process.returncode == 5 and b"interrupted" in errors, errors

    def test_a_guest_is_told_to_be_one(self) -> None:
        self.rest.role = "guest"
        try:
            ran = self.run_brusio("amule", "sync", "--channel", self.channel, *self.options)
        finally:
            self.rest.role = "admin"
        assert ran.status == 1 and "read-only" in ran.errors, ran

    def test_a_damaged_memory_is_said(self) -> None:
        """What was compared last is in the user's state directory."""
        self.sync()
        folder = os.path.join(self.scratch, ".local", "state", "brusio", "amule")
        name, = (name for name in os.listdir(folder) if name.endswith(".json"))
        with open(os.path.join(folder, name), "w", encoding="utf-8") as stream:
            stream.write("{")
        ran = self.run_brusio("amule", "sync", "--channel", self.channel, *self.options)
        assert ran.status == 1 and f"{name} is damaged: remove it" in ran.errors, ran


if __name__ == "__main__":
    unittest.main()
