"""Scheduled backups with the real restic, and the pages of the manual that restore them."""

import contextlib
import getpass
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import unittest

import cluster
import doc_pages
import off_site
import task_pages


class OffSite(off_site.OffSiteTest):
    def write_settings(self) -> None:
        """systemd accepts Windows line endings and unquoted blanks, so the pages must too."""
        lines = (f"# {name}\r\n{name} = {quote}{value}{quote}\r\n"
                 for (name, value), quote in zip(self.settings.items(), ("'", "")))
        pathlib.Path(self.nodes.path("backup.env")).write_text("".join(lines))

    def follow(self, page: task_pages.Page, heading: str) -> None:
        wrapper = pathlib.Path(self.nodes.scratch, "brusio-restic")
        text = doc_pages.read("packaging/brusio-restic.in").replace("USER=brusio", f"USER={getpass.getuser()}")
        wrapper.write_text(text.replace("@CMAKE_INSTALL_FULL_SYSCONFDIR@/brusio", self.nodes.directory))
        wrapper.chmod(0o755)
        page.sections[heading] = re.sub("/etc/brusio|/var/lib/brusio", self.nodes.directory, page.sections[heading])
        page.environment = {name: value for name, value in self.environment().items() if not name.startswith("RESTIC_")}
        page.environment["PATH"] += f":{wrapper.parent}"
        with contextlib.chdir(self.nodes.scratch):
            page.check(heading)

    def leave_exclusive_lock(self) -> None:
        """`restic check` holds the same lock as a prune, and waits while an index file is a pipe."""
        pipe = self.remote / "repository" / "index" / ("0" * 64)
        os.mkfifo(pipe)
        with subprocess.Popen(["restic", "check"], env=self.environment(), stdout=subprocess.DEVNULL) as check:
            cluster.wait_for("restic has a lock", lambda: list(self.remote.glob("repository/locks/" + "?" * 64)))
            check.kill()
        pipe.unlink()

    def test_undo_a_bad_deploy(self) -> None:
        page = task_pages.Page(self, "docs/operating/bad-deploy.md", self.nodes)
        saved = {"cart:17": "2 cups", "cart:42": "1 tray", "cart:58": "1 teapot", "price:tea": "4.50"}
        newer = {"cart:58": "2 teapots", "cart:99": "1 spoon"}
        client = self.nodes.client(1)
        self.write_settings()
        self.succeed("restic", "init")
        for key, value in saved.items():
            client.put(key, value)
        self.run_job()
        for key, value in {**newer, "price:tea": "0"}.items():
            client.put(key, value)
        for key in "cart:17", "cart:42":
            client.delete(key)
        self.run_job()
        self.settings["SNAPSHOT"] = self.snapshots()[0]
        self.leave_exclusive_lock()
        for heading in list(page.sections):
            self.follow(page, heading)
        self.assertEqual({key: client.get(key).body.decode() for key in saved | newer}, saved | newer)

    def test_recover_from_the_loss_of_the_site(self) -> None:
        page = task_pages.Page(self, "docs/operating/site-loss.md", self.nodes)
        self.write_settings()
        self.follow(page, "Prepare")
        secrets = shutil.move(os.path.join(self.nodes.scratch, "brusio-secrets.tar"), self.remote)
        token = self.nodes.client(1).post("/v1/tokens", {"name": "shop", "role": "read"}).json()["token"]
        self.write_random(2)
        digests = self.succeed("brusio", "digest")
        self.run_job()
        self.nodes.kill(1)
        shutil.rmtree(self.nodes.directory)
        self.settings = {}

        self.new_site()
        shutil.move(secrets, self.nodes.scratch)
        self.follow(page, "Start an empty cluster")
        self.nodes.token = pathlib.Path(self.nodes.path("token")).read_text().strip()
        self.nodes.start()
        self.follow(page, "Restore the latest backup")
        self.assertEqual((self.succeed("brusio", "digest"), page.sections), (digests, {}))
        self.expect(self.nodes.client(1).get("random:0", Authorization=f"Bearer {token}"), 200)

    def test_an_interrupted_backup_does_not_count(self) -> None:
        self.succeed("restic", "init")
        self.write_random(2)
        # While the node is stopped, the backup cannot finish. The job's first restic command stops it.
        trigger = self.remote / "trigger"
        self.settings["RESTIC_PASSWORD_COMMAND"] = (f"sh -c 'rm {trigger} 2>&- && kill -STOP {self.nodes.pid(1)}; "
                                                    "echo $RESTIC_PASSWORD'")
        for victim in "brusio", "restic", "script":
            trigger.touch()
            try:
                job = self.start_job()
                pids = {"script": job.pid, **{name: off_site.await_child(job, name) for name in ("brusio", "restic")}}
                pathlib.Path(f"/proc/{pids['brusio']}/fd/1").write_bytes(b"the first part of a backup")
                os.kill(pids[victim], signal.SIGKILL)
            finally:
                os.kill(self.nodes.pid(1), signal.SIGCONT)
            self.expect_failure(job)
            self.assertEqual(self.state(), ([], 0), victim)

    def test_a_stalled_repository_ends_the_job(self) -> None:
        """The password command stands for an ssh process that never answers."""
        self.settings.update(STALL_SECONDS="1", RESTIC_PASSWORD_COMMAND="sleep 3600")
        job = self.start_job()
        self.assertIn(b"has transferred nothing", job.communicate(timeout=cluster.COMMAND_SECONDS)[0])
        self.assertEqual(job.returncode, 1)

    def store_untagged(self, backup: bytes, host: str, day: int) -> None:
        """Stores a snapshot without the tag of its cluster."""
        ran = cluster.run_program("restic", "backup", "--stdin", "--stdin-filename=brusio.backup", "--host", host,
                                  f"--time=2001-01-0{day} 12:00:00", standard_input=backup,
                                  environment=self.environment())
        self.assertEqual(ran.status, 0, ran)

    def days(self) -> list[str]:
        return [each["time"][:10] for each in json.loads(self.succeed("restic", "snapshots", "--no-lock", "--json"))]

    def test_retention_and_rehearsal_use_only_this_clusters_snapshots(self) -> None:
        self.succeed("restic", "init")
        self.succeed("brusio", "backup", self.nodes.path("backup"))
        own = pathlib.Path(self.nodes.path("backup")).read_bytes()
        foreign = pathlib.Path(cluster.ROOT, "tests", "formats", "ef157cf7.backup").read_bytes()
        for day, (backup, host) in enumerate([(own, "other"), (foreign, "brusio"), (b"unreadable", "brusio"),
                                              (own, "brusio"), (own, "brusio")], 1):
            self.store_untagged(backup, host, day)
        self.settings["KEEP_DAILY"] = "2"
        self.write_random(2)
        self.run_job(keep=1)
        self.assertEqual(self.days()[:-1], ["2001-01-01", "2001-01-02", "2001-01-03", "2001-01-05"])
        self.assertGreater(self.state()[1], 0)
        self.assertIn("restored 2 keys", self.run_job("--rehearse"))

        before = self.snapshots()
        self.settings["KEEP_DAILY"] = "0"
        self.new_site()
        self.nodes.start()
        self.assertIn(b"kept 4 backup(s) that are not of this cluster", self.start_job().communicate()[0])
        self.assertEqual(self.snapshots()[:-1], before)


if __name__ == "__main__":
    unittest.main()
