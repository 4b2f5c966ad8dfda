"""A node that was away while a few of many records changed is in sync again at a cost that follows what changed."""

import json
import os
import subprocess
import unittest

ALL_SLOTS_BUILD = os.environ.get("BRUSIO_BUILD_DIR") or "build"
BUILD = os.environ.get("BRUSIO_MUTANTS_DIR") or ALL_SLOTS_BUILD  # faster, but with fewer slots
SECONDS_MAX = 600
CONTROL_BYTES_MAX = 80  # for each record that changed
DIGEST_BYTES_MAX = 10   # for each slot of the shard, if the digests must find the changes
SLOTS = 16384
REQUESTS_MAX = 15       # for a thousand changes; up to eight are in flight together


class SyncCost(unittest.TestCase):
    def run_sync(self, records, changed, *options, build=BUILD):
        ran = subprocess.run([os.path.join(build, "brusio-sim"), "sync", "--records", str(records), "--changed",
                              str(changed), *options], capture_output=True, timeout=SECONDS_MAX, check=False)
        self.assertEqual(ran.returncode, 0, ran)
        result = json.loads(ran.stdout)
        print(f"{changed} of {records} records changed: {result['control_bytes_per_change']} bytes of control for each, "
              f"{result['requests']} requests and {result['batches']} reconciled ranges")
        return result

    def test_a_thousand_of_a_million(self):
        result = self.run_sync(1000000, 1000)
        self.assertLess(result["control_bytes_per_change"], CONTROL_BYTES_MAX)
        self.assertLessEqual(result["requests"], REQUESTS_MAX)
        self.assertEqual((result["sent"], result["batches"]), (1000, 0))

    def test_without_a_journal(self):
        result = self.run_sync(100000, 1000, "--no-journal", build=ALL_SLOTS_BUILD)
        self.assertLess(result["control_bytes"], 1000 * CONTROL_BYTES_MAX + SLOTS * DIGEST_BYTES_MAX)
        self.assertLessEqual(result["requests"], 2 * REQUESTS_MAX)
        self.assertEqual(result["sent"], 1000)

    def test_nothing_changed_costs_next_to_nothing(self):
        result = self.run_sync(20000, 1)
        self.assertLess(result["control_bytes"], 2000)


if __name__ == "__main__":
    unittest.main()
