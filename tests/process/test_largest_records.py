"""A backup restores the largest keys and elements that commands accept (docs/internals/format-limits.md)."""

import os
import tempfile
import typing

import redis  # type: ignore[import]

import test_redis

KEY_BYTES_MAX = 64 << 10
VALUE_BYTES_MAX = 8 << 20

# The command, the arguments in front of the element, and the size of the largest element.
LARGEST = [
    ("RPUSH", [], VALUE_BYTES_MAX),
    ("SADD", [], VALUE_BYTES_MAX - 4),
    ("ZADD", ["1.5"], VALUE_BYTES_MAX - 8),
    ("HSET", ["f" * KEY_BYTES_MAX], VALUE_BYTES_MAX),
    ("XADD", ["1-1", "f"], VALUE_BYTES_MAX - 6),
]


class LargestRecordsTest(test_redis.RedisTest):
    NODES = 1

    def digest(self) -> typing.Any:
        return self.cluster.succeed("--json", "digest", "--keyspace", "default").json()["keyspaces"]

    def test_the_largest_elements_are_restored(self) -> None:
        client = self.new_client(1)
        for command, arguments, size in LARGEST:
            key = command.encode().ljust(KEY_BYTES_MAX, b"\xff")
            with self.assertRaises(redis.ResponseError, msg=command):
                client.execute_command(command, key, *arguments, b"x" * (size + 1))
            client.execute_command(command, key, *arguments, b"x" * size)
            client.pexpireat(key, 2 ** 62)
        digest = self.digest()
        with tempfile.TemporaryDirectory(prefix="brusio-process-") as scratch:
            path = os.path.join(scratch, "saved")
            self.cluster.succeed("backup", path, "--keyspace", "default")
            client.flushdb()
            self.cluster.succeed("restore", path, "--keyspace", "default")
        self.assertEqual(client.dbsize(), len(LARGEST))
        self.assertEqual(self.digest(), digest)
