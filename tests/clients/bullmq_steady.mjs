// Adds and processes BullMQ jobs until standard input ends, and prints "added ID" and "ran ID" for each.
//
// usage: node bullmq_steady.mjs URL [drain]
//
// It connects after a first line of input, so that the time to load the library is not part of an outage. With "drain",
// it exits only when no job is left.
import { once } from "node:events";
import { createRequire } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";

const { Queue, Worker } = createRequire(new URL("../../tools/npm/", import.meta.url))("bullmq");

const PAUSE_MS = 20;
const DELAY_MS = 2000;
// A stall of the test machine must not make BullMQ run a job again.
const LOCK_MS = 600_000;

const { hostname: host, port, password } = new URL(process.argv[2]);
const connection = { host, port: Number(port), password, maxRetriesPerRequest: null };

await once(process.stdin, "data");
const queue = new Queue("orders", { connection });
const run = async ({ id }) => console.log(`ran ${id}`);
const worker = new Worker("orders", run, { connection, concurrency: 4, lockDuration: LOCK_MS });

// The delayed jobs make sure that some are added on one server and run on the other.
for (let number = 0; !process.stdin.readableEnded; number++) {
    const job = await queue.add("ship", { number }, { delay: number % 2 ? DELAY_MS : 0, priority: number % 3 });
    console.log(`added ${job.id}`);
    await sleep(PAUSE_MS);
}
while (process.argv[3] === "drain" && (await queue.count()) > 0) await sleep(PAUSE_MS);
await worker.close();
await queue.close();
