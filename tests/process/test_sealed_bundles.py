"""Bundles of a signed keyspace that a token without the admin role imports."""

import hashlib
import unittest

import cluster
import fleet
import guests
import people

MEMBER, ROAMING = 1, 2
PATH = "/v1/keyspaces/annotations%2Ffilms/bundle"
PREAMBLE_BYTES = 16
SUM_BYTES = 32


def with_wrong_seal(bundle: bytes) -> bytes:
    """Changes the last byte of the seal, and computes the checksum again."""
    changed = bundle[:-SUM_BYTES - 1] + bytes([bundle[-SUM_BYTES - 1] ^ 1])
    reader = guests.Reader(changed)
    checksum = hashlib.sha256(reader.take(PREAMBLE_BYTES)).digest()
    while reader.data:
        tag, body = reader.take(1), reader.counted()
        checksum = hashlib.sha256(checksum + tag + guests.varint(len(body)) + body).digest()
    return changed + checksum


class SealedBundles(unittest.TestCase):
    def test_unconfirmed_notes_are_imported_only_with_the_seal_of_a_node(self) -> None:
        nodes = fleet.Fleet()
        self.addCleanup(nodes.end)
        nodes.begin(1)
        people.write(nodes.client(MEMBER), "films", "shared")
        token = people.ask(nodes.client(MEMBER), "POST", "/v1/tokens", {"name": "courier", "role": "write"}, 201)
        nodes.launch(ROAMING, "--peer", "--keyspace", "annotations/films", join=MEMBER)
        cluster.wait_for("the peer runs", lambda: "roaming, with the map" in nodes.log(ROAMING))
        people.await_texts(nodes.client(ROAMING), "films", "shared")
        nodes.stop_node(MEMBER)
        people.write(nodes.client(ROAMING), "films", "carried")
        bundle = nodes.client(ROAMING).ask("GET", PATH).body
        nodes.stop_node(ROAMING)
        nodes.start_node(MEMBER)

        courier = cluster.Client(nodes.http_port(MEMBER), token["token"])
        self.addCleanup(courier.close)
        self.assertFalse(courier.ask("POST", PATH, with_wrong_seal(bundle)).json()["closed"])
        self.assertEqual(set(people.notes(courier, "films")), {"shared"})
        self.assertTrue(courier.ask("POST", PATH, bundle).json()["closed"])
        self.assertEqual(set(people.notes(courier, "films")), {"shared", "carried"})


if __name__ == "__main__":
    unittest.main()
