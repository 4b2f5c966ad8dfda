"""Runs the command lines and probes of packaging/compose.yaml and packaging/kubernetes.yaml with real processes.

The test takes the place of the orchestrator. docs/internals/testing.md lists what it does not cover.
"""

from __future__ import annotations

import os
import re
import unittest
from typing import Any

import redis  # type: ignore[import]
import yaml  # type: ignore[import]

import cluster
import containers
import doc_pages

NAMESPACE = "team"


def load(name: str) -> list[Any]:
    return list(yaml.safe_load_all(doc_pages.read(f"packaging/{name}")))


def command_line(words: list[str], environment: dict[str, str], mounts: dict[str, str]) -> list[str]:
    """Returns a container's command, with the built program and with each mount point replaced by its directory."""
    assert words[0] == "brusiod", words
    points = re.compile("|".join(map(re.escape, mounts)))

    def mounted(text: str) -> str:
        return points.sub(lambda found: mounts[found[0]], text)
    return ["env", *(f"{name}={mounted(value)}" for name, value in environment.items()), cluster.BRUSIOD,
            *map(mounted, words[1:])]


def volume(nodes: containers.Containers, node: int) -> str:
    path: str = nodes.path(f"node-{node}")
    os.makedirs(path, exist_ok=True)
    return path


class Compose(cluster.ClusterTest):
    def setUp(self) -> None:
        self.services = load("compose.yaml")[0]["services"]
        self.nodes = containers.Containers(self, len(self.services))
        self.own_clusters = [self.nodes]
        self.nodes.publish(list(zip(self.nodes.hosts, self.services)))
        for node, service in enumerate(self.services.values(), 1):
            mounts = {f"/run/secrets/{name}": self.nodes.path(name) for name in service["secrets"]}
            mounts[service["volumes"][0].split(":")[1]] = volume(self.nodes, node)
            self.nodes.commands[node] = command_line(["brusiod", *service["command"]], service["environment"], mounts)
            self.assertEqual([port.split(":")[-1] for port in service["ports"][:2]],
                             [str(containers.HTTP_PORT), "6379"])

    def is_healthy(self, node: int) -> bool:
        kind, *check = list(self.services.values())[node - 1]["healthcheck"]["test"]
        self.assertEqual(kind, "CMD")
        return bool(cluster.run_program(*self.nodes.prefixes[node - 1], *check).status == 0)

    def up(self, *numbers: int) -> None:
        for node in numbers:
            self.nodes.spawn(node)
        cluster.wait_for("all nodes are healthy", lambda: all(map(self.is_healthy, self.nodes.numbers())))

    def test_start_and_restart(self) -> None:
        self.nodes.spawn(1)
        self.nodes.await_refusal_to_bootstrap(1)
        self.assertFalse(self.is_healthy(1))
        self.up(2, 3)
        self.expect(self.nodes.client(1).put("key", b"value"), 201)
        self.nodes.stop()
        self.up(1, 2, 3)
        self.assertEqual([client.get("key").body for client in self.nodes.all_clients()], [b"value"] * 3)
        for host in self.nodes.hosts:
            with redis.Redis(host=host, password=self.nodes.token) as client:
                self.assertEqual(client.get("key"), b"value")
                announced = b":".join(client.execute_command("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster"))
                self.assertIn(f"{announced.decode()}:6379", [each["ports"][1] for each in self.services.values()])
        first, *others = (service["ports"][2].split(":") for service in self.services.values())
        with redis.Redis(host=self.nodes.hosts[0], port=int(first[2]), password=self.nodes.token) as sentinel:
            cluster.wait_for("the published ports are announced", lambda: [each[:2] for each in others] == sorted(
                [each["ip"], str(each["port"])] for each in sentinel.sentinel_sentinels("mymaster")))


class Kubernetes(cluster.ClusterTest):
    def setUp(self) -> None:
        self.objects = {(each["kind"], each["metadata"]["name"]): each["spec"] for each in load("kubernetes.yaml")}
        self.stateful_set = self.objects["StatefulSet", "brusio"]
        self.container = self.stateful_set["template"]["spec"]["containers"][0]
        self.ports = {port["name"]: port["containerPort"] for port in self.container["ports"]}

    def create_pod(self, nodes: containers.Containers, node: int) -> None:
        fields = {"metadata.name": f"brusio-{node - 1}", "metadata.namespace": NAMESPACE}
        environment = {"BRUSIOD_SYNC_RATE": "1"}  # so that catching up outlasts the rest of a start

        def expand(text: str) -> str:
            return re.sub(r"\$\((\w+)\)", lambda found: environment[found[1]], text)
        for variable in self.container["env"]:
            environment[variable["name"]] = (expand(variable["value"]) if "value" in variable
                                             else fields[variable["valueFrom"]["fieldRef"]["fieldPath"]])
        directories = {"data": volume(nodes, node), "secrets": nodes.directory, "temporary": nodes.directory}
        mounts = {mount["mountPath"]: directories[mount["name"]] for mount in self.container["volumeMounts"]}
        words = [expand(word) for word in self.container["command"] + self.container["args"]]
        nodes.commands[node] = command_line(words, environment, mounts)
        nodes.spawn(node)
        service = f"{self.stateful_set['serviceName']}.{NAMESPACE}.svc"
        nodes.publish([(nodes.hosts[pod - 1], name) for pod in nodes.running()
                       for name in (service, f"brusio-{pod - 1}.{service}")])

    def passes(self, nodes: containers.Containers, node: int, probe: str) -> bool:
        request = self.container[probe]["httpGet"]
        client = cluster.Client(self.ports[request["port"]], "", nodes.hosts[node - 1])
        try:
            return bool(client.ask("GET", request["path"], Authorization=None).status == 200)
        except OSError:
            return False
        finally:
            client.close()

    def await_ready(self, nodes: containers.Containers, node: int) -> None:
        cluster.wait_for(f"node {node} is ready", lambda: self.passes(nodes, node, "readinessProbe"))

    def test_the_listen_host_of_the_chart_applies_to_every_port(self) -> None:
        with open(os.path.join(cluster.ROOT, "packaging/chart/templates/nodes.yaml"), encoding="utf-8") as stream:
            listening = re.findall(r"=\{\{ \.Values\.listenHost [^}]*\}\}:(\d+)", stream.read())
        self.assertCountEqual(map(int, listening), self.ports.values())

    def test_the_objects_refer_to_each_other(self) -> None:
        labels = self.stateful_set["template"]["metadata"]["labels"]
        headless = self.objects["Service", self.stateful_set["serviceName"]]
        budget = self.objects["PodDisruptionBudget", "brusio"]
        for service in (headless, self.objects["Service", "brusio"]):
            self.assertEqual(service["selector"], labels)
            for port in service["ports"]:
                self.assertEqual(self.ports[port["targetPort"]], port["port"])
        self.assertEqual([each["selector"]["matchLabels"] for each in (budget, self.stateful_set)], [labels] * 2)
        self.assertLess(2 * budget["maxUnavailable"], self.stateful_set["replicas"])
        # The rollout test starts pods and publishes names as these settings demand.
        self.assertEqual((headless["clusterIP"], headless["publishNotReadyAddresses"],
                          self.stateful_set["podManagementPolicy"]), ("None", True, "Parallel"))
        self.assertEqual(self.stateful_set["updateStrategy"]["type"], "OnDelete")

    def test_a_rollout_onto_empty_volumes_keeps_the_data(self) -> None:
        nodes = containers.Containers(self, self.stateful_set["replicas"], spare_addresses=1)
        self.own_clusters = [nodes]
        self.create_pod(nodes, 1)
        nodes.await_refusal_to_bootstrap(1)
        self.assertTrue(self.passes(nodes, 1, "startupProbe"))
        self.assertTrue(self.passes(nodes, 1, "livenessProbe"))
        self.assertFalse(self.passes(nodes, 1, "readinessProbe"))
        for node in nodes.numbers()[1:]:
            self.create_pod(nodes, node)
        for node in nodes.numbers():
            self.await_ready(nodes, node)
        self.assertEqual(sorted(node["address"].split(".")[0] for node in nodes.client(1).nodes()),
                         ["brusio-0", "brusio-1", "brusio-2"])
        with redis.Redis(host=nodes.hosts[0], port=self.ports["sentinel"], password=nodes.token) as sentinel:
            cluster.wait_for("the sentinels meet", lambda: len(sentinel.sentinel_sentinels("mymaster")) == 2)
        values = {f"key-{number}": os.urandom(30000) for number in range(100)}
        for key, value in values.items():
            self.expect(nodes.client(1).put(key, value), 201)

        for node in reversed(nodes.numbers()):
            nodes.stop_node(node)
            nodes.wipe(node)
            nodes.move(node)
            self.create_pod(nodes, node)
            self.await_ready(nodes, node)
        for key, value in values.items():
            self.assertEqual(nodes.client(1).get(key).body, value, key)


if __name__ == "__main__":
    unittest.main()
