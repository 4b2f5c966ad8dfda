"""Follows each procedure of docs/operating/recovery.md and backup.md, with each node as the victim or the survivor.

Every run has a new cluster with all kinds of keyspaces, a person, a token and a roaming peer, and ends by comparing all
data. Node 1 starts as the primary of the strong keyspace `default` and of all optimistic keyspaces.
"""

import os
import pathlib
import re
import shutil
from typing import Callable

import cluster
import damaged_nodes
import small_disks
from recovery_site import MEMBERS, PEER, Site

INTERVAL = ("--durability", "interval")


def others_of(node: int) -> list[int]:
    return [other for other in MEMBERS if other != node]


def join_empty(site: Site, node: int) -> None:
    site.wipe(node)
    site.start_node(node, join=site.numbers()[0])


def recover_voters(site: Site, destroyed: list[int]) -> None:
    survivors = site.numbers()
    for node in survivors:
        site.stop_node(node)
    ran = site.recover(destroyed, survivors, "--yes")
    site.test.assertEqual(ran.status, 0, ran)
    for node in survivors:
        site.launch(node)
    site.settle()
    for node in destroyed:
        join_empty(site, node)


def resume(site: Site, cause: str) -> None:
    site.await_problem(cause, "brusio keyspaces resume seats")
    site.brusio(site.numbers()[-1], "keyspaces", "resume", "seats", "--yes")


def full_disk(site: Site, node: int) -> None:
    """The other nodes continue, and the node's copy does not fit until it has space again."""
    filler = small_disks.fill(site.home(node))
    site.await_problem("full", f"node {node} is out of space, so only the other nodes")
    other = others_of(node)[0]
    site.put(node, "default", "meanwhile")
    site.put(other, "sharded", "meanwhile")
    site.put(other, "seats", "meanwhile")
    cluster.wait_for("a decision", lambda: not site.missing(other, is_stable=True))
    os.remove(filler)


def all_disks_full(site: Site, node: int) -> None:
    """A node that is full for two seconds while the others have ample space would leave the in-sync sets."""
    fillers = small_disks.fill_together(*map(site.home, (node, *others_of(node))))
    site.await_problem("full", "nodes 1, 2, 3 are out of space, so writes that add data fail")
    cluster.wait_for("the problem lasts", lambda: "are out of space" in site.log(node))
    site.test.assertEqual(site.client(node).put("refused", b"1").status, 507)
    site.test.assertEqual([member["slots_awaited"] for member in site.members(node).values()], [0, 0, 0])
    for filler in fillers:
        os.remove(filler)


def lost_disks(site: Site, node: int) -> None:
    """Replaces all disks, each as soon as the previous replacement is reported as complete."""
    for victim in (node, *others_of(node)):
        site.kill(victim)
        join_empty(site, victim)
        cluster.wait_for("readiness", lambda victim=victim: site.client(victim).ask("GET", "/readyz").status == 200)
        site.test.assertEqual(site.missing(victim), [])
        site.await_healthy()


def damaged_record(site: Site, node: int) -> None:
    site.stop_node(node)
    path = pathlib.Path(site.home(node, "data", "data.mdb"))
    for match in re.finditer(b"<key-3 in ", path.read_bytes()):
        damaged_nodes.overwrite(str(path), match.start(), b"damaged")
    site.start_node(node)
    cluster.wait_for("the repair", lambda: site.run(node, "verify").status == 0)
    site.test.assertIn("damage", site.log(node))


def damaged_store(site: Site, node: int) -> None:
    site.kill(node)
    damaged_nodes.overwrite(site.home(node, "data", "brusio.log"), 0, b"damaged")
    site.start_node(node)
    cluster.wait_for("the rebuild", lambda: "rebuild: done" in site.log(node))


def damaged_voter_store(site: Site, node: int) -> None:
    site.kill(node)
    damaged_nodes.overwrite(site.home(node, "voter", "data.mdb"), 0, bytes(2 * damaged_nodes.PAGE_BYTES))
    site.launch(node)
    site.test.assertEqual(site.ended(node), 3, "a service manager must not restart the node")
    site.start_node(node, "--rebuild", join=others_of(node)[0])


def damaged_last_copy(site: Site, node: int) -> None:
    """The damage hides that the WAL has no unflushed data, so `--force` loses nothing."""
    site.kill_silently(*others_of(node))
    site.stop_node(node)
    site.test.assertEqual(site.recover(others_of(node), [node], "--yes").status, 0)
    site.start_node(node)
    site.kill(node)
    damaged_nodes.overwrite(site.home(node, "data", "brusio.log"), 0, b"damaged")
    site.launch(node)
    site.test.assertEqual(site.ended(node), 3)
    site.start_node(node, "--force")
    for other in others_of(node):
        join_empty(site, other)
    resume(site, "decisions_stalled")


def lose_power(site: Site, absent: int) -> None:
    site.kill_silently(*MEMBERS)
    for node in MEMBERS:
        pathlib.Path(site.home(node, "data", "brusio.suspect")).touch()
    for node in others_of(absent):
        site.launch(node)
    site.await_problem("awaited_replica", f"is waiting to compare its data with node {absent}:")
    for words in (("nodes",), ("get", "key-0")):
        ran = site.run(others_of(absent)[0], *words)
        site.test.assertIn(f"--destroyed {absent}", ran.output + ran.errors)
        site.test.assertNotIn("quorum", ran.output + ran.errors)
    site.test.assertIn(f"node {absent}", site.run(others_of(absent)[0], "call", "GET", "key-0").errors)


def power_loss(site: Site, node: int) -> None:
    lose_power(site, node)
    site.launch(node)


def power_loss_and_lost_node(site: Site, node: int) -> None:
    lose_power(site, node)
    recover_voters(site, [node])


def trusted_store(site: Site, node: int) -> None:
    absent = others_of(node)[0]
    lose_power(site, absent)
    site.stop_node(node)
    site.start_node(node, "--trust-store")
    join_empty(site, absent)


def lost_majority(site: Site, node: int) -> None:
    site.kill_silently(*others_of(node))
    site.await_problem("no_quorum", f"recover-voters --destroyed {','.join(map(str, others_of(node)))}")
    recover_voters(site, others_of(node))
    resume(site, "decisions_stalled")


def lost_cluster(site: Site, node: int) -> None:
    """The backup goes through a node that has just joined. The peer keeps running, and has a later write."""
    site.kill(node)
    join_empty(site, node)
    site.brusio(node, "backup", site.path("backup"))
    site.kill_silently(*MEMBERS)
    site.put(PEER, "seats", "after-the-backup")
    addresses = ",".join(site.address(each, site.peer_port(each)) for each in MEMBERS)
    for each in (node, *others_of(node)):
        site.wipe(each)
        start = len(site.log(each))
        site.launch(each, "--init", "--join", addresses)
        cluster.wait_for("the first node has waited alone",
                         lambda each=each, start=start: each != node or "no cluster yet" in site.log(node)[start:])
    site.settle()
    site.brusio(node, "restore", site.path("backup"))
    cluster.wait_for("the peer's write", lambda: not any(map(site.missing, MEMBERS)))
    resume(site, "decisions_paused")


def restored_keys(site: Site, node: int) -> None:
    site.brusio(node, "backup", site.path("backup"))
    for keyspace in ("default", "sharded", "lists"):
        site.test.assertEqual(site.client(node).kv("DELETE", "key-1", keyspace=keyspace).status, 204)
        site.brusio(node, "restore", site.path("backup"), "--keyspace", keyspace,
                    *(["--replace"] if keyspace == "sharded" else ["--match", "key-1*"]))


def take_snapshots(site: Site, nodes: list[int]) -> None:
    for node in nodes:
        site.stop_node(node)
        shutil.copytree(site.home(node), site.path(f"snapshot-{node}"))
        site.start_node(node)
        site.settle()
    for keyspace in ("default", "lists", "seats"):
        site.put(nodes[0], keyspace, "after-the-snapshot")
    site.await_values()


def roll_back(site: Site, node: int) -> None:
    site.wipe(node)
    shutil.copytree(site.path(f"snapshot-{node}"), site.home(node), dirs_exist_ok=True)
    site.launch(node)


def snapshot(site: Site, node: int) -> None:
    take_snapshots(site, [node])
    site.kill(node)
    roll_back(site, node)


def rollback_of_quorum(site: Site, node: int) -> None:
    take_snapshots(site, others_of(node))
    site.kill_silently(*others_of(node))
    site.stop_node(node)
    for other in others_of(node):
        roll_back(site, other)
    site.await_serving(*others_of(node))
    site.launch(node)
    for each in MEMBERS:
        cluster.wait_for("the halt", lambda each=each: f"resolve-rollback {node}" in site.run(each, "nodes").output)
    site.brusio(node, "resolve-rollback", str(node))


Procedure = Callable[[Site, int], None]

# Each procedure, with the options of its nodes.
PROCEDURES: dict[Procedure, tuple[str, ...]] = {
    full_disk: (), all_disks_full: (), lost_disks: (), damaged_record: (), damaged_store: (), damaged_voter_store: (),
    damaged_last_copy: (), power_loss: INTERVAL, power_loss_and_lost_node: INTERVAL, trusted_store: INTERVAL,
    lost_majority: (), lost_cluster: (), restored_keys: (), snapshot: (), rollback_of_quorum: ()}


def add_tests(suite: type[cluster.ClusterTest], node: int) -> None:
    """Adds one test for each procedure. Each node has a suite of its own, so that they run in parallel."""
    for listed in PROCEDURES:
        def test(self: cluster.ClusterTest, procedure: Procedure = listed) -> None:
            site = Site(self, *PROCEDURES[procedure])
            self.own_clusters = [site]
            site.populate()
            procedure(site, node)
            site.compare()

        setattr(suite, f"test_{listed.__name__}", cluster.printing_logs(test))
