"""tools/install-deps against a fake package manager: what it installs, and which services it disables."""

import os
import subprocess
import tempfile
import unittest

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
TOOL = os.path.join(ROOT, "tools", "install-deps")

# One script that stands in for every program that reads or changes the system. A package named P has the service P.
FAKE = r"""#!/bin/bash
cd "$(dirname "$0")"
case "${0##*/} $1" in
"dpkg-query -W") sed 's/^/installed /' installed ;;
"dpkg-query -L") printf '%s\n' "/usr/bin/$2" "/etc/init.d/$2" "/lib/systemd/system/$2.service" ;;
sudo*) exec "$@" ;;
*)
    echo "ran: ${0##*/} $*"
    if [ "$3" = install ]; then printf '%s\n' "${@:5}" systemd >>installed; fi
    ;;
esac
"""
FAKED = ("dpkg-query", "sudo", "apt-get", "invoke-rc.d", "update-rc.d", "systemctl", "deb-systemd-helper")


def packages(target: str) -> list[str]:
    return subprocess.run([TOOL, "--list", target], check=True, capture_output=True, text=True).stdout.split()


def install(target: str, installed: list[str]) -> list[str]:
    """Returns the lines that the tool and the fake programs print."""
    with tempfile.TemporaryDirectory(prefix="brusio-deps-", dir=os.environ.get("BRUSIO_BUILD_DIR")) as folder:
        with open(os.path.join(folder, "installed"), "w", encoding="ascii") as stream:
            stream.writelines(f"{package}\n" for package in installed)
        for name in FAKED:
            with open(os.path.join(folder, name), "w", encoding="ascii") as stream:
                stream.write(FAKE)
            os.chmod(stream.name, 0o700)
            # The shell would fall back to the real program if the fake one could not be executed.
            assert os.access(stream.name, os.X_OK), f"{folder} is mounted noexec"
        return subprocess.run([TOOL, target], check=True, stdout=subprocess.PIPE, text=True,
                              env={"PATH": f"{os.path.abspath(folder)}:/usr/bin:/bin"}).stdout.splitlines()


class InstallDeps(unittest.TestCase):
    def test_make_test_needs_no_browser_second_compiler_or_server(self) -> None:
        heavy = {"chromium", "nodejs", "npm", "clang", "debhelper", "amule-daemon", "redis-server"}
        self.assertEqual(heavy & set(packages("test")), set())
        self.assertLess(set(packages("run")), set(packages("test")))
        self.assertLess(set(packages("test")), set(packages("test-long")))

    def test_does_nothing_when_nothing_is_missing(self) -> None:
        self.assertEqual(install("test", packages("test")), [])

    def test_announces_missing_packages_and_disables_only_their_services(self) -> None:
        lines = install("models", [package for package in packages("models") if package != "spin"])
        self.assertRegex(lines[0], "`make models` needs .*: spin$")
        ran = [line.removeprefix("ran: ") for line in lines if line.startswith("ran: ")]
        self.assertEqual(ran[:4], ["apt-get -q -y update", "apt-get -q -y install --no-install-recommends spin",
                                   "invoke-rc.d --quiet spin stop", "update-rc.d spin disable"])
        self.assertRegex("\n".join(ran[4:]), r"\A[^\n]* disable (--now )?spin\.service\Z")


if __name__ == "__main__":
    unittest.main()
