// Redis clients and a BullMQ workload for a local cluster, whose Redis ports are in BRUSIO_REDIS_PORTS.
import { execFile } from "node:child_process";
import { createRequire } from "node:module";
import { after } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { promisify } from "node:util";
import { token } from "./browser.mjs";

const require = createRequire(new URL("../../tools/npm/", import.meta.url));
const { Queue, Worker } = require("bullmq");
const Redis = require("ioredis");

const ports = process.env.BRUSIO_REDIS_PORTS.split(" ").map(Number);
const JOB_PAUSE_MS = 20;
const FAILING_JOB_INTERVAL = 25;

const clients = [];
after(() => {
    for (const client of clients) client.disconnect();
});

/** Returns a client of the node with this ID. It stays connected until the script ends. */
export function connect(node, options = {}) {
    const client = new Redis({ host: "127.0.0.1", port: ports[node - 1], password: token, ...options });
    // The client reconnects after a test has killed its node. A command that fails still rejects.
    client.on("error", () => {});
    clients.push(client);
    return client;
}

/** Runs `brusio` on the cluster, and returns its output. */
export async function brusio(...words) {
    const { BRUSIO_COMMAND: program, BRUSIO_FILES: directory } = process.env;
    return (await promisify(execFile)(program, ["--dir", directory, ...words])).stdout;
}

/** Calls `use` while BullMQ adds and processes jobs through one node. Some jobs fail. */
export async function withJobs(node, use) {
    const connection = connect(node, { maxRetriesPerRequest: null, connectionName: "mailer" });
    const queue = new Queue("emails", { connection });
    const send = async ({ data }) => {
        if (data.order % FAILING_JOB_INTERVAL === 0) throw new Error("The mailbox is full.");
        return { accepted: [data.to] };
    };
    const worker = new Worker("emails", send, { connection, concurrency: 4 });
    let isRunning = true;
    const produce = async () => {
        for (let order = 1; isRunning; order++) {
            await queue.add("receipt", {
                order,
                to: `customer${order}@example.org`,
                items: [{ sku: "A-17", count: 2 }],
            });
            await pause(JOB_PAUSE_MS);
        }
    };
    const producing = produce();
    try {
        await use();
    } finally {
        isRunning = false;
        await producing;
        await worker.close();
        await queue.close();
    }
}
