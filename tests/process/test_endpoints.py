"""The command line with several endpoints, of which one is frozen, cut off, or does not answer."""

import http.server
import json
import os
import signal
import subprocess
import threading
import time
import unittest
from collections.abc import Callable
from typing import Any

import cluster

OK, UNAVAILABLE = 0, 5
QUICK_SECONDS = 10  # a third of what one request may take


Answers = Callable[[str, str], tuple[int, dict[str, Any]] | None]  # of method and path: status and JSON


class Stand(http.server.ThreadingHTTPServer):
    """A server in place of a node: `answers` is asked with each request but /livez; None ends the connection."""

    def __init__(self, answers: Answers) -> None:
        self.asked: list[tuple[str, str, bytes]] = []
        stand = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def log_message(self, format: str, *arguments: object) -> None:  # pylint: disable=redefined-builtin
                pass

            def handle_any(self) -> None:
                body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
                if self.path == "/livez":
                    told: tuple[int, dict[str, Any]] | None = (200, {"status": "alive"})
                else:
                    stand.asked.append((self.command, self.path, body))
                    told = answers(self.command, self.path)
                if told is None:
                    self.close_connection = True
                    return
                status, answer = told
                text = json.dumps(answer).encode()
                self.send_response(status)
                self.send_header("Content-Length", str(len(text)))
                if "state" in answer:
                    self.send_header("Brusio-State", answer["state"])
                self.end_headers()
                self.wfile.write(text)

            do_GET = do_PUT = do_POST = do_DELETE = handle_any

        super().__init__(("127.0.0.1", 0), Handler)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    @property
    def endpoint(self) -> str:
        return f"http://127.0.0.1:{self.server_address[1]}"


class Stands(unittest.TestCase):
    def stand(self, answers: Answers) -> Stand:
        made = Stand(answers)
        self.addCleanup(made.server_close)
        self.addCleanup(made.shutdown)
        return made

    def ask(self, status: int, stands: list[Stand], *words: str) -> cluster.Command:
        endpoints = [word for stand in stands for word in ("--endpoint", stand.endpoint)]
        ran = cluster.run_program(cluster.BRUSIO, *endpoints, "--token", "any", *words)
        self.assertEqual(ran.status, status, ran)
        return ran

    def test_conflicts_are_asked_for_until_all_are_there(self) -> None:
        def answers(_: str, path: str) -> tuple[int, dict[str, Any]]:
            begin = int(path.partition("after=")[2].partition("-")[0] or 100)
            below = [{"value": f"value {at}", "version": f"{at}-a", "state": "tentative"}
                     for at in range(begin - 1, max(begin - 16, 60), -1)]
            return 200, {"value": "winner", "version": "100-a", "state": "stable", "conflicts": below,
                         "conflicts_total": 39}

        ran = self.ask(0, [self.stand(answers)], "get", "key", "--keyspace", "any", "--conflicts")
        self.assertEqual([line.split()[0] for line in ran.output.splitlines()[1:]],
                         [f"{at}-a" for at in range(100, 60, -1)])

    def test_conflicts_of_an_annotation_are_asked_for_until_all_are_there(self) -> None:
        def answers(_: str, path: str) -> tuple[int, dict[str, Any]]:
            begin = int(path.partition("after=")[2].partition("-")[0] or 100)
            below = [{"text": f"text {at}", "version": f"{at}-a"} for at in range(begin - 1, max(begin - 16, 60), -1)]
            return 200, {"annotation": {"id": "any", "version": "100-a", "conflicts": below, "conflicts_total": 39}}

        stand = self.stand(answers)
        self.assertIn("showing 15 of 39 conflicting versions; use --conflicts",
                      self.ask(0, [stand], "annotate", "show", "any").output)
        shown = self.ask(0, [stand], "annotate", "show", "any", "--conflicts").output
        self.assertEqual([line.split()[1] for line in shown.splitlines() if "version: " in line],
                         [f"{at}-a" for at in range(100, 60, -1)])
        self.assertNotIn("showing ", shown)

    def test_a_change_that_was_sent_is_not_sent_again(self) -> None:
        silent = self.stand(lambda method, path: None)
        other = self.stand(lambda method, path: (201, {}))
        ran = self.ask(UNAVAILABLE, [silent, other], "put", "key", "value")
        self.assertIn("may or may not have taken effect", ran.errors)
        self.assertEqual([len(silent.asked), len(other.asked)], [1, 0])

    def test_a_read_goes_on_to_the_next(self) -> None:
        silent = self.stand(lambda method, path: None)
        other = self.stand(lambda method, path: (200, {}))
        self.assertEqual(self.ask(OK, [silent, other], "get", "key").output, "{}")

    def test_what_a_node_that_is_cut_off_refuses_another_is_asked(self) -> None:
        refusal = {"error": "cut_off", "message": "this node cannot reach a majority of the voters"}
        first = self.stand(lambda method, path: (503, refusal))
        other = self.stand(lambda method, path: (201 if method == "PUT" else 200, {}))
        self.ask(OK, [first, other], "put", "key", "value")
        self.ask(OK, [first, other], "get", "key")
        self.ask(OK, [first, other], "strategy", "full")
        self.assertEqual([len(first.asked), len(other.asked)], [3, 3])
        last = self.stand(lambda method, path: (503, refusal))
        for words in (("put", "key", "value"), ("get", "key"), ("strategy", "full"), ("delete", "key")):
            self.assertIn("majority", self.ask(UNAVAILABLE, [first, last], *words).errors)
        self.assertEqual(len(last.asked), 4)

    def test_a_node_that_was_held_up_is_asked_again(self) -> None:
        refusal = {"error": "retry", "message": "not taken: ask again, elsewhere or later"}
        stand = self.stand(lambda method, path: (503, refusal) if len(stand.asked) % 3 else (200, {}))
        self.ask(OK, [stand], "put", "key", "value")
        self.ask(OK, [stand], "get", "key")
        self.assertEqual(len(stand.asked), 6)
        held = self.stand(lambda method, path: (503, refusal))
        self.assertIn("ask again", self.ask(UNAVAILABLE, [held], "get", "key", "--timeout", "1").errors)

    def interrupt(self, words: list[str], typed: str) -> tuple[int, str]:
        """Ctrl-C while a server that does not answer is asked. Gives the exit code and what was printed."""
        reached, released = threading.Event(), threading.Event()

        def hold(_method: str, _path: str) -> None:
            reached.set()
            released.wait(cluster.DEADLINE_SECONDS)

        stand = self.stand(hold)
        self.addCleanup(released.set)
        with subprocess.Popen([cluster.BRUSIO, "--endpoint", stand.endpoint, *words], stdin=subprocess.PIPE, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as asking:
            assert asking.stdin is not None
            asking.stdin.write(typed)
            asking.stdin.flush()
            self.assertTrue(reached.wait(cluster.DEADLINE_SECONDS))
            asking.send_signal(signal.SIGINT)
            begun = time.monotonic()
            output, _ = asking.communicate("15\n", timeout=QUICK_SECONDS)
            self.assertLess(time.monotonic() - begun, QUICK_SECONDS / 2)
            return asking.returncode, output

    def test_an_interrupt_ends_a_request_at_once(self) -> None:
        status, output = self.interrupt(["demo"], "")
        self.assertEqual((status, output), (UNAVAILABLE, "brusio: interrupted\n"))

    def test_an_interrupt_leads_back_to_the_menu(self) -> None:
        status, output = self.interrupt(["menu"], "7\n")
        self.assertEqual(status, OK)
        self.assertIn("brusio: interrupted\n\nChoice", output)


class FrozenNode(cluster.ClusterTest):
    NODES = 3
    LEASE_MS = cluster.DEFAULT_LEASE_MS
    cluster: Any  # begun before the first test

    def setUp(self) -> None:
        self.pid = self.cluster.described[0]["pid"]
        os.kill(self.pid, signal.SIGSTOP)
        self.addCleanup(self.cluster.settle)
        self.addCleanup(os.kill, self.pid, signal.SIGCONT)

    def endpoints(self, *nodes: int) -> list[str]:
        return [word for node in nodes
                for word in ("--endpoint", f"http://127.0.0.1:{self.cluster.http_port(node)}")]

    def ask(self, *words: str) -> str:
        begun = time.monotonic()
        ran = cluster.run_program(cluster.BRUSIO, "--token", self.cluster.token, *words)
        self.assertEqual(ran.status, OK, ran)
        self.assertLess(time.monotonic() - begun, QUICK_SECONDS, words)
        return ran.output

    def test_another_endpoint_is_asked(self) -> None:
        for which in (self.endpoints(1, 2, 3), ["--dir", self.cluster.directory]):
            self.ask(*which, "put", "frozen", "value")
            self.assertEqual(self.ask(*which, "get", "frozen"), "value")
            self.assertIn("alive", self.ask(*which, "nodes"))
            self.ask(*which, "delete", "frozen")
            self.ask(*which, "recover", "--all")

    def test_the_demonstration_says_who_does_not_answer(self) -> None:
        begun = time.monotonic()
        ran = self.cluster.command("demo")
        self.assertLess(time.monotonic() - begun, QUICK_SECONDS)
        self.assertRegex(ran.errors, "node 1 (does not respond .* is frozen|is down, .*start its process again)")


if __name__ == "__main__":
    unittest.main()
