"""Installs, runs, reinstalls and purges the Debian packages in a minimal Debian system.

debootstrap creates the system from this machine's apt mirror. Its only network interface is loopback.
"""

from __future__ import annotations

import glob
import json
import os
import re
import shlex
import shutil
import signal
import socket
import subprocess
import tempfile
import unittest

import cluster
from checkout import BUILD_SECONDS, ROOT, make

# systemd does not run in the test system. This substitute keeps the state of the backup timer in a file.
SYSTEMCTL = """#!/bin/sh
case "$*" in
*is-enabled*backup.timer) test -e /run/timer-enabled && echo enabled ;;
*is-active*backup.timer) test -e /run/timer-active ;;
*start*backup.timer) touch /run/timer-active ;;
*stop*backup.timer) rm -f /run/timer-active ;;
esac
"""


def mirror() -> tuple[str, str]:
    """Returns the address of apt's Debian mirror and the release name."""
    ran = subprocess.run(["apt-get", "indextargets", "--format", "$(REPO_URI) $(RELEASE)", "Created-By: Packages"],
                         check=True, capture_output=True, text=True)
    address, release = next(line.split() for line in ran.stdout.splitlines() if "-" not in line.split()[1])
    return address, release


@unittest.skipUnless(os.geteuid() == 0, "debootstrap and chroot need root")
class Packages(unittest.TestCase):
    root: str
    packages: list[str]
    inner: subprocess.Popen[bytes]

    @classmethod
    def setUpClass(cls) -> None:
        make("deb", "PROFILED=" + os.environ.get("BRUSIO_PROFILED", "no"))
        cls.packages = [name for name in glob.glob(os.path.join(ROOT, "build/deb/*.deb")) if "-dbgsym" not in name]
        needed = {"ca-certificates", "kubernetes-client", "redis-tools", "restic"}  # for the container image
        for package in cls.packages:
            depends = subprocess.run(["dpkg-deb", "-f", package, "Depends"], check=True, capture_output=True, text=True)
            needed |= {re.split(r"[ |]", part.strip())[0] for part in depends.stdout.split(",")}
        address, release = mirror()
        cls.root = tempfile.mkdtemp(prefix="brusio-packages-")
        os.chmod(cls.root, 0o755)  # the node does not run as root
        cls.addClassCleanup(shutil.rmtree, cls.root, ignore_errors=True)
        subprocess.run(["debootstrap", "--variant=minbase", f"--include={','.join(sorted(needed))}", release, cls.root,
                        address], check=True, stdout=subprocess.DEVNULL, timeout=BUILD_SECONDS)
        for package in cls.packages:
            shutil.copy(package, cls.path("root"))
        # This process keeps the network and mount namespaces alive.
        begin = f"mount -t proc proc {cls.path('proc')} && ip link set lo up && echo up && exec sleep inf"
        cls.inner = subprocess.Popen(["unshare", "--net", "--mount", "sh", "-c", begin], stdout=subprocess.PIPE)
        cls.addClassCleanup(cls.inner.wait)
        cls.addClassCleanup(cls.inner.kill)
        assert cls.inner.stdout is not None and cls.inner.stdout.readline() == b"up\n"
        cls.addClassCleanup(cls.inner.stdout.close)

    @classmethod
    def path(cls, name: str) -> str:
        return os.path.join(cls.root, name)

    def inside(self, *words: str) -> list[str]:
        """Returns a command line that runs `words` inside the test system."""
        return ["nsenter", f"--target={self.inner.pid}", "--net", "--mount", "chroot", self.root, *words]

    def run_inside(self, *words: str, status: int = 0) -> str:
        ran = subprocess.run(self.inside("env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin",
                                         "DEBIAN_FRONTEND=noninteractive", *words),
                             capture_output=True, text=True, check=False)
        self.assertEqual(ran.returncode, status, f"{words}: {ran.stdout}{ran.stderr}")
        return ran.stdout

    def install(self) -> None:
        self.run_inside("dpkg", "--install", *(f"/root/{os.path.basename(name)}" for name in self.packages))

    def prepare_unit(self, name: str) -> dict[str, str]:
        """Creates the state directory of a systemd service, and returns the last value of each of its settings."""
        with open(self.path(f"lib/systemd/system/{name}.service"), encoding="utf-8") as stream:
            unit = dict(line.strip().split("=", 1) for line in stream if "=" in line and not line.startswith("#"))
        state = self.path("var/lib/" + unit["StateDirectory"])
        os.makedirs(state, mode=int(unit["StateDirectoryMode"], 8), exist_ok=True)
        self.run_inside("chown", unit["User"], state[len(self.root):])
        return unit

    def check_reload_and_backup(self, service: subprocess.Popen[bytes]) -> None:
        reload = self.prepare_unit("brusiod")["ExecReload"]
        self.run_inside(*shlex.split(reload.replace("${MAINPID}", str(service.pid))))
        self.assertEqual(glob.glob("*/brusio*", root_dir=self.path("etc/systemd/system")),
                         ["multi-user.target.wants/brusiod.service"])
        unit = self.prepare_unit("brusio-backup")
        self.run_inside(*unit["Environment"].split(), "setpriv", f"--reuid={unit['User']}", f"--regid={unit['User']}",
                        "--clear-groups", "sh", "-c", unit["ExecStart"])
        backups = self.path("var/lib/" + unit["StateDirectory"])
        self.assertEqual(len(os.listdir(backups)), 1)
        shutil.rmtree(backups)  # a purge keeps them

    def start_service(self) -> subprocess.Popen[bytes]:
        """Starts the node as the systemd unit would, and waits for its readiness notification."""
        unit = self.prepare_unit("brusiod")
        told = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.addCleanup(told.close)
        listens = f"/run/notify-{told.fileno()}"
        told.bind(self.path(listens[1:]))
        os.chmod(self.path(listens[1:]), 0o666)
        told.settimeout(cluster.DEADLINE_SECONDS)
        process = subprocess.Popen(self.inside("setpriv", f"--reuid={unit['User']}", f"--regid={unit['User']}",
                                               "--clear-groups", "env", "-i", f"NOTIFY_SOCKET={listens}",
                                               "WATCHDOG_USEC=300000", *unit["ExecStart"].split()))
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        self.assertIn("READY=1", told.recv(1000).decode().splitlines())
        while told.recv(1000) != b"WATCHDOG=1":
            pass
        return process

    def stop_service(self, process: subprocess.Popen[bytes]) -> None:
        process.send_signal(signal.SIGTERM)
        self.assertEqual(process.wait(cluster.DEADLINE_SECONDS), 0)

    def await_value(self, key: str, value: str) -> None:
        cluster.wait_for(f"{key} is read", lambda: subprocess.run(
            self.inside("brusio", "get", key), capture_output=True, text=True, check=False).stdout == value)

    def test_from_the_first_installation_to_the_last_trace(self) -> None:
        self.install()
        self.assertEqual(self.run_inside("stat", "-c", "%a %U %G", "/etc/brusio/token"), "640 root brusio\n")
        service = self.start_service()
        cluster.wait_for("a write is taken", lambda: subprocess.run(
            self.inside("brusio", "put", "kept", "value"), capture_output=True, check=False).returncode == 0)
        self.stop_service(service)

        # An upgrade keeps the data, the secrets, and settings that were changed.
        with open(self.path("etc/brusio/brusiod.conf"), "a", encoding="utf-8") as stream:
            stream.write("log-level = debug\n")
        before = self.run_inside("cat", "/etc/brusio/token", "/etc/brusio/brusiod.conf")
        self.install()
        self.assertEqual(self.run_inside("cat", "/etc/brusio/token", "/etc/brusio/brusiod.conf"), before)
        self.run_inside("sed", "-i", "s/^#redis/redis/", "/etc/brusio/brusiod.conf")
        service = self.start_service()
        self.await_value("kept", "value")
        self.assertEqual(subprocess.check_output(
            ["nsenter", f"--target={self.inner.pid}", "--net", "redis-cli", "get", "kept"],
            env={**os.environ, "REDISCLI_AUTH": before.split()[0]}), b"value\n")
        self.check_reload_and_backup(service)
        self.stop_service(service)

        # The packaged programs can also run a local cluster.
        self.run_inside("brusio", "cluster", "start", "--dir", "/tmp/run", "--http-port", "0")
        self.run_inside("brusio", "--dir", "/tmp/run", "put", "greeting", "hello")
        self.assertEqual(self.run_inside("brusio", "--dir", "/tmp/run", "get", "greeting"), "hello")
        self.run_inside("brusio", "cluster", "stop", "--dir", "/tmp/run")

        self.run_inside("dpkg", "--remove", "brusiod", "brusio")
        self.assertTrue(os.path.exists(self.path("var/lib/brusio/node")))
        self.run_inside("dpkg", "--purge", "brusiod", "brusio")
        left = subprocess.run(["find", ".", "-name", "*brusio*", "-not", "-path", "./root/*",
                               "-not", "-path", "./tmp/*"], cwd=self.root,
                              check=True, capture_output=True, text=True).stdout
        self.assertEqual(left, "")

    def test_the_backup_timer_runs_after_an_upgrade_if_it_is_enabled(self) -> None:
        self.run_inside("mkdir", "-p", "/run/systemd/system")
        self.run_inside("sh", "-c", 'echo "$1" >"$0" && chmod +x "$0"', "/usr/sbin/systemctl", SYSTEMCTL)
        self.addCleanup(self.run_inside, "rm", "-r", "/run/systemd/system", "/usr/sbin/systemctl")
        self.install()
        self.assertFalse(os.path.exists(self.path("run/timer-active")))
        self.run_inside("touch", "/run/timer-enabled", "/run/timer-active")
        self.install()
        self.assertTrue(os.path.exists(self.path("run/timer-active")))
        self.run_inside("dpkg", "--purge", "brusiod", "brusio")
        self.assertFalse(os.path.exists(self.path("run/timer-active")))

    def test_the_container_serves(self) -> None:
        """Runs the default target of packaging/Containerfile and its entry point, without a container engine."""
        with open(os.path.join(ROOT, "packaging/Containerfile"), encoding="utf-8") as stream:
            _, _, shared, _, last = stream.read().replace("\\\n", "").split("\nFROM ")
        steps: dict[str, str] = {}
        for name, _, rest in (line.partition(" ") for line in (shared + last).splitlines()):
            steps[name] = f"{steps.get(name, '')} {rest}".strip()
        os.makedirs(self.path("packages"), exist_ok=True)
        for package in self.packages:
            shutil.copy(package, self.path("packages"))
        self.run_inside("sh", "-ec", steps["RUN"])
        self.run_inside("test", "!", "-e", "/etc/brusio/token")  # otherwise all containers would share it
        self.addCleanup(self.run_inside, "sh", "-c", "rm -rf /data /usr/local/bin/*")
        command = self.inside("env", "-i", f"--chdir={steps['WORKDIR']}", "PATH=/usr/local/bin:/usr/bin:/bin",
                              *steps["ENV"].split(), *json.loads(steps["ENTRYPOINT"]))
        for writes in (True, False):  # the second run reads the data of the first from the volume
            process = subprocess.Popen(command)
            self.addCleanup(process.wait)
            self.addCleanup(process.kill)
            if writes:
                cluster.wait_for("a write is taken", lambda: subprocess.run(
                    self.inside("brusio", "put", "kept", "value"), capture_output=True, check=False).returncode == 0)
            self.await_value("kept", "value")
            self.assertNotEqual(os.stat(f"/proc/{process.pid}").st_uid, 0)
            self.stop_service(process)

    def test_the_unit_is_well_formed(self) -> None:
        """Checks the unit with systemd's offline analysis."""
        self.install()
        ran = subprocess.run(["systemd-analyze", "security", "--offline=yes", f"--root={self.root}", "--threshold=20",
                              "brusiod.service"], capture_output=True, text=True, check=False)
        self.assertEqual((ran.returncode, ran.stderr), (0, ""), ran.stdout)


if __name__ == "__main__":
    unittest.main()
