// Measures how many BullMQ jobs per second are added and completed, and prints the result in the format of `drive`.
//
// usage: node bench/bullmq.mjs PORT JOBS CONCURRENCY REPLICAS [TOKEN]
//
// If REPLICAS is not 0, each script is followed by WAIT, so that Redis has replicated it before BullMQ continues.
// Latency is the time that adding a job takes.

import { createRequire } from "node:module";

const require = createRequire(new URL("../tools/npm/", import.meta.url));
const { Queue, Worker } = require("bullmq");
const Redis = require("ioredis");

const [port, jobs, concurrency, replicas] = process.argv.slice(2, 6).map(Number);

class WaitingRedis extends Redis {
    /** @param {{name: string}} command @param {unknown} stream */
    sendCommand(command, stream) {
        const reply = super.sendCommand(command, stream);
        if (replicas === 0 || !command.name.startsWith("eval")) return reply;
        return Promise.all([reply, this.wait(replicas, 0)]).then(([result]) => result);
    }
}

const connect = () => new WaitingRedis(port, "127.0.0.1", { password: process.argv[6], maxRetriesPerRequest: null });
const name = `bench-${process.pid}`;
const queue = new Queue(name, { connection: connect(), defaultJobOptions: { removeOnComplete: true } });
const worker = new Worker(name, async () => {}, { connection: connect(), concurrency });
await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()]);

let completed = 0;
const allCompleted = new Promise((resolve, reject) => {
    worker.on("completed", () => ++completed === jobs && resolve(undefined));
    worker.on("error", reject);
});

/** @type {number[]} */
const latencies = [];
let added = 0;
async function produce() {
    while (added++ < jobs) {
        const sent = performance.now();
        await queue.add("job", { number: added });
        latencies.push(performance.now() - sent);
    }
}

const started = performance.now();
await Promise.all([allCompleted, ...Array.from({ length: concurrency }, produce)]);
const seconds = (performance.now() - started) / 1000;

latencies.sort((a, b) => a - b);
/** @param {number} share */
const percentile = (share) => 1000 * latencies[Math.floor(share * (jobs - 1))];
console.log(
    JSON.stringify({
        per_second: jobs / seconds,
        p50_us: percentile(0.5),
        p99_us: percentile(0.99),
        p999_us: percentile(0.999),
    }),
);
process.exit(0);
