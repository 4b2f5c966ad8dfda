"""The time of day of one node is wrong for a while: nothing expires before its time, and the log says what to do."""

import glob
import os
import subprocess
import unittest

import cluster
import daemons

WRONG = 1
OTHERS = (2, 3)
HOUR_S = 3600
FAKETIME = (glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1") or [""])[0]


def unsanitized() -> str:
    """A brusiod that can run under libfaketime, which hangs below a sanitizer; empty without one."""
    for folder in (os.environ.get("BRUSIO_OPTIMIZED_DIR") or cluster.BUILD, cluster.BUILD):
        program = os.path.join(folder, "brusiod")
        symbols = subprocess.run(["nm", program], capture_output=True, text=True, check=False)
        if symbols.returncode == 0 and "__asan_init" not in symbols.stdout:
            return program
    return ""


PROGRAM = unsanitized()


@unittest.skipUnless(PROGRAM, "no brusiod without sanitizers was built")
@unittest.skipUnless(FAKETIME, "libfaketime (Debian: faketime) is not installed")
class WrongTimeOfDay(unittest.TestCase):
    def setUp(self) -> None:
        self.cluster = daemons.Daemons(3)
        self.addCleanup(self.cluster.end)
        self.clock = self.cluster.path("clock")
        self.set_clock(0)
        self.cluster.programs[WRONG] = PROGRAM
        self.cluster.prefixes[WRONG - 1] = ["env", f"LD_PRELOAD={FAKETIME}", f"FAKETIME_TIMESTAMP_FILE={self.clock}",
                                            "FAKETIME_NO_CACHE=1", "FAKETIME_DONT_FAKE_MONOTONIC=1",
                                            # Else each timed wait on the monotonic clock ends at once.
                                            "FAKETIME_FORCE_MONOTONIC_FIX=0"]
        self.cluster.start()

    def set_clock(self, ahead_s: int) -> None:
        with open(self.clock + ".new", "w", encoding="ascii") as stream:
            stream.write(f"{ahead_s:+d}\n")
        os.rename(self.clock + ".new", self.clock)

    def clocks_known(self) -> list[int]:
        peers = self.cluster.client(WRONG).ask("GET", "/v1/peers").json()["peers"]
        return [peer["clock_ahead_ms"] for peer in peers if peer["clock_ahead_ms"] is not None]

    def status(self, node: int, key: str) -> int:
        return self.cluster.client(node).get(key, keyspace="notes").status

    def test_a_strong_keyspace_ignores_one_clock_that_steps_or_boots_wrong(self):
        other = self.cluster.client(OTHERS[0])
        self.cluster.settle()
        key = next(key for key in map(str, range(1000)) if other.replicas(key)[0] == WRONG)
        self.assertEqual(other.ask("PUT", f"/v1/kv/default/{key}?ttl={HOUR_S}", b"text").status, 201)
        self.set_clock(2 * HOUR_S)
        self.assertEqual(self.cluster.client(WRONG).get(key).status, 200)
        cluster.wait_for("the log names the clock", lambda: "ahead of most other nodes" in self.cluster.log(WRONG))
        self.cluster.kill(WRONG)
        self.cluster.restart(WRONG)
        self.cluster.settle()
        for node in (WRONG, *OTHERS):
            self.assertEqual(self.cluster.client(node).get(key).status, 200)

    def test_most_clocks_count(self) -> None:
        asked = self.cluster.client(WRONG)
        created = asked.post("/v1/keyspaces", {"name": "notes", "mode": "optimistic"})
        self.assertEqual(created.status, 201, created)
        path = "/v1/kv/notes/"
        self.assertEqual(asked.ask("PUT", f"{path}old?ttl={2 * HOUR_S}", b"text").status, 201)
        cluster.wait_for("the others have the key", lambda: all(self.status(node, "old") == 200 for node in OTHERS))
        cluster.wait_for("the others tell their time", lambda: len(self.clocks_known()) == len(OTHERS))
        self.set_clock(3 * HOUR_S)
        cluster.wait_for("the log names the clock", lambda: "ahead of most other nodes" in self.cluster.log(WRONG))
        self.assertEqual(self.status(WRONG, "old"), 200)
        self.assertEqual(asked.ask("PUT", f"{path}new?ttl=1", b"text").status, 201)
        for node in (WRONG, *OTHERS):
            cluster.wait_for(f"what is to live for a second is gone at node {node}",
                             lambda node=node: self.status(node, "new") == 404)
        self.set_clock(0)
        cluster.wait_for("the log says that it is over", lambda: "agrees with most other" in self.cluster.log(WRONG))
        for node in (WRONG, *OTHERS):
            self.assertEqual(self.status(node, "old"), 200)


@unittest.skipUnless(PROGRAM, "no brusiod without sanitizers was built")
@unittest.skipUnless(FAKETIME, "libfaketime (Debian: faketime) is not installed")
class WrongRoamingPeers(unittest.TestCase):
    def test_they_cannot_expire_a_booking_on_a_member(self) -> None:
        nodes = daemons.MemberAndPeers(3)
        self.addCleanup(nodes.end)
        nodes.programs = dict.fromkeys(nodes.numbers(), PROGRAM)  # a test build has a later cluster version
        nodes.restart(1)
        office = nodes.client(1)
        office.post("/v1/keyspaces", {"name": "seats", "mode": "optimistic", "first_wins": True})
        self.assertEqual(office.ask("PUT", f"/v1/kv/seats/12A?ttl={HOUR_S}", b"Anna").status, 201)
        for van in (2, 3):
            nodes.prefixes[van - 1] = ["env", f"LD_PRELOAD={FAKETIME}", "FAKETIME=+2h",
                                       "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0"]
            nodes.restart(van)
            cluster.wait_for("the member knows the van",
                             lambda van=van: len(office.ask("GET", "/v1/peers").json()["peers"]) == van - 1)
        # The member greets all peers when it has a new keyspace, and otherwise only a random one now and then.
        office.post("/v1/keyspaces", {"name": "other", "mode": "optimistic"})
        cluster.wait_for("the member has read both clocks", lambda: sum(
            (peer["clock_ahead_ms"] or 0) > HOUR_S * 1000
            for peer in office.ask("GET", "/v1/peers").json()["peers"]) == 2)
        self.assertEqual(office.ask("PUT", "/v1/kv/seats/12A", b"Bruno", If_None_Match="*").status, 412)


if __name__ == "__main__":
    unittest.main()
