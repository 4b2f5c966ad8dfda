"""Reads the CPU time of a server, and waits for its background work. Needs Linux."""

import resource
import time
import typing

import servers

# A server is at rest if it works less than this in a window, which is what its timers need.
IDLE_US = 100
IDLE_SHARE = 0.005
SETTLE_SECONDS_MAX = 120


def programs_us() -> float:
    """Returns the CPU time of the command-line programs that have ended."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return (usage.ru_utime + usage.ru_stime) * 1e6


class Meter:
    def __init__(self, server: servers.Servers):
        self.server = server
        self.pid = server.pids[0]
        self.is_brusio = "http" in server.ports

    def read_main_thread(self, name: str) -> str:
        return servers.read_text(f"/proc/{self.pid}/task/{self.pid}/{name}")

    def total_us(self) -> float:
        """Returns the CPU time of all threads. The clock's ID is that of clock_getcpuclockid, which Python lacks."""
        return time.clock_gettime(~self.pid << 3 | 2) * 1e6

    def direct_us(self) -> float:
        """Returns the CPU time that belongs to the current case. Brusio's other threads flush much later."""
        return int(self.read_main_thread("schedstat").split()[0]) / 1e3 if self.is_brusio else self.total_us()

    def deferred_us(self) -> float:
        return self.total_us() - self.direct_us()

    def written_bytes(self) -> float:
        """Returns what the main thread has written to files, which for Brusio is the WAL."""
        return servers.number_after("wchar:", self.read_main_thread("io"))

    def is_runnable(self) -> bool:
        return self.read_main_thread("stat").rpartition(")")[2].split()[0] == "R"

    def settle(self, window_seconds: float, meanwhile: typing.Callable[[], None] = lambda: None) -> None:
        """Waits until the server has been at rest for one window."""
        deadline = time.monotonic() + SETTLE_SECONDS_MAX
        while time.monotonic() < deadline:
            before = self.direct_us()
            time.sleep(window_seconds)
            meanwhile()
            if self.direct_us() - before < IDLE_US + IDLE_SHARE * window_seconds * 1e6 and not self.is_runnable():
                return
        raise SystemExit(f"a server is still busy after {SETTLE_SECONDS_MAX} s without requests")

    def wait_for_flush(self) -> None:
        servers.wait_until("brusio has not flushed its memtables", self.server.is_flushed)
