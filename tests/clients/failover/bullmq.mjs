// A BullMQ producer and worker, for tests/long/test_redis_failover.py. Prints the time at which each finished job was
// added. The options are those of docs/redis/client-libraries.md.
//
// usage: bullmq.mjs sentinel|proxy TOKEN HOST:PORT...

import { createRequire } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";

const { Queue, Worker } = createRequire(new URL("../../../tools/npm/", import.meta.url))("bullmq");

const [way, password, ...addresses] = process.argv.slice(2);
const nodes = addresses.map((address) => ({ host: address.split(":")[0], port: Number(address.split(":")[1]) }));
const sentinel = {
    sentinels: nodes,
    name: "mymaster",
    sentinelPassword: password,
    failoverDetector: true, // reconnect on +switch-master
    disconnectTimeout: 100,
    connectTimeout: 500,
    sentinelCommandTimeout: 500,
};
const connection = { ...(way === "sentinel" ? sentinel : nodes[0]), password, retryStrategy: () => 200 };
const report = (error) => console.error(error.message);

const queue = new Queue(way, { connection }).on("error", report);
new Worker(way, async (job) => console.log("done", job.data), { connection, runRetryDelay: 500 }).on("error", report);
for (;;) {
    await queue.add("tick", Date.now() / 1000, { removeOnComplete: true }).catch(report);
    await sleep(100);
}
