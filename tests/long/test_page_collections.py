"""The page's editor for collections, its search, its console and its Redis figures, in a browser."""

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
        for number in range(1, 151):
            client.xadd("events", {"kind": "login" if number == 150 else "visit"}, id=f"{number}-0")
        client.hset("job", mapping={"timestamp": 1, "stacktrace": "at process (worker.js:1) " * 40})
        assert self.cluster is not None
        pages.run_script("collections.mjs", self.cluster)


if __name__ == "__main__":
    unittest.main()
