"""Uses every feature on one cluster, and checks all of them after a crash, a node replacement and a restore.

The features are the subclasses of Feature in features.py.
"""

import cluster
import features
import ports

NODES = 3


class WholeProduct(cluster.ClusterTest):
    LEASE_MS = cluster.DEFAULT_LEASE_MS

    def new_site(self, nodes: int, is_restored: bool = False) -> features.Site:
        redis_port = ports.redis_block()
        return features.Site(self.new_cluster(nodes, *self.ARGUMENTS, "--redis-port", redis_port), is_restored)

    def check_all(self, site: features.Site, stage: str) -> None:
        site.cluster.settle()
        for feature in self.features:
            with self.subTest(stage=stage, feature=type(feature).__name__):
                feature.check(site)

    def test_every_feature_survives_a_crash_a_replacement_and_a_restore(self) -> None:
        self.features = [feature(self) for feature in features.Feature.__subclasses__()]
        site = self.new_site(NODES)
        for feature in self.features:
            feature.use(site)
        self.check_all(site, "first use")

        site.cluster.kill_silently(*site.nodes)
        site.cluster.start()
        self.check_all(site, "crash")

        site.cluster.add()
        site.cluster.remove(NODES)
        self.check_all(site, "node replacement")

        saved = site.brusio("backup", site.path("backup"))["keyspaces"]
        site.cluster.stop()
        restored = self.new_site(NODES - 1, is_restored=True)
        outcome = restored.brusio("restore", site.path("backup"))
        self.assertEqual((outcome["not_restored"], outcome["converged"]), ([], True))
        self.assertCountEqual(restored.brusio("digest")["keyspaces"], saved)
        self.check_all(restored, "restore")
