"""Directories that earlier releases wrote open whole.

tests/formats holds one archive for each store format: small clusters of three nodes, killed while node 3 was failed
by a drill, one for each durability. Their log is of another boot of the machine, so that nodes with durability
`interval` come back as after a loss of power. An archive is never made again: it is what that release wrote.

format-3-in-flight.tar.xz is a cluster of commit 27053bd that was killed during a transaction. Nodes 1 (the primary) and
2 had logged the transaction, node 3 had not received it, and the client had no reply.

27053bd-member-gone.tar.xz has nodes 1 and 2 of three nodes of that commit, which were killed together.

51c1fb7.tar.xz is a killed cluster of two nodes of that commit, with every data type, and a guest that has written a
note since. 51c1fb7.backup is a backup of the same cluster, in format 2. The files of 4d003ed (0.2.0) have the same
data, and also a paged string, a geo set, a function, a time limit and a second person.

90537bda (0.3.0) continued that cluster. It added digests, and database 8 with a size limit, expiring hash fields and a
long bitmap. The last changes of `field-200` came after the backup, and exist only as page deltas in the WAL.

ef157cf7 (0.4.0) continued it again. It added the first-wins keyspace `seats` with a final and a rejected booking, and
its backup is in format 3. Another booking was still tentative when the nodes were killed.

34652fd2 (0.5.0) has three nodes with `--durability quorum`, which were killed with their lag notes. A first-wins
transaction has moved Anna from seat 1A to 2B. Its device `van` has since moved Bruno from 3C to 4D offline, and has
booked 6F, which Carla got after the backup.

b76c10f0 (0.6.0) has two nodes with `--pops redeliver`. They were killed after the backup, while the pop of the large
element of `jobs` was pending. Its device has since queued 20 sales, each of which depends on the previous one.
b76c10f0-peer.tar.xz has one member, and a roaming peer that has since made a put, a delete and a booking offline.

75289f6e (0.7.0) has three nodes with default settings. Its sharded keyspace `ledger` is database 1, and its device has
booked 2B offline.
"""

import os
import shutil
import socket
import struct
import tarfile
import unittest
import urllib.parse
from typing import Any

import redis  # type: ignore[import]

import cluster
import daemons
import guests
import namespaces
import people
import ports

FORMATS = os.path.join(cluster.ROOT, "tests", "formats")

# What the fixtures that are named after a commit contain.
IDEMPOTENCY_KEY = "00000000-0000-4000-8000-000000000001"
EXPIRY_S = 4_000_000_000
ELEMENTS = 300
READER_TOKEN = "brusio_b82a643f6fb4b3dd581ae3ee8f79f42d769a7e15"
MEMBER_HOSTS = ["127.0.51.1", "127.0.51.2", "127.0.51.3"]

# The first message of a peer connection: a magic string, the protocol version, the store id, the priority class, a
# nonce, the oldest protocol version, and the newest and the current cluster version.
HELLO = struct.Struct(">8sIQB32sIII20x")
OLD_CLUSTER_VERSION = 8
OLD_HELLO = HELLO.pack(b"BRUSIO\r\n", 4, 3, 0, bytes(32), 3, OLD_CLUSTER_VERSION, OLD_CLUSTER_VERSION)


class ArchiveTest(cluster.ClusterTest):
    """Each test starts this release on the directories of an older one."""

    def open_archive(self, name: str, durability: str, *options: str, count: int = 3,
                     kind: type[daemons.Daemons] = daemons.Daemons, **places: Any) -> None:
        """Starts all nodes together, as one does after an upgrade, at other addresses than before."""
        self.nodes = kind(count, "--durability", durability, *options,
                          redis_ports=ports.free(count) if kind is daemons.Daemons else None, **places)
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        with tarfile.open(os.path.join(FORMATS, name)) as archive:
            archive.extractall(self.nodes.scratch)
        written = os.path.join(self.nodes.scratch, durability)
        for entry in os.listdir(written):
            shutil.move(os.path.join(written, entry), self.nodes.path(entry))
        with open(self.nodes.path("token"), encoding="utf-8") as stream:
            self.nodes.token = stream.read().strip()
        for node in self.nodes.numbers():
            self.nodes.spawn(node)
        cluster.wait_for("nodes 1 and 2 serve", lambda: self.nodes.serves(1) and self.nodes.serves(2))

    def open_with_guest(self, name: str, durability: str, count: int) -> guests.Guest:
        try:
            namespaces.leave_for_own_network()  # the guest knows the members only by their old addresses
        except namespaces.Impossible as why:
            self.skipTest(str(why))
        self.open_archive(name, durability, count=count, hosts=MEMBER_HOSTS[:count])
        guest = guests.Guest()
        self.own_clusters.append(guest)
        self.addCleanup(guest.end)
        shutil.move(os.path.join(self.nodes.scratch, "guest"), guest.directory)
        return guest.join()

    def restore(self, name: str) -> None:
        """Restores a backup into a new node."""
        self.nodes = daemons.Daemons(1, redis_ports=ports.free(1))
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        self.nodes.start()
        ran = cluster.run_program(cluster.BRUSIO, "--endpoint", f"http://127.0.0.1:{self.nodes.http_port(1)}",
                                  "--token", self.nodes.token, "restore", os.path.join(FORMATS, name))
        self.assertEqual(ran.status, 0, ran)

    def connect(self, node: int, database: int = 0) -> redis.Redis:
        client = redis.Redis(self.nodes.hosts[node - 1], self.nodes.redis_ports[node - 1], db=database,
                             password=self.nodes.token, socket_timeout=cluster.ANSWER_SECONDS)
        self.addCleanup(client.close)
        return client

    def expect_keys(self, node: int) -> None:
        """Checks the strings, the expiry time and the other keyspaces that both named fixtures have."""
        client, http = self.connect(node), self.nodes.client(node)
        self.assertEqual(client.mget("string", "counter", "expiring", "once"), [b"text", b"41", b"later", None])
        self.assertEqual(client.execute_command("EXPIRETIME", "expiring"), EXPIRY_S)
        for number in range(20):
            self.assertEqual(http.get(f"entry-{number}", keyspace="ledger").body, b"%d" % number)
        cluster.wait_for("the note", lambda: http.get("shopping", keyspace="notes").body == b"bread")

    def expect_idempotency_key(self) -> None:
        """The key `once` was written with the idempotency key, and then deleted."""
        client = self.nodes.client(1)
        self.expect(client.put("once", b"first", Idempotency_Key=IDEMPOTENCY_KEY), 201)
        self.expect(client.get("once"), 404)

    def expect_bundle(self, name: str) -> None:
        """The old release exported the bundle from a copy of this cluster, after a put and a delete."""
        client = self.nodes.client(1)
        with open(os.path.join(FORMATS, name), "rb") as stream:
            self.expect(client.ask("POST", "/v1/keyspaces/notes/bundle", stream.read()), 200)
        self.assertEqual(client.get("carried", keyspace="notes").body, b"by hand")
        self.expect(client.get("shopping", keyspace="notes"), 404)


class OldDirectories(ArchiveTest):
    def expect_format(self, name: str, durability: str, **more: str) -> None:
        """All that was acknowledged is there, through each node, and the drill goes on until it is ended."""
        self.open_archive(name, durability)
        cluster.wait_for("only node 3 is down", lambda: [
            node["status"] for node in self.nodes.client(1).nodes()] == ["alive", "alive", "dead"])
        self.recover_node(3, cluster=self.nodes)
        self.nodes.settle()
        self.nodes.set_lease(cluster.LONG_LEASE_MS)
        values: dict[str, str | None] = {f"key-{number}": f"value-{number}" for number in range(4, 10)}
        values.update({"key-1": "again", "key-2": None, "key-3": "while-3-was-failed", "käse": "Bergkäse",
                       "large": "x" * 20000, **more})
        self.expect_values(values, self.nodes)
        for client in self.nodes.all_clients():
            self.assertEqual(client.get("entry", keyspace="ledger").body, b"1")
            self.assertEqual(client.get("shopping", keyspace="notes").body, b"bread")
            self.expect(client.get("gone", keyspace="notes"), 404, "a deleted note:")
            notes = people.ask_index(client, "/v1/annotations?channel=linux")
            self.assertEqual([note["text"] for note in notes["annotations"]], ["start here"])
            link = urllib.parse.quote(notes["annotations"][0]["link"]["original"], safe="")
            found = client.ask("GET", f"/v1/annotations?link={link}").json()
            self.assertEqual([note["text"] for note in found["annotations"]], ["start here"])
        self.write_all({"key-1": "new", "key-2": "new too"}, self.nodes)
        self.expect_values({"key-1": "new", "key-2": "new too"}, self.nodes)

    def test_format_2_with_durability_commit_opens_whole(self) -> None:
        self.expect_format("format-2.tar.xz", "commit")

    def test_format_2_with_durability_interval_opens_whole(self) -> None:
        self.expect_format("format-2.tar.xz", "interval")

    def test_format_3_with_durability_commit_opens_whole(self) -> None:
        self.expect_format("format-3.tar.xz", "commit", late="in the log", longest="y" * (3 << 20))
        self.expect_bundle("format-3.bundle")

    def test_format_3_with_durability_interval_opens_whole(self) -> None:
        self.expect_format("format-3.tar.xz", "interval", late="in the log", longest="y" * (3 << 20))

    def test_a_transaction_that_was_in_flight_commits_whole(self) -> None:
        """The transaction moves 30 from `left` to `right`, deletes `ticket` and creates `receipt`."""
        self.open_archive("format-3-in-flight.tar.xz", "commit")
        self.nodes.settle()
        self.expect_values({"left": "70", "right": "30", "ticket": None, "receipt": "paid", "other": "untouched"},
                           self.nodes)
        self.write_all({"left": "new", "ticket": "new too"}, self.nodes)
        self.expect_values({"left": "new", "right": "30", "ticket": "new too"}, self.nodes)


class MemberGone(ArchiveTest):
    """Node 3 never runs this release, so the cluster must not wait for it to leave the old cluster version."""

    def expect_new_commands(self, client: redis.Redis) -> None:
        """Runs commands of each family that 27053bd lacks."""
        self.assertEqual([client.hset("hash", "a", 1), client.sadd("set", "a"), client.zadd("zset", {"a": 1}),
                          client.xadd("stream", {"a": 1}, id="1-0"), client.pfadd("visitors", "a"),
                          client.set("k" * 5000, 1), client.rpush("list", "job"), client.blpop("list", 1),
                          client.eval("return redis.call('incr', KEYS[1])", 1, "counter")],
                         [1, 1, 1, b"1-0", 1, True, 1, (b"list", b"job"), 42])

    def test_a_cluster_of_27053bd_serves_everything_and_removes_the_member(self) -> None:
        self.open_archive("27053bd-member-gone.tar.xz", "commit", count=2)
        client = self.nodes.client(2)
        cluster.wait_for("writes without node 3", lambda: client.put("new", b"value").status < 300)
        cluster.wait_for("the expired key is deleted", lambda: self.connect(1).dbsize() == 4)
        for node in (1, 2):
            self.expect_keys(node)
        cluster.wait_for("sorted listings", lambda: client.page(start="").status == 200)
        self.assertEqual([entry["key"] for entry in client.pages(start="")], ["counter", "expiring", "new", "string"])
        self.expect_new_commands(self.connect(2))
        self.assertTrue(self.connect(2, database=5).set("a", 1))
        self.expect(client.post("/v1/tokens", {"name": "reader", "role": "read"}), 201)
        people.write(client, "films", "welcome")
        people.ask(client, "POST", "/v1/people", {"name": "Anna", "channels": ["films"], "role": "write"}, 201)
        self.expect(client.ask("DELETE", "/v1/keyspaces/notes"), 204)

        cluster.wait_for("the removal of node 3 begins", lambda: client.ask("DELETE", "/v1/nodes/3").status != 504)
        cluster.wait_for("the newest cluster version", lambda: "all members run the new release" in self.nodes.log(2))
        self.assertEqual([node["node_id"] for node in client.nodes()], [1, 2])

    def test_a_node_that_meets_a_member_of_27053bd_says_that_it_is_too_old(self) -> None:
        self.open_archive("27053bd-member-gone.tar.xz", "commit", count=2)
        with socket.create_connection(("127.0.0.1", self.nodes.peer_port(1)), cluster.ANSWER_SECONDS) as peer:
            peer.sendall(OLD_HELLO)
            with peer.makefile("rb") as stream:
                answer = stream.read()
        # The answer names a cluster version that the old release does not know, so it can log the reason too.
        self.assertGreater(HELLO.unpack(answer)[-1], OLD_CLUSTER_VERSION)
        cluster.wait_for("the warning", lambda: "too old for a rolling upgrade: stop all nodes" in self.nodes.log(1))
        self.nodes.await_serving(1)


class EveryDataType(ArchiveTest):
    COMMIT = "51c1fb7"
    PEOPLE = ["Anna"]
    GUEST_CHANNEL = "films"
    GUEST_NOTES = ["welcome", "by Anna", "by Anna, offline"]

    def expect_collections(self, client: redis.Redis) -> None:
        numbers = [b"%d" % number for number in range(ELEMENTS)]
        self.assertEqual(client.lrange("list", 0, -1), [*numbers, b"late"])
        self.assertEqual(client.smembers("set"), set(numbers))
        self.assertEqual(client.hgetall("hash"), {b"field-" + number: number for number in numbers})
        self.assertEqual(client.zrange("zset", 0, -1, withscores=True),
                         [(b"member-" + number, int(number) / 2) for number in numbers])
        self.assertEqual(client.execute_command("EXPIRETIME", "zset"), EXPIRY_S)
        self.assertEqual([client.lrange("small-list", 0, -1), client.smembers("small-set"),
                          client.hgetall("small-hash"), client.zscore("small-zset", "a")],
                         [[b"a", b"b"], {b"a"}, {b"a": b"b"}, 1.5])
        self.assertEqual(client.xrange("stream"), [(number + b"-0", {b"n": number}) for number in numbers[1:150]])
        self.assertEqual(client.xpending("stream", "workers"),
                         {"pending": 2, "min": b"2-0", "max": b"3-0", "consumers": [{"name": b"ada", "pending": 2}]})

    def expect_data(self, node: int) -> None:
        client, http = self.connect(node), self.nodes.client(node)
        self.expect_keys(node)
        self.expect_collections(client)
        self.assertEqual([client.get(""), client.get("k" * 5000), client.bitpos("bitmap", 1),
                          client.pfcount("visitors"), client.dbsize()], [b"empty", b"long", 100, 3, 16])
        self.assertEqual(self.connect(node, database=3).keys(), [b"kept"])  # the others were flushed
        self.expect(http.get("string", Authorization=f"Bearer {READER_TOKEN}"), 200)
        people.await_texts(http, "films", "welcome", "by Anna")
        self.assertCountEqual([each["name"] for each in people.ask(http, "GET", "/v1/people")["people"]], self.PEOPLE)

    def expect_writes(self, client: redis.Redis) -> None:
        """The collections continue from their stored state."""
        self.assertEqual([client.lpop("list"), client.srem("set", 7), client.hincrby("hash", "field-7", 1),
                          client.zpopmax("zset"), client.xreadgroup("workers", "bob", {"stream": ">"}, count=1)],
                         [b"0", 1, 8, [(b"member-299", 149.5)], [[b"stream", [(b"4-0", {b"n": b"4"})]]]])
        self.assertRaisesRegex(redis.ResponseError, "equal or smaller", client.xadd, "stream", {"n": 0}, id="150-0")

    def test_the_directories_open_whole(self) -> None:
        # The members would otherwise listen on their old guest ports, which may be taken.
        self.open_archive(f"{self.COMMIT}.tar.xz", "commit", "--guest-listen", "off", count=2)
        self.nodes.set_lease(cluster.LONG_LEASE_MS)
        for node in self.nodes.numbers():
            self.expect_data(node)
        self.expect_idempotency_key()
        self.expect_writes(self.connect(2))

    def test_a_backup_restores_whole(self) -> None:
        self.restore(f"{self.COMMIT}.backup")
        self.expect_data(1)
        self.expect_writes(self.connect(1))

    def test_a_guest_uploads_what_it_wrote_offline(self) -> None:
        guest = self.open_with_guest(f"{self.COMMIT}.tar.xz", "commit", 2)
        people.write(self.nodes.client(2), self.GUEST_CHANNEL, "after the upgrade")
        for client in (*self.nodes.all_clients(), guest.own()):
            people.await_texts(client, self.GUEST_CHANNEL, *self.GUEST_NOTES, "after the upgrade")


class SecondRelease(EveryDataType):
    COMMIT = "4d003ed"
    PEOPLE = ["Anna", "Ben"]
    GUEST_CHANNEL = "books"
    GUEST_NOTES = ["welcome", "offline"]

    def expect_data(self, node: int) -> None:
        super().expect_data(node)
        client = self.connect(node, database=7)
        self.assertEqual(client.get("paged"), b"start".ljust(100000, b"\0") + b"end")
        self.assertEqual(client.geosearch("places", longitude=13.36, latitude=38.11, radius=1000), [b"Palermo"])
        self.assertEqual(client.fcall("answer", 0), 42)
        self.assertEqual(self.nodes.client(node).ask("GET", "/v1/time-limit").json()["time_limit_ms"], 20000)


class ThirdRelease(SecondRelease):
    COMMIT = "90537bda"
    GUEST_NOTES = ["welcome", "offline", "offline again"]

    def expect_data(self, node: int) -> None:
        super().expect_data(node)
        client = self.connect(node, database=8)
        self.assertEqual([client.hlen("fields"), client.hget("fields", "field-100"), client.bitpos("long-bitmap", 1)],
                         [ELEMENTS, b"120", 2 ** 26])
        self.assertEqual(client.execute_command("HEXPIRETIME fields FIELDS 2 field-7 field-8"), [EXPIRY_S, -1])
        self.assertEqual(client.config_get("maxmemory", "maxmemory-policy"),
                         {"maxmemory": str(64 << 20), "maxmemory-policy": "volatile-lru"})

    def test_the_directories_open_whole(self) -> None:
        super().test_the_directories_open_whole()
        for node in self.nodes.numbers():
            self.assertEqual(self.connect(node, database=8).hget("fields", "field-200"), b"205")
        self.expect_bundle(f"{self.COMMIT}.bundle")
        ran = cluster.run_program(cluster.BRUSIO, "--endpoint", f"http://127.0.0.1:{self.nodes.http_port(1)}",
                                  "--token", self.nodes.token, "verify")
        self.assertEqual(ran.status, 0, ran)
        for node in self.nodes.numbers():
            self.assertNotIn("damage", self.nodes.log(node))


class FourthRelease(ThirdRelease):
    COMMIT = "ef157cf7"
    GUEST_NOTES = [*ThirdRelease.GUEST_NOTES, "offline in 0.4.0"]

    def expect_data(self, node: int) -> None:
        super().expect_data(node)
        client = self.nodes.client(node)
        self.assertEqual(client.ask("GET", "/v1/kv/seats/1A?view=stable").body, b"Anna")
        for version, outcome in (("1-b3e14beb8179bda1", "final"), ("1-d16488798bf6946b", "rejected")):
            self.assertEqual(client.ask("GET", f"/v1/writes/seats/1A?version={version}").json()["outcome"], outcome)

    def test_the_directories_open_whole(self) -> None:
        super().test_the_directories_open_whole()
        cluster.wait_for("the tentative booking is final",
                         lambda: self.nodes.client(2).ask("GET", "/v1/kv/seats/2B?view=stable").body == b"Carla")


class FifthRelease(ArchiveTest):
    REJECTED_VERSION = "a-b70500001682d497"

    def await_seats(self, client: cluster.Client, seats: dict[str, bytes | None]) -> None:
        def holder(seat: str) -> bytes | None:
            answer = client.ask("GET", f"/v1/kv/seats/{seat}?view=stable")
            return bytes(answer.body) if answer.status == 200 else None
        cluster.wait_for(f"the seats are {seats}", lambda: {seat: holder(seat) for seat in seats} == seats)

    def expect_data(self, node: int, *late: bytes) -> None:
        self.expect_keys(node)
        self.assertEqual(self.connect(node).lrange("list", 0, -1), [*(b"%d" % each for each in range(ELEMENTS)), *late])
        self.await_seats(self.nodes.client(node), {"1A": None, "2B": b"Anna", "3C": b"Bruno"})

    def test_two_of_three_nodes_resume_from_their_lag_notes(self) -> None:
        self.open_archive("34652fd2.tar.xz", "quorum", "--guest-listen", "off", count=2)
        cluster.wait_for("writes without node 3", lambda: self.nodes.client(1).put("new", b"value").status < 300)
        for node in self.nodes.numbers():
            self.expect_data(node, b"late")
        self.expect_bundle("34652fd2.bundle")

    def test_a_backup_restores_whole(self) -> None:
        self.restore("34652fd2.backup")
        self.expect_data(1)

    def test_a_device_uploads_its_offline_transaction(self) -> None:
        device = self.open_with_guest("34652fd2.tar.xz", "quorum", 3)
        for client in (*self.nodes.all_clients(), device.own()):
            self.await_seats(client, {"2B": b"Anna", "3C": None, "4D": b"Bruno", "6F": b"Carla"})
        outcome = device.own().ask("GET", f"/v1/writes/seats/6F?wait=25&version={self.REJECTED_VERSION}")
        self.assertEqual(outcome.json()["outcome"], "rejected")


class SixthRelease(ArchiveTest):
    JOBS = [b"x" * 100_000, b"waiting"]
    SALES = 20

    def expect_data(self, node: int) -> None:
        self.expect_keys(node)
        cluster.wait_for("both jobs are queued", lambda: self.connect(node).lrange("jobs", 0, -1) == self.JOBS)
        self.assertEqual(self.nodes.client(node).ask("GET", "/v1/keyspaces/default").json()["keyspace"]["pops"],
                         "redeliver")

    def test_a_pending_pop_returns_and_a_device_uploads_its_queue(self) -> None:
        device = self.open_with_guest("b76c10f0.tar.xz", "commit", 2)
        for client in (*self.nodes.all_clients(), device.own()):
            cluster.wait_for("the last sale is final",
                             lambda: client.ask("GET", "/v1/kv/shop/stock?view=stable").body == b"0")
            for sale in range(1, self.SALES + 1):
                self.assertEqual(client.ask("GET", f"/v1/kv/shop/receipt{sale}?view=stable").body, b"paid")
        for node in self.nodes.numbers():
            self.expect_data(node)
        self.expect_bundle("b76c10f0.bundle")

    def test_an_upgraded_roaming_peer_delivers_what_it_wrote_offline(self) -> None:
        self.open_archive("b76c10f0-peer.tar.xz", "commit", count=2, kind=daemons.MemberAndPeers)
        member = self.nodes.client(1)
        cluster.wait_for("the writes have arrived", lambda: (
            member.get("anna", keyspace="carts").body, member.get("gone", keyspace="carts").status) == (b"bread", 404))
        for client in self.nodes.all_clients():
            cluster.wait_for("the booking is final",
                             lambda: client.ask("GET", "/v1/kv/seats/1A?view=stable").body == b"Anna")

    def test_a_backup_restores_whole(self) -> None:
        self.restore("b76c10f0.backup")
        self.expect_data(1)
        self.assertEqual(self.nodes.client(1).ask("GET", "/v1/kv/shop/stock?view=stable").body, b"20")


class SeventhRelease(ArchiveTest):
    def expect_data(self, node: int) -> None:
        self.expect_keys(node)
        self.assertEqual(self.connect(node).lrange("jobs", 0, -1), [b"waiting"])
        self.assertEqual(self.connect(node, database=3).keys(), [b"kept"])
        self.await_pops(node, default="redeliver", db3="redeliver", ledger="redeliver")

    def await_pops(self, node: int, **modes: str) -> None:
        def mode_of(name: str) -> str:
            return str(self.nodes.client(node).ask("GET", f"/v1/keyspaces/{name}").json()["keyspace"]["pops"])
        cluster.wait_for(f"the keyspaces have {modes}", lambda: {name: mode_of(name) for name in modes} == modes)

    def test_the_setting_pops_outlasts_the_new_default(self) -> None:
        self.open_archive("75289f6e.tar.xz", "commit", "--guest-listen", "off", "--pops", "once")
        cluster.wait_for("the newest cluster version",
                         lambda: self.nodes.client(1).metrics()["brusio_cluster_version"] > 18)
        self.await_pops(1, default="once", db3="once")

    def test_the_directories_open_whole_and_a_device_uploads_its_booking(self) -> None:
        device = self.open_with_guest("75289f6e.tar.xz", "commit", 3)
        for client in (*self.nodes.all_clients(), device.own()):
            cluster.wait_for("the booking is final",
                             lambda: client.ask("GET", "/v1/kv/seats/2B?view=stable").body == b"Bruno")
        for node in self.nodes.numbers():
            self.expect_data(node)
            self.assertEqual(self.connect(node, database=1).get("entry-7"), b"7")
        self.expect_bundle("75289f6e.bundle")

    def test_a_backup_restores_whole(self) -> None:
        self.restore("75289f6e.backup")
        self.expect_data(1)
        self.assertEqual(self.nodes.client(1).ask("GET", "/v1/kv/seats/1A?view=stable").body, b"Anna")


if __name__ == "__main__":
    unittest.main()
