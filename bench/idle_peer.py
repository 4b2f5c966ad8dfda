#!/usr/bin/python3
"""Measures the network traffic and the disk writes of an idle roaming peer, and the latency of a note that follows.

The script starts three members and one roaming peer on the loopback interface, and writes one note in each channel. The
traffic is counted in both directions on the peer's TCP connections, including the TCP and IPv4 headers.
"""

import argparse
import os
import pathlib
import re
import subprocess
import tempfile
import time
import urllib.error
import urllib.request

HEADER_BYTES = 52  # IPv4 and TCP with timestamps
DAY_S = 86400


def traffic_bytes(pid: int) -> int:
    sockets = subprocess.run(["ss", "-tinpOH"], capture_output=True, text=True, check=True).stdout.splitlines()
    own = " ".join(line for line in sockets if f"pid={pid}," in line)
    payload = sum(map(int, re.findall(r"\bbytes_(?:sent|received):(\d+)", own)))
    return payload + HEADER_BYTES * sum(map(int, re.findall(r"\bsegs_(?:in|out):(\d+)", own)))


def written_bytes(pid: int) -> int:
    counters = dict(line.split(": ") for line in pathlib.Path(f"/proc/{pid}/io").read_text().splitlines())
    return int(counters["write_bytes"])


def wait_for(url: str, token: str, text: str) -> None:
    request = urllib.request.Request(url, headers={"Authorization": f"Bearer {token}"})
    deadline = time.monotonic() + 120
    while time.monotonic() < deadline:
        try:
            with urllib.request.urlopen(request) as response:
                if text in response.read().decode():
                    return
        except urllib.error.URLError:
            pass
        time.sleep(0.05)
    raise SystemExit(f"{url} did not show {text!r} within 120 s")


def measure(options: argparse.Namespace, brusio: list[str], token: str, pid: int) -> None:
    notes = f"http://127.0.0.1:{options.port + 20}/v1/annotations?channel=c0"

    def write(channel: int, text: str) -> None:
        subprocess.run([*brusio, "annotate", "add", "https://example.org/", text, "--channel", f"c{channel}"],
                       check=True, stdout=subprocess.DEVNULL)

    for channel in range(options.channels):
        write(channel, "first")
    wait_for(notes, token, "first")
    time.sleep(options.settle)
    traffic, written = traffic_bytes(pid), written_bytes(pid)
    time.sleep(options.seconds)
    print(f"traffic      {(traffic_bytes(pid) - traffic) / options.seconds * DAY_S / 1e6:.1f} MB per day")
    print(f"disk writes  {(written_bytes(pid) - written) / options.seconds:.0f} bytes per second")
    write(0, "second")
    began = time.monotonic()
    wait_for(notes, token, "second")
    print(f"next note    {time.monotonic() - began:.1f} s from a member to the peer")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", default="build", help="directory with brusio and brusiod")
    parser.add_argument("--channels", type=int, default=5)
    parser.add_argument("--settle", type=int, default=600, help="seconds between the last write and the measurement")
    parser.add_argument("--seconds", type=int, default=600, help="length of the measurement")
    parser.add_argument("--port", type=int, default=28600, help="first of 22 ports")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(dir="/var/tmp") as work:
        brusio = [os.path.join(options.build, "brusio"), "--dir", f"{work}/cluster"]
        subprocess.run([*brusio, "cluster", "start", "--nodes", "3", "--http-port", str(options.port),
                        "--peer-port", str(options.port + 10)], check=True, stdout=subprocess.DEVNULL)
        peer = subprocess.Popen(
            [os.path.join(options.build, "brusiod"), "--peer", "--data", f"{work}/peer",
             "--http", f"127.0.0.1:{options.port + 20}", "--listen", f"127.0.0.1:{options.port + 21}",
             "--join", f"127.0.0.1:{options.port + 10}", "--token-file", f"{work}/cluster/token",
             "--key-file", f"{work}/cluster/key", "--keyspace=authors/names",
             *(f"--keyspace=annotations/c{channel}" for channel in range(options.channels))],
            stderr=subprocess.DEVNULL)
        try:
            measure(options, brusio, pathlib.Path(f"{work}/cluster/token").read_text().strip(), peer.pid)
        finally:
            peer.terminate()
            peer.wait()
            subprocess.run([*brusio, "cluster", "stop"], check=True, stdout=subprocess.DEVNULL)


if __name__ == "__main__":
    main()
