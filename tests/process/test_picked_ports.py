"""`brusio cluster start --http-port 0` succeeds although other programs compete for the ports that it picks."""

import os
import socket
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor

import cluster

# Stands in for brusiod. The first time, it reports the node's HTTP address and waits for the test before it starts.
GATE = """#!{python}
import os, sys
if not os.path.exists({passed!r}):
    open({passed!r}, "w").close()
    import socket
    with socket.create_connection(("127.0.0.1", {port})) as test:
        test.sendall(sys.argv[sys.argv.index("--http") + 1].encode())
        test.recv(1)
os.execv({daemon!r}, [{daemon!r}, *sys.argv[1:]])
"""


class PickedPorts(unittest.TestCase):
    def start_with_rival(self, reuse_address: bool) -> tuple[bool, bool]:
        """Starts a node while a rival tries to listen on its HTTP port just before the node does.

        Returns whether the rival got the port, and whether the node serves on that port in the end.
        """
        made = cluster.Cluster(1)
        self.addCleanup(made.end)
        gate = os.path.join(made.scratch, "gate")
        with socket.create_server(("127.0.0.1", 0)) as control, socket.socket() as rival, ThreadPoolExecutor() as pool:
            control.settimeout(cluster.DEADLINE_SECONDS)
            with open(gate, "w", encoding="utf-8") as stream:
                stream.write(GATE.format(python=sys.executable, passed=gate + ".passed", daemon=cluster.BRUSIOD,
                                         port=control.getsockname()[1]))
            os.chmod(gate, 0o700)
            start = pool.submit(made.succeed, "cluster", "start", "--nodes", "1", "--http-port", "0",
                                environment={"BRUSIOD": gate})
            with control.accept()[0] as waiting:
                port = int(waiting.recv(100).split(b":")[1])
                rival.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, reuse_address)
                try:
                    rival.bind(("127.0.0.1", port))
                    rival.listen()
                    won = True
                except OSError:
                    won = False
            start.result()
        made.learn()
        made.succeed("put", "key", "value")
        return won, made.http_port(1) == port

    def test_a_picked_port_is_reserved_until_the_node_listens(self) -> None:
        self.assertEqual(self.start_with_rival(reuse_address=False), (False, True))

    def test_other_ports_are_picked_when_a_server_overrides_the_reservation(self) -> None:
        self.assertEqual(self.start_with_rival(reuse_address=True), (True, False))


if __name__ == "__main__":
    unittest.main()
