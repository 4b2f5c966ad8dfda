// Runs BullMQ on a temporary three-node cluster, and kills the primary with SIGKILL again and again. At the end, it
// checks that every job that the queue acknowledged is completed. `make example` builds Brusio and runs this file.
//
// usage: node examples/bullmq-failover.mjs [--jobs 20000] [--kills 10] [--brusio build/brusio] [--redis-port 6379]
//
// Each node has one producer and one worker. Every kill therefore affects both kinds of client: those that lose their
// connection, and those on the surviving nodes, which only wait for the failover.

import { execFile, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { parseArgs, promisify } from "node:util";

const { Queue, Worker } = createRequire(new URL("../tools/npm/", import.meta.url))("bullmq");

const QUEUE = "squares";
const NODES = 3;
const CONCURRENCY = 16; // The number of jobs that each producer and each worker has in progress.
const POLL_MS = 50;
const TIMEOUT_MS = 120_000;
const TEMPORARY_ERROR = /^(CLUSTERDOWN|TRYAGAIN|LOADING|ERR outcome unknown)/;

const { values: options } = parseArgs({
    options: {
        jobs: { type: "string", default: "20000" },
        kills: { type: "string", default: "10" },
        brusio: { type: "string", default: fileURLToPath(new URL("../build/brusio", import.meta.url)) },
        "redis-port": { type: "string", default: "6379" },
    },
});

const acknowledged = new Set(); // The numbers of the jobs that the queue has accepted.
const processed = new Set(); // The numbers of the jobs that a worker has run.
let runs = 0;

function positiveOption(name) {
    if (/^[1-9]\d*$/.test(options[name])) return Number(options[name]);
    throw new Error(`--${name} must be a positive integer, not "${options[name]}"`);
}

async function waitUntil(description, condition) {
    const deadline = Date.now() + TIMEOUT_MS;
    while (!(await condition())) {
        if (Date.now() > deadline) throw new Error(`timed out waiting until ${description}`);
        await sleep(POLL_MS);
    }
}

/** Repeats a request while it fails with an error that a node can return during a failover or when it is overloaded. */
async function withRetries(request) {
    const deadline = Date.now() + TIMEOUT_MS;
    for (;;) {
        try {
            return await request();
        } catch (error) {
            if (!TEMPORARY_ERROR.test(error.message) || Date.now() > deadline) throw error;
            await sleep(POLL_MS);
        }
    }
}

/** A local cluster in a temporary directory. It is stopped and deleted when this program exits. */
class Cluster {
    directory = mkdtempSync(join(tmpdir(), "brusio-example-"));

    async start() {
        process.on("exit", () => {
            spawnSync(options.brusio, ["--dir", this.directory, "cluster", "stop"]);
            rmSync(this.directory, { recursive: true });
        });
        await this.command("start", "--nodes", NODES, "--http-port", 0, "--redis-port", options["redis-port"]);
        this.token = readFileSync(join(this.directory, "token"), "utf8").trim();
        this.nodes = JSON.parse(readFileSync(join(this.directory, "cluster.json"), "utf8")).nodes;
    }

    command(...words) {
        return promisify(execFile)(options.brusio, ["--dir", this.directory, "cluster", ...words.map(String)]);
    }

    /** Returns the primary and the in-sync replicas, as one node sees them. They are the same for all keys. */
    async replicas(node) {
        const url = `http://127.0.0.1:${node.http_port}/nodes_for_key/${QUEUE}`;
        const response = await fetch(url, { headers: { Authorization: `Bearer ${this.token}` } });
        return response.json();
    }

    /** Waits until all nodes are in sync, and returns the id of the primary. */
    async settledPrimary() {
        let views;
        await waitUntil("all nodes are in sync", async () => {
            views = await Promise.all(this.nodes.map((node) => this.replicas(node)));
            return views.every((view) => view.in_sync?.length === NODES && view.primary === views[0].primary);
        });
        return views[0].primary;
    }

    /** Kills the primary, and restarts it after another node has taken over. Returns the id of that node. */
    async failOver(primary) {
        const survivor = this.nodes.find((node) => node.node_id !== primary);
        let successor;
        await this.command("kill", primary);
        await waitUntil("another node is the primary", async () => {
            successor = (await this.replicas(survivor)).primary;
            return successor && successor !== primary;
        });
        await this.command("restart", primary);
        return successor;
    }
}

/** Connects a producer and a worker to one node, and returns the producer's queue. */
function connect(node, password) {
    // The clients keep their commands until the node is back. By default, a producer gives up after 20 attempts.
    const reconnection = { retryStrategy: () => POLL_MS, maxRetriesPerRequest: null };
    const connection = { host: "127.0.0.1", port: node.redis_port, password, ...reconnection };
    const square = async ({ data }) => {
        runs++;
        processed.add(data.number);
        return data.number ** 2;
    };
    // A worker can lose its connection while it takes a job. BullMQ then requeues the job as stalled, by default after
    // 30 to 60 seconds and only once.
    const recovery = { lockDuration: 5000, stalledInterval: 1000, maxStalledCount: 100, runRetryDelay: 500 };
    const ignore = () => {}; // The clients report each lost connection, and reconnect automatically.
    new Worker(QUEUE, square, { connection, concurrency: CONCURRENCY, ...recovery }).on("error", ignore);
    // BullMQ counts an error while it stores a job's result as a failed attempt.
    return new Queue(QUEUE, { connection, defaultJobOptions: { attempts: 100 } }).on("error", ignore);
}

/** Adds the jobs with the numbers from `first` up to, but not including, `end`. */
async function produce(queues, first, end) {
    let next = first;
    const addJobs = async (queue) => {
        while (next < end) {
            const number = next++;
            // The job id makes it safe to repeat the request after an error or a lost reply.
            await withRetries(() => queue.add("square", { number }, { jobId: `job-${number}` }));
            acknowledged.add(number);
        }
    };
    await Promise.all(queues.flatMap((queue) => Array.from({ length: CONCURRENCY }, () => addJobs(queue))));
}

/** Returns the numbers of the acknowledged jobs that are not stored as completed with the right result. */
async function findLostJobs(queue) {
    const PAGE = 100;
    const lost = new Set(acknowledged);
    for (let first = 0; first < acknowledged.size; first += PAGE) {
        for (const { data, returnvalue } of await withRetries(() => queue.getCompleted(first, first + PAGE - 1))) {
            if (processed.has(data.number) && returnvalue === data.number ** 2) lost.delete(data.number);
        }
    }
    return [...lost];
}

async function main() {
    const jobs = positiveOption("jobs");
    const kills = positiveOption("kills");
    const cluster = new Cluster();
    await cluster.start();
    const queues = cluster.nodes.map((node) => connect(node, cluster.token));

    for (let round = 0; round < kills; round++) {
        const [first, end] = [round, round + 1].map((share) => Math.floor((jobs * share) / kills));
        const primary = await cluster.settledPrimary();
        const killUnderLoad = async () => {
            await waitUntil("the workers are busy", () => processed.size >= first + (end - first) / 4);
            const progress = `${acknowledged.size} jobs acknowledged, ${processed.size} processed`;
            console.log(`${progress}: killed node ${primary}, and node ${await cluster.failOver(primary)} took over`);
        };
        await Promise.all([produce(queues, first, end), killUnderLoad()]);
    }

    await cluster.settledPrimary();
    const countUnfinished = () => queues[0].getJobCountByTypes("wait", "active");
    await waitUntil("the queue is empty", async () => (await withRetries(countUnfinished)) === 0);
    const lost = await findLostJobs(queues[0]);
    const completed = acknowledged.size - lost.length;
    console.log(
        `${completed} of ${acknowledged.size} acknowledged jobs completed after ${kills} kills of the primary.`,
    );
    console.log(`Jobs that ran again: ${runs - processed.size}.`);
    if (lost.length > 0) throw new Error(`these jobs were lost: ${lost.join(", ")}`);
}

for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));
try {
    await main();
    process.exit(0);
} catch (error) {
    console.error(`bullmq-failover: ${error.message}`);
    process.exit(1);
}
