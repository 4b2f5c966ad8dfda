// BullMQ, for tests/long/test_redis_job_queues.py. The producer, the worker and the event listener use different nodes.

import assert from "node:assert/strict";
import { createRequire } from "node:module";

const { FlowProducer, Queue, QueueEvents, Worker } = createRequire(new URL("../../tools/npm/", import.meta.url))(
    "bullmq",
);

const QUEUE = "orders";
const TIMEOUT_MS = 60_000;
const [producing, working, listening] = process.argv.slice(2).map((url) => ({ connection: { url } }));

const queue = new Queue(QUEUE, producing);
const events = new QueueEvents(QUEUE, { ...listening, lastEventId: "0" });
const resultOf = (job) => job.waitUntilFinished(events, TIMEOUT_MS);

const ranked = [];
for (const priority of [3, 1, 2]) ranked.push(await queue.add("ranked", priority, { priority }));

const order = [];
const processors = {
    ranked: (job) => order.push(job.data),
    echo: (job) => job.data,
    sum: async (job) => Object.values(await job.getChildrenValues()).reduce((sum, value) => sum + value),
    flaky: (job) => {
        if (job.attemptsMade === 0) throw new Error("the first attempt fails");
        return job.attemptsMade;
    },
};
const worker = new Worker(QUEUE, async (job) => processors[job.name](job), working);

await Promise.all(ranked.map(resultOf));
assert.deepEqual(order, [1, 2, 3]);

assert.deepEqual(await resultOf(await queue.add("echo", { text: "più tardi" }, { delay: 200 })), { text: "più tardi" });
assert.equal(await resultOf(await queue.add("flaky", {}, { attempts: 2, backoff: 100 })), 1);
await assert.rejects(resultOf(await queue.add("flaky", {})), /the first attempt fails/);

const flows = new FlowProducer(producing);
const children = [1, 2, 3].map((data) => ({ name: "echo", queueName: QUEUE, data }));
assert.equal(await resultOf((await flows.add({ name: "sum", queueName: QUEUE, children })).job), 6);

assert.deepEqual(await queue.getJobCounts("completed", "failed", "active"), { completed: 9, failed: 1, active: 0 });
await worker.close();
await queue.obliterate();
assert.equal(await queue.getCompletedCount(), 0);
await Promise.all([flows.close(), events.close(), queue.close()]);
