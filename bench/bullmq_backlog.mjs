// Measures how long BullMQ takes to remove a backlog of waiting jobs, which it does in one Lua script.
//
// usage: node bench/bullmq_backlog.mjs PORT JOBS [TOKEN [QUEUE]]

import { createRequire } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";

const require = createRequire(new URL("../tools/npm/", import.meta.url));
const { Queue } = require("bullmq");

const JOBS_PER_CALL = 1000;
// An old backlog is in the data file, and Brusio flushes its memtables after a few idle seconds.
const IDLE_MS = 10000;

const [port, jobs] = process.argv.slice(2, 4).map(Number);
const [password, name = "backlog"] = process.argv.slice(4);
const queue = new Queue(name, { connection: { host: "127.0.0.1", port, password } });

for (let added = 0; added < jobs; added += JOBS_PER_CALL) {
    const length = Math.min(JOBS_PER_CALL, jobs - added);
    await queue.addBulk(Array.from({ length }, (_, i) => ({ name: "job", data: { number: added + i } })));
}
await sleep(IDLE_MS);

const started = performance.now();
await queue.drain();
const seconds = (performance.now() - started) / 1000;
const left = await queue.count();
console.log(`drain() removed ${jobs - left} of ${jobs} jobs in ${seconds.toFixed(2)} s`);
await queue.close();
process.exitCode = left === 0 ? 0 : 1;
