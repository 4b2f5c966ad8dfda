"""`make install` writes to the system's directories only for a system prefix."""

from __future__ import annotations

import os
import pathlib
import secrets
import subprocess
import tempfile
import unittest

import cluster
import ports
from checkout import ROOT, make


class Install(unittest.TestCase):
    def setUp(self) -> None:
        # The directory is in build/, because TMPDIR may forbid execution.
        (ROOT / "build").mkdir(exist_ok=True)
        self.scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir=ROOT / "build")))

    def stage(self, *variables: str) -> pathlib.Path:
        """Installs into a new DESTDIR, so that a wrong path cannot change this machine."""
        destination = pathlib.Path(tempfile.mkdtemp(dir=self.scratch))
        make("install", f"DESTDIR={destination}", *variables)
        return destination

    def check_service(self, prefix: str, *variables: str) -> None:
        root = self.stage(*variables)
        settings = (root / "etc/brusio/brusiod.conf").read_text().splitlines()
        self.assertIn("data = /var/lib/brusio/node", settings)
        self.assertIn("token-file = /etc/brusio/token", settings)
        self.assertIn(f"ExecStart=/{prefix}/bin/brusiod --config /etc/brusio/brusiod.conf",
                      (root / prefix / "lib/systemd/system/brusiod.service").read_text().splitlines())

    def test_the_default_prefix_has_a_service(self) -> None:
        self.check_service("usr/local")

    def test_another_prefix_has_a_service_on_request(self) -> None:
        self.check_service("srv/brusio", "PREFIX=/srv/brusio", "SERVICE=yes")

    def test_an_installation_in_a_home_directory_stays_there_and_serves(self) -> None:
        prefix = self.scratch / "home"
        root = self.stage(f"PREFIX={prefix}")
        (root / prefix.relative_to("/")).rename(prefix)
        self.assertEqual([path for path in root.rglob("*") if not path.is_dir()], [])
        self.assertEqual(list(prefix.rglob("*.service")), [])
        config = prefix / "etc/brusio/brusiod.conf"
        self.assertIn(f"data = {prefix}/var/lib/brusio/node", config.read_text().splitlines())

        for name in ("token", "key"):
            config.with_name(name).touch(0o600)
            config.with_name(name).write_text(secrets.token_hex(32))
        http, peer = (f"127.0.0.1:{port}" for port in ports.free(2))
        environment = {"PATH": os.defpath, "BRUSIOD_CONFIG": str(config), "BRUSIOD_HTTP": http,
                       "BRUSIOD_LISTEN": peer, "BRUSIOD_JOIN": peer}
        node = subprocess.Popen([prefix / "bin/brusiod"], env=environment)
        self.addCleanup(node.wait)
        self.addCleanup(node.kill)
        cluster.wait_for("a write succeeds", lambda: subprocess.run(
            [prefix / "bin/brusio", "put", "greeting", "hello"], env=environment, capture_output=True,
            check=False).returncode == 0)
        self.assertEqual(subprocess.check_output([prefix / "bin/brusio", "get", "greeting"], env=environment), b"hello")


if __name__ == "__main__":
    unittest.main()
