"""The commands of the pages on migration and caching work, and print what the pages show."""

import unittest

import redis  # type: ignore[import]

import cluster
import task_pages
import test_redis_follow
from test_redis_migration import contents, library


USERS = {"shop": "~shop:* &orders +@all -@dangerous", "jobs": "~* &* +@all -@admin",
         "reports": "~* +@read +@connection"}


class TaskPages(test_redis_follow.SourceTest):
    SOURCE_OPTIONS = ("--databases", "64")

    def check_applications(self, port: int) -> None:
        for name in USERS:
            with redis.Redis(port=port, username=name, password=f"{name}-password",
                             single_connection_client=True) as client:
                for number in range(3, 40):
                    client.select(number)
                    self.assertEqual(client.get("shop:database"), b"%d" % number)

    def test_migration(self) -> None:
        for name, rules in USERS.items():
            self.source.execute_command(f"ACL SETUSER {name} on >{name}-password {rules}")
        for number in range(3, 40):
            self.clients(number)[0].set("shop:database", number)
        self.source.execute_command("ACL SETUSER mover on >secret +psync +replconf "
                                    "+info +config|get +select +@read +function|dump +acl|list ~*")
        page = task_pages.Page(self, "docs/redis/migration.md", self.cluster,
                               self.url.replace("//", "//mover:secret@"))
        self.source.execute_command("CONFIG", "SET", "maxmemory", "200mb", "maxmemory-policy", "allkeys-lru")
        self.source.execute_command("FUNCTION", "LOAD", library("old"))
        self.source.pipeline().mset({"session": 1, "user": 2}).rpush("jobs", 1, 2).move("jobs", 2).execute()
        page.check("Rehearsing")
        self.target.set("rehearsal", 1)
        follower = page.start("Following")
        follower.await_output("following")
        self.source.incr("orders")
        follower.await_output(" 0 bytes behind, 1 commands")
        follower.finish_following().check_output()
        page.check("Switching")
        self.check_applications(self.port(1))

        self.source.execute_command("ACL SETUSER mover -psync -replconf")
        self.source.incr("orders")
        page.check("Moving without replication")
        self.assertEqual((self.target.get("orders"), self.target.execute_command("FCALL", "old", 0)), (b"2", 1))

        old_jobs, new_jobs = self.clients(2)
        new_jobs.delete("jobs")
        self.target.delete("session")
        self.target.execute_command("FUNCTION", "DELETE", "old")
        self.target.execute_command("FUNCTION", "LOAD", library("new"))
        page.environment["REDIS_URL"] = self.url
        page.check("Moving back to Redis")
        self.check_applications(self.source_port)
        self.assertEqual((contents(self.source), old_jobs.dbsize()), (contents(self.target), 0))
        self.assertEqual((self.source.execute_command("FCALL", "new", 0), page.sections), (1, {}))

    def test_caching(self) -> None:
        page = task_pages.Page(self, "docs/redis/caching.md", self.cluster)
        cache = self.clients(1)[1]
        page.check("Setting the limit")
        page.check("Checking the cache")
        cluster.wait_for("the cache is at its limit", lambda: 900 < cache.dbsize() < 1000)
        page.check("Removing the limit")
        self.assertEqual((cache.info()["maxmemory"], page.sections), (0, {}))


if __name__ == "__main__":
    unittest.main()
