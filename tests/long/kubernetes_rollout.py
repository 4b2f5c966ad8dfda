"""Runs packaging/kubernetes-rollout against a real Kubernetes API server and controllers.

The test takes the place of the kubelet, and only sets the readiness of pods. It needs root, and etcd, kube-apiserver,
kube-controller-manager and kubectl in PATH, which conda-forge has. `make test-long` does not run it:

    PYTHONPATH=tests/process python3 tests/long/kubernetes_rollout.py
"""

import json
import os
import pathlib
import subprocess
import tempfile
import unittest

import cluster
import namespaces

PACKAGING = pathlib.Path(cluster.ROOT, "packaging")
CONFIG = {
    "apiVersion": "v1", "kind": "Config", "current-context": "test",
    "users": [{"name": "test", "user": {"token": "secret"}}],
    "clusters": [{"name": "test", "cluster": {"server": "https://127.0.0.1:6443", "insecure-skip-tls-verify": True}}],
    "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}
PATIENCE_SECONDS = 8  # several rounds of the script


class Rollout(unittest.TestCase):
    def setUp(self) -> None:
        namespaces.leave_for_own_network()
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        os.chdir(scratch.name)
        os.environ.update(KUBECONFIG=os.path.abspath("config"), KUBECACHEDIR=os.path.abspath("cache"))
        pathlib.Path("config").write_text(json.dumps(CONFIG), encoding="utf-8")
        pathlib.Path("tokens").write_text("secret,admin,1,system:masters\n", encoding="utf-8")
        subprocess.run(["openssl", "genrsa", "-out", "account.key", "2048"], check=True, capture_output=True)
        self.spawn("etcd", "--data-dir=etcd", "--unsafe-no-fsync")
        self.spawn("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1",
                   "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", "--cert-dir=certificates",
                   "--token-auth-file=tokens", "--service-account-key-file=account.key",
                   "--service-account-signing-key-file=account.key", "--service-account-issuer=test",
                   "--service-cluster-ip-range=10.96.0.0/24", "--disable-admission-plugins=ServiceAccount")
        cluster.wait_for("the API server answers", lambda: subprocess.run(
            ["kubectl", "label", "namespace", "default", "pod-security.kubernetes.io/enforce=restricted"],
            check=False, capture_output=True).returncode == 0)
        self.spawn("kube-controller-manager", "--kubeconfig=config", "--controllers=statefulset,disruption",
                   "--leader-elect=false", "--secure-port=0")

    def spawn(self, *words: str | pathlib.Path) -> subprocess.Popen[bytes]:
        process = subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def kubectl(self, *words: str | pathlib.Path) -> bytes:
        return subprocess.run(["kubectl", *words], check=True, stdout=subprocess.PIPE).stdout

    def images(self) -> dict[str, str]:
        pods = json.loads(self.kubectl("get", "pods", "--output=json"))["items"]
        return {pod["metadata"]["name"]: pod["spec"]["containers"][0]["image"] for pod in pods}

    def set_ready(self, name: str, is_ready: bool) -> None:
        status = {"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": str(is_ready)}]}}
        self.kubectl("patch", "pod", name, "--subresource=status", "--patch", json.dumps(status))

    def roll_out(self, image: str) -> subprocess.Popen[bytes]:
        self.kubectl("set", "image", "statefulset/brusio", f"brusiod={image}")
        return self.spawn(PACKAGING / "kubernetes-rollout", "--namespace", "default")

    def await_replacement(self, script: subprocess.Popen[bytes], image: str, done: list[str]) -> str:
        """Returns the one further pod that the script replaces while that pod stays not ready."""
        def replaced() -> list[str]:
            return [name for name, each in self.images().items() if each == image and name not in done]
        [name] = cluster.wait_for("a pod is replaced", replaced)
        self.set_ready(name, False)
        self.assertRaises(subprocess.TimeoutExpired, script.wait, PATIENCE_SECONDS)
        self.assertEqual((replaced(), len(self.images())), ([name], 3))
        return name

    def test_only_one_pod_is_down_at_a_time(self) -> None:
        self.kubectl("apply", "--validate=strict", "--filename", PACKAGING / "kubernetes.yaml")
        cluster.wait_for("the pods exist", lambda: len(self.images()) == 3)
        for name in self.images():
            self.set_ready(name, name != "brusio-1")

        script = self.roll_out("broken")
        self.assertEqual(self.await_replacement(script, "broken", []), "brusio-1")
        script.kill()

        script = self.roll_out("repaired")
        done: list[str] = []
        while len(done) < 3:
            done.append(self.await_replacement(script, "repaired", done))
            self.set_ready(done[-1], True)
        self.assertEqual((done[0], script.wait(60)), ("brusio-1", 0))


if __name__ == "__main__":
    unittest.main()
