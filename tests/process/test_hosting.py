"""Hosting for friends: --host, the guide, and what a guest peer does for its user."""

import glob
import os
import re
import shutil
import subprocess
import tempfile
import unittest

import cluster
import doc_pages
import guests
import people
import test_doc_examples
import test_guests

HOST = "127.0.0.2"


class Hosting(test_guests.GuestTest):
    def test_the_advice_of_invite_shares_the_cluster_for_good(self) -> None:
        nodes = self.new_cluster(1)
        advice = nodes.succeed("invite", "--channel", "films").errors.splitlines()[-1]
        self.assertIn("cluster restart", nodes.command("cluster", "start", "--host", HOST).errors)
        self.assertIn("without a scheme", nodes.command("cluster", "restart", "--host", "http://a:1").errors)
        ran = cluster.run_program("sh", "-c", advice.replace("HOST", HOST))
        self.assertEqual(ran.status, 0, ran)
        nodes.stop()
        nodes.start()
        port = nodes.http_port(1)
        link = nodes.succeed("invite", "--channel", "films").output.strip()
        self.assertRegex(link, rf"\Ahttp://{HOST}:{port}/#.*&at={HOST}:{port + 200}\Z")
        with guests.Connection(port + 200, None):
            pass
        nodes.succeed("cluster", "restart", "--host", "127.0.0.1")
        self.assertIn("http://127.0.0.1:", nodes.succeed("invite", "--channel", "films").output)

    def test_a_moderator_moderates_from_a_peer_and_join_explains_each_loss(self) -> None:
        nodes = self.new_cluster(1)
        spam = people.write(nodes.client(1), "films", "spam")
        mara = self.new_guest().join(guests.invite(nodes, "films", role="moderate"), "--name", "Mara")
        ben = self.new_guest().join(guests.invite(nodes, "films"), "--name", "Ben")
        for guest in (mara, ben):
            people.await_texts(guest.own(), "films", "spam")
        self.assertRegex(nodes.succeed("people", "list").output, r"Mara .*\(moderate\) +\d{4}-\d\d-\d\d \d\d:\d\d")
        self.assertIn("not a moderator", ben.command("moderation", "hide", spam["id"]).errors)
        mara.succeed("moderation", "hide", spam["id"])
        people.await_texts(nodes.client(1), "films")

        def await_explanation(text: str) -> None:
            cluster.wait_for(text, lambda: text in ben.succeed("join").output)

        person = self.person(nodes, "Ben")["id"]
        mara.succeed("moderation", "ban", person, "--channel", "films")
        await_explanation("films no longer synchronizes: a moderator has banned you")
        mara.succeed("moderation", "unban", person, "--channel", "films")
        nodes.succeed("people", "revoke", person, "--channel", "films")
        await_explanation("has removed you")
        nodes.succeed("people", "revoke", person)
        await_explanation("has revoked this computer's access")
        nodes.stop()
        mara.await_state("cut_off")
        self.assertIn("offline", mara.command("moderation", "unhide", spam["id"]).errors)

    def test_plain_join_finds_the_only_peer_and_its_unit_starts_it(self) -> None:
        nodes = self.new_cluster(1)
        home = {"HOME": os.path.join(nodes.scratch, "a home"), "XDG_DATA_HOME": "", "XDG_CONFIG_HOME": ""}

        def join(*words: str) -> cluster.Command:
            return cluster.run_program(cluster.BRUSIO, "join", *words, environment=home)

        self.assertIn("specify an invitation link", join().errors)
        self.assertEqual(join(guests.invite(nodes, "films")).status, 0)
        peer, = glob.glob(home["HOME"] + "/.local/share/brusio/*")
        self.addCleanup(cluster.run_program, cluster.BRUSIO, "cluster", "stop", "--dir", peer)
        self.assertIn("starts at login", join("--autostart", "on").output)
        unit, = glob.glob(home["HOME"] + "/.config/systemd/user/default.target.wants/*.service")
        with open(unit, encoding="utf-8") as stream:
            commands = dict(re.findall(r"^Exec(\w+)=(.*)$", stream.read(), re.M))
        self.assertIn("stopped", cluster.run_program("sh", "-c", commands["Stop"]).output)
        self.assertIn("Its channels: films", cluster.run_program("sh", "-c", commands["Start"]).output)
        self.assertEqual(join("--autostart", "off").status, 0)
        self.assertEqual(glob.glob(home["HOME"] + "/.config/**/*.service", recursive=True), [])


class Guide(cluster.ClusterTest):
    def test_the_commands_lead_to_the_first_reply(self) -> None:
        """A self-signed certificate, free ports and the loopback interface stand in for the server."""
        ports = self.new_cluster(1)
        ports.stop()
        directory = tempfile.mkdtemp(prefix="brusio-process-")
        self.addCleanup(shutil.rmtree, directory)
        subprocess.run(["openssl", "req", "-x509", "-nodes", "-newkey", "ed25519", "-keyout", "privkey.pem", "-out",
                        "fullchain.pem", "-subj", "/CN=localhost"], cwd=directory, check=True, capture_output=True)
        for secret in ("token", "key"):
            shutil.copy(os.path.join(ports.directory, secret), directory)
        guide = doc_pages.read("docs/offline/share-links.md")
        for old, new in ((":5000", f":{ports.http_port(1)}"), (":5200", ":0"), ("notes.example.org", "localhost"),
                         ("0.0.0.0", "127.0.0.1"), ("/etc/brusio", directory)):
            guide = guide.replace(old, new)
        with open(os.path.join(directory, "brusiod.conf"), "w", encoding="utf-8") as stream:
            stream.write(guide.split("```ini\n")[1].split("```")[0])
        daemon = subprocess.Popen([cluster.BRUSIOD, "--config", "brusiod.conf", "--data", "node", "--init", "--listen",
                                   f"127.0.0.1:{ports.peer_port(1)}", "--token-file", "token", "--key-file", "key",
                                   "--lease-ms", "10000"], cwd=directory, stderr=subprocess.PIPE, text=True)
        self.addCleanup(daemon.communicate)
        self.addCleanup(daemon.terminate)
        self.addCleanup(cluster.run_program, cluster.BRUSIO, "cluster", "stop", "--dir", directory + "/films")
        self.assertTrue(any("serves" in line for line in daemon.stderr or []))
        setup = 'export PATH="$PWD/build:$PATH" BRUSIO_CA_FILE=fullchain.pem XDG_CONFIG_HOME="$PWD/config"'
        test_doc_examples.Examples.check(self, [(setup, ""), *doc_pages.shell_examples(guide)], directory)


if __name__ == "__main__":
    unittest.main()
