"""The page's view of collections, in a browser."""

import unittest

import pages
import test_redis


class CollectionsPageTest(test_redis.RedisTest):
    NODES = 1

    @classmethod
    def setUpClass(cls) -> None:
        pages.browser()  # skips the test before the node starts
        super().setUpClass()

    def test_collections(self) -> None:
        client = self.new_client(1)
        client.rpush("queue", *(f"job-{number}" for number in range(150)))
        client.hset("profile", "name", "<b>Ada</b>")
        client.sadd("tags", b"\xff")
        client.zadd("scores", {"ada": 1.5})
        client.xadd("events", {"kind": "login"})
        assert self.cluster is not None
        pages.run_script("collections.mjs", self.cluster)


if __name__ == "__main__":
    unittest.main()
