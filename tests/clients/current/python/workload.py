"""A loop that continues after errors, as an application would, and reports its progress."""

import itertools
import os
import threading
import time


def report(*words):
    os.write(1, " ".join(map(str, words)).replace("\n", " ").encode() + b"\n")


def read_setup(argument):
    """Returns the mode, and the addresses as pairs of host and port."""
    mode, addresses = argument.split("=")
    return mode, [(address.split(":")[0], int(address.split(":")[1])) for address in addresses.split(",")]


class Workload:
    def __init__(self, library, mode, kind):
        self.name = f"{library}/{mode}/{kind}"
        report("workload", self.name)

    def succeed(self, number):
        report("ok", self.name, number)

    def drive(self, step):
        """Repeats a step whose success is reported elsewhere."""
        def run():
            for number in itertools.count(1):
                try:
                    step(str(number))
                except Exception as error:
                    report("error", self.name, type(error).__name__, error)
                time.sleep(0.2)
        threading.Thread(target=run, daemon=True).start()

    def repeat(self, step):
        def run(number):
            step(number)
            self.succeed(number)
        self.drive(run)
