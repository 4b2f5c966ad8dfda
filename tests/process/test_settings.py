"""The settings of brusiod: its command line, its environment and its file, and what a reload changes."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import tempfile
import unittest

import cluster
import daemons

NEEDED = "data = {0}/data\nhttp = 127.0.0.1:0\nlisten = 127.0.0.1:0\ntoken-file = {0}/token\nkey-file = {0}/key\n"


class Settings(unittest.TestCase):
    """What --check-config tells."""

    def setUp(self) -> None:
        scratch = tempfile.TemporaryDirectory(prefix="brusio-process-")
        self.addCleanup(scratch.cleanup)
        self.directory = scratch.name
        for name in ("token", "key"):
            self.write(name, b"0123456789abcdef\n")

    def write(self, name: str, content: bytes) -> str:
        path = os.path.join(self.directory, name)
        with open(path, "wb") as stream:
            stream.write(content)
        return path

    def check(self, lines: str, *options: str, encoding: str = "utf-8",
              **variables: str) -> subprocess.CompletedProcess[str]:
        """Of a file with all that is needed, and `lines`."""
        path = self.write("brusiod.conf", (NEEDED.format(self.directory) + lines).encode(encoding))
        return subprocess.run([cluster.BRUSIOD, "--config", path, "--check-config", *options], check=False,
                              capture_output=True, encoding="utf-8", env={**os.environ, **variables})

    def values(self, *arguments: str, encoding: str = "utf-8", **variables: str) -> dict[str, str]:
        checked = self.check(*arguments, encoding=encoding, **variables)
        self.assertEqual((checked.returncode, checked.stderr), (0, ""))
        lines = (line.partition("  # ")[0].partition(" = ") for line in checked.stdout.splitlines())
        return {name: value for name, _, value in lines}

    def complaint(self, lines: str, *options: str, **variables: str) -> str:
        checked = self.check(lines, *options, **variables)
        self.assertEqual((checked.returncode, checked.stdout), (2, ""))
        return checked.stderr

    def test_a_file_as_people_write_it(self) -> None:
        lines = '\n# a comment\n; another\n  Durability=interval  # synced each second\r\n' \
                '--log_level = "debug"\ninit\nbeacon = no\n'
        for encoding in ("utf-8", "utf-8-sig", "utf-16"):
            with self.subTest(encoding):
                values = self.values(lines, encoding=encoding)
                self.assertEqual([values[name] for name in ("durability", "log-level", "init")],
                                 ["interval", "debug", "yes"])
                self.assertNotIn("beacon", values)

    def test_every_value_of_a_list_is_used(self) -> None:
        for value in ('"a:1" "b:2"', "'a:1', 'b:2' ; both", "a:1 b:2  # both", "a:1,b:2"):
            with self.subTest(value):
                lines = self.check(f"join = {value}\n").stdout.splitlines()
                self.assertEqual([line.split()[2] for line in lines if line.startswith("join")], ["a:1", "b:2"])

    def test_a_trusted_proxy_must_be_an_address_or_range(self) -> None:
        self.assertEqual(self.values("", BRUSIOD_TRUSTED_PROXY="::1,10.0.0.0/8")["trusted-proxy"], "::1,10.0.0.0/8")
        self.assertRegex(self.complaint("trusted-proxy = ::1, nginx\n"), "'nginx' is not an IP address.*\n.*line 6")

    def test_the_token_and_key_files_are_checked(self) -> None:
        for option in ("--token-file", "--key-file"):
            self.assertIn("cannot read", self.complaint("", option, os.path.join(self.directory, "missing")))
        self.assertIn("too short", self.complaint("", "--key-file", self.write("short", b"short\n")))

    def test_the_certificate_files_are_checked(self) -> None:
        for name in ("a", "b"):
            subprocess.run(["openssl", "req", "-x509", "-nodes", "-newkey", "ed25519", "-subj", "/CN=localhost",
                            "-keyout", f"{name}.key", "-out", f"{name}.pem"], cwd=self.directory, check=True,
                           capture_output=True)

        def lines(certificate: str, key: str) -> str:
            return f"https-certificate = {self.directory}/{certificate}\nhttps-key = {self.directory}/{key}\n"

        self.assertIn("https-key", self.values(lines("a.pem", "a.key")))
        self.assertRegex(self.complaint(lines("c.pem", "a.key")), "cannot read .*c.pem")
        self.assertRegex(self.complaint(lines("a.pem", "c.key")), "cannot read .*c.key")
        self.assertIn("a.key contains no PEM certificate", self.complaint(lines("a.key", "a.pem")))
        self.assertIn("does not match the certificate", self.complaint(lines("a.pem", "b.key")))

    def test_comments_and_quotes_are_not_part_of_a_path(self) -> None:
        for line in ("data = /x ; comment", "data = /x\t// comment", 'data = "/x"; a = b', "data = \u201c/x\u201d",
                     "data\u00a0=\u00a0/x\u00a0# pasted", "# old line ends\rdata = /x\rinit # a = b\r"):
            with self.subTest(line):
                self.assertEqual(self.values(line)["data"], "/x")
        self.assertEqual(self.values("data = //x;y#z")["data"], '"//x;y#z"')

    def test_text_that_would_be_dropped_is_an_error(self) -> None:
        self.assertIn("line 6: unexpected text after the closing quote", self.complaint('data = "/x" "/y"\n'))
        self.assertIn("line 6: missing closing quote", self.complaint('data = "/x\n'))

    def test_a_comment_or_pem_header_is_never_a_secret(self) -> None:
        commented = self.write("commented", b"# the token of this cluster\n0123456789abcdef\n")
        pem = self.write("pem", b"-----BEGIN PRIVATE KEY-----\n" + b"MC4CAQAw\n" * 200)
        for path, problem in ((commented, "a comment"), (pem, "a PEM header")):
            expected = f"{path}.*its first line is {problem}.*rotate the secret"
            self.assertRegex(self.complaint("", "--token-file", path), expected)
            self.assertRegex(self.complaint("", "--key-file", path), expected)
            self.assertRegex(cluster.run_program(cluster.BRUSIO, "nodes", "--token-file", path).errors, expected)

    def test_the_command_line_counts_first_and_the_file_last(self) -> None:
        lines = "lease-ms = 2000\nsync-rate = 7\nrepair-delay = 9\n"
        values = self.values(lines, "--lease-ms", "4000", BRUSIOD_LEASE_MS="3000", BRUSIOD_SYNC_RATE="8",
                             BRUSIOD_REPAIR_DELAY="")
        self.assertEqual((values["lease-ms"], values["sync-rate"], values["repair-delay"]), ("4000", "8", "9"))

    def test_an_environment_alone_is_enough(self) -> None:
        names = ("data", "http", "listen", "token-file", "key-file")
        lines = dict(line.split(" = ") for line in NEEDED.format(self.directory).splitlines())
        variables = {"BRUSIOD_" + name.upper().replace("-", "_"): lines[name] for name in names}
        checked = subprocess.run([cluster.BRUSIOD, "--check-config"], check=False, capture_output=True,
                                 env={**os.environ, **variables})
        self.assertEqual(checked.returncode, 0, checked.stderr)

    def test_what_was_checked_can_be_a_file(self) -> None:
        """A path with blanks and marks too."""
        data = os.path.join(self.directory, "a #1 d'or")
        first = self.check("", "--data", data, "--init")
        path = self.write("second.conf", first.stdout.encode())
        second = subprocess.run([cluster.BRUSIOD, "--config", path, "--check-config"], check=True, capture_output=True,
                                encoding="utf-8")
        self.assertEqual([line.partition("  # ")[0] for line in second.stdout.splitlines()],
                         [line.partition("  # ")[0] for line in first.stdout.splitlines()])

    def test_a_mistake_is_named_with_its_place(self) -> None:
        self.assertRegex(self.complaint("durabilty = commit\n"),
                         r"brusiod.conf, line 6: unknown setting 'durabilty'\n.*did you mean 'durability'")
        self.assertRegex(self.complaint("durability = comit\n"), r"commit\|interval\|quorum, not 'comit'.*\n.*line 6")
        self.assertRegex(self.complaint("durability\n"), "line 6: expected NAME = VALUE")
        self.assertRegex(self.complaint("durability =\n"), "line 6: missing value")
        self.assertRegex(self.complaint("init = perhaps\n"), "line 6: expected yes or no")
        self.assertRegex(self.complaint("", BRUSIOD_SYNC_RATE="fast"), "not 'fast'.*\n.*BRUSIOD_SYNC_RATE")
        self.assertRegex(self.complaint("", "--conifg", "x"), "did you mean --config")
        self.assertRegex(self.complaint("name = \0\n"), "cannot use .*brusiod.conf")
        self.assertRegex(self.check("", BRUSIOD_DURABILTY="commit").stderr, "did you mean BRUSIOD_DURABILITY")

    def test_a_file_that_is_no_text_or_too_long_is_refused(self) -> None:
        self.assertRegex(self.complaint("", "--config", self.directory), "cannot use")
        self.assertRegex(self.complaint("", "--config", self.write("long", b"#" * (2 << 20))), "larger than 1048576")
        self.assertRegex(self.complaint("", "--config", self.write("empty", "".encode("utf-16"))), "--data, --http")
        self.assertRegex(self.complaint("", "--config", self.write("latin", b"data = /\xe9t\xe9\n")), "cannot use")


class Reload(unittest.TestCase):
    """SIGHUP."""

    def setUp(self) -> None:
        self.cluster = daemons.Daemons(1)
        self.addCleanup(self.cluster.end)
        self.path = self.cluster.path("brusiod.conf")
        self.cluster.options = ("--config", self.path)
        self.write("log-level = info\n")
        self.cluster.start()

    def write(self, lines: str) -> None:
        with open(self.path, "w", encoding="utf-8") as stream:
            stream.write(lines)

    def expect_status(self, status: int) -> None:
        self.assertEqual(self.cluster.client(1).ask("GET", "/v1/nodes").status, status)

    def reload(self, sentence: str) -> None:
        """Until the log has the sentence once more."""
        before = self.cluster.log(1).count(sentence)
        self.cluster.processes[1].send_signal(signal.SIGHUP)
        cluster.wait_for(sentence, lambda: self.cluster.log(1).count(sentence) > before)

    def test_a_new_token_counts_at_once(self) -> None:
        self.expect_status(200)
        with open(self.cluster.path("token"), "w", encoding="utf-8") as stream:
            stream.write("another-token\n")
        self.reload("the settings were read again")
        self.expect_status(401)
        self.cluster.disconnect()
        self.cluster.token = "another-token"
        self.expect_status(200)

    def test_the_log_can_be_json(self) -> None:
        self.write("log-format = json\n")
        self.reload("the settings were read again")
        self.reload('"message":"the settings were read again"}')
        last = json.loads(self.cluster.log(1).splitlines()[-1])
        self.assertEqual((last["level"], last["time"][-1]), ("info", "Z"))
        self.write("log-format = logfmt\n")
        self.reload("the settings were read again")
        self.reload(' level=info message="the settings were read again"')

    def test_what_is_wrong_changes_nothing_and_the_rest_waits(self) -> None:
        self.write("log-levl = debug\n")
        self.reload("cannot reload the settings")
        self.write("durability = interval\nsync-rate = 5\n")
        self.reload("the new value of durability takes effect after a restart")
        self.assertNotIn("the new value of sync-rate", self.cluster.log(1))
        self.expect_status(200)


if __name__ == "__main__":
    unittest.main()
