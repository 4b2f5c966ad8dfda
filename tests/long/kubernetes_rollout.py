"""Runs the Helm chart and packaging/kubernetes-rollout against a real Kubernetes API server and controllers.

The test takes the place of the kubelet, so it sets the status of pods and runs the hook's command. It needs root, and
etcd, kube-apiserver, kube-controller-manager, kubectl and helm in PATH, which conda-forge has. `make test-long` does
not run it:

    PYTHONPATH=tests/process python3 tests/long/kubernetes_rollout.py

If BRUSIO_HOOK_BIN names a directory with the image's kubectl, the script uses that one.
"""

import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

import yaml  # type: ignore[import]

import cluster
import namespaces

PACKAGING = pathlib.Path(cluster.ROOT, "packaging")
CONFIG = {
    "apiVersion": "v1", "kind": "Config", "current-context": "test",
    "users": [{"name": "test", "user": {"token": "secret"}}],
    "clusters": [{"name": "test", "cluster": {"server": "https://127.0.0.1:6443", "insecure-skip-tls-verify": True}}],
    "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}
PATIENCE_SECONDS = 8  # several rounds of the script
CHART = PACKAGING / "chart"
FIRST_MANIFEST = "4d003ed:packaging/kubernetes.yaml"
OPTIONS = "--set=tls.secretName=tls,backup.claimName=backups,zones.podLabel=zone,nodeSelector.disk=ssd"
HOOK_PATH = os.pathsep.join(filter(None, (os.environ.get("BRUSIO_HOOK_BIN"), os.environ["PATH"])))


class Templates(unittest.TestCase):
    def test_the_plain_manifest_is_generated_from_the_chart(self) -> None:
        rendered = subprocess.check_output(["helm", "template", "brusio", CHART, "--set=rollout.enabled=false"])
        self.assertEqual(list(yaml.safe_load_all(rendered)),
                         list(yaml.safe_load_all((PACKAGING / "kubernetes.yaml").read_bytes())))

    def test_the_monitors_select_the_nodes_and_have_the_alerts(self) -> None:
        rendered = subprocess.check_output(["helm", "template", "db", CHART, OPTIONS, "--set=monitoring.secretName=m"])
        specs = {each["kind"]: each.get("spec") for each in yaml.safe_load_all(rendered)}
        self.assertEqual(specs["PodMonitor"]["selector"], specs["StatefulSet"]["selector"])
        self.assertEqual(specs["PrometheusRule"], yaml.safe_load((PACKAGING / "prometheus-rules.yaml").read_bytes()))


class Rollout(unittest.TestCase):
    def setUp(self) -> None:
        namespaces.leave_for_own_network()
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(scratch.name)
        os.environ.update(KUBECONFIG=os.path.abspath("config"), KUBECACHEDIR=os.path.abspath("cache"))
        pathlib.Path("config").write_text(json.dumps(CONFIG), encoding="utf-8")
        pathlib.Path("tokens").write_text("secret,admin,1,system:masters\n", encoding="utf-8")
        subprocess.run(["openssl", "genrsa", "-out", "account.key", "2048"], check=True, capture_output=True)
        self.spawn("etcd", "--data-dir=etcd", "--unsafe-no-fsync")
        self.spawn("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1",
                   "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", "--cert-dir=certificates",
                   "--token-auth-file=tokens", "--authorization-mode=RBAC", "--service-account-key-file=account.key",
                   "--service-account-signing-key-file=account.key", "--service-account-issuer=test",
                   "--service-cluster-ip-range=10.96.0.0/24", "--disable-admission-plugins=ServiceAccount")
        cluster.wait_for("the API server answers", lambda: subprocess.run(
            ["kubectl", "label", "namespace", "default", "pod-security.kubernetes.io/enforce=restricted"],
            check=False, capture_output=True).returncode == 0)
        self.spawn("kube-controller-manager", "--kubeconfig=config", "--controllers=statefulset,disruption,job",
                   "--leader-elect=false", "--secure-port=0")

    def spawn(self, *words: str | pathlib.Path) -> subprocess.Popen[bytes]:
        process = subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def kubectl(self, *words: str | pathlib.Path) -> bytes:
        return subprocess.run(["kubectl", *words], check=True, stdout=subprocess.PIPE).stdout

    def images(self) -> dict[str, str]:
        pods = json.loads(self.kubectl("get", "pods", "--selector=!job-name", "--output=json"))["items"]
        return {pod["metadata"]["name"]: pod["spec"]["containers"][0]["image"] for pod in pods}

    def set_ready(self, name: str, is_ready: bool) -> None:
        status = {"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": str(is_ready)}]}}
        self.kubectl("patch", "pod", name, "--subresource=status", "--patch", json.dumps(status))

    def roll_out(self, image: str) -> subprocess.Popen[bytes]:
        self.kubectl("set", "image", "statefulset/brusio", f"brusiod={image}")
        return self.spawn("env", f"PATH={HOOK_PATH}", PACKAGING / "kubernetes-rollout", "--namespace", "default")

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

    def test_pods_that_never_became_ready_are_reported_and_replaced(self) -> None:
        pathlib.Path("old.yaml").write_bytes(subprocess.check_output(["git", "show", FIRST_MANIFEST], cwd=cluster.ROOT))
        self.kubectl("apply", "--filename=old.yaml")
        cluster.wait_for("the pods exist", lambda: len(self.images()) == 3)
        for name in self.images():
            self.set_ready(name, False)
        status = {"containerStatuses": [{"name": "brusiod", "state": {"waiting": {"reason": "CrashLoopBackOff"}}}]}
        self.kubectl("patch", "pod", "brusio-1", "--subresource=status", "--patch", json.dumps({"status": status}))
        ran = subprocess.run(["env", "ROLLOUT_TIMEOUT=1", PACKAGING / "kubernetes-rollout"], capture_output=True,
                             text=True, check=False)
        self.assertEqual(ran.returncode, 1)
        self.assertIn("brusio-1 is not ready (CrashLoopBackOff)", ran.stderr)

        self.kubectl("apply", "--filename", PACKAGING / "kubernetes.yaml")
        self.finish(self.roll_out("repaired"), "repaired", together=True)

    def test_all_pods_are_replaced_if_the_outage_period_ends_between_two_evictions(self) -> None:
        self.kubectl("apply", "--filename", PACKAGING / "kubernetes.yaml")
        cluster.wait_for("the pods exist", lambda: len(self.images()) == 3)
        for name in self.images():
            self.set_ready(name, False)
        slow = pathlib.Path("slow/kubectl").absolute()
        slow.parent.mkdir()
        slow.write_text(f'#!/bin/sh\ncase "$*" in *brusio-1/eviction*) sleep 17;; esac\n'
                        f'exec {shutil.which("kubectl", path=HOOK_PATH)} "$@"\n')
        slow.chmod(0o755)
        self.kubectl("set", "image", "statefulset/brusio", "brusiod=repaired")
        script = self.spawn("env", f"PATH={slow.parent}:{os.environ['PATH']}", PACKAGING / "kubernetes-rollout")
        self.finish(script, "repaired")

    def finish(self, script: subprocess.Popen[bytes], image: str, together: bool = False) -> None:
        """Makes the pods with `image` ready, one by one or all together, and expects the script to succeed."""
        done: set[str] = set()

        def new_pods() -> set[str]:
            names = {name for name, each in self.images().items() if each == image} - done
            return names if len(names) == 3 or not together else set()
        while len(done) < 3:
            for name in cluster.wait_for("a pod is replaced", new_pods):
                self.set_ready(name, True)
                done.add(name)
        self.assertEqual(script.wait(60), 0)

    def test_the_chart_adopts_the_manifest_and_its_hook_replaces_the_pods(self) -> None:
        self.kubectl("apply", "--filename", PACKAGING / "kubernetes.yaml")
        self.finish(self.roll_out("brusio"), "brusio")
        helm = self.spawn("helm", "upgrade", "--install", "brusio", CHART, "--take-ownership", "--force-conflicts",
                          "--set=image=new", OPTIONS)
        [pod] = cluster.wait_for("the hook's pod", lambda: json.loads(
            self.kubectl("get", "pods", "--selector=job-name", "--output=json"))["items"])
        [container] = pod["spec"]["containers"]
        script = self.spawn("env", f"PATH={HOOK_PATH}",
                            *(f"{each['name']}={each['value']}" for each in container["env"]),
                            *(word.replace("$$", "$") for word in container["command"]), "rollout",
                            f"--as=system:serviceaccount:default:{pod['spec']['serviceAccountName']}")
        self.finish(script, "new")
        self.assertIsNone(helm.poll())
        self.kubectl("patch", "pod", pod["metadata"]["name"], "--subresource=status",
                     "--patch", json.dumps({"status": {"phase": "Succeeded"}}))
        self.assertEqual(helm.wait(60), 0)
        self.kubectl("create", "job", "backup", "--from=cronjob/brusio-backup")
        cluster.wait_for("the backup's pod", lambda: self.kubectl("get", "pods", "--selector=job-name=backup"))


if __name__ == "__main__":
    unittest.main()
