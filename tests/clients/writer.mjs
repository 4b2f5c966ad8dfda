// The workload of the clients in tests/long/test_redis_clients.py. A client sends pipelines of writes until its standard
// input closes. It then prints the key and value of each key whose last write was acknowledged.

import { setTimeout } from "node:timers/promises";

const KEYS = 8;
const PAUSE_MS = 10; // Leaves CPU time for the nodes.

export const ports = process.env.BRUSIO_REDIS_PORTS.split(",").map(Number); // One port per node.
export const port = ports[0];
export const password = process.env.BRUSIO_TOKEN;

/**
 * @param {string} name the prefix of the keys
 * @param {(pairs: [string, string][]) => Promise<(string | Error)[]>} set sends one pipeline and returns the replies
 */
export async function writeUntilStopped(name, set) {
    const acknowledged = new Map();
    let isStopped = false;
    process.stdin.on("end", () => {
        isStopped = true;
    });
    process.stdin.resume();
    for (let number = 0; !isStopped; number++) {
        const pairs = Array.from({ length: KEYS }, (_, key) => [`${name}-${key}`, String(number)]);
        const replies = await set(/** @type {[string, string][]} */ (pairs));
        pairs.forEach(([key, value], at) => {
            if (replies[at] === "OK") acknowledged.set(key, value);
            else acknowledged.delete(key); // The outcome of the write is unknown.
        });
        await setTimeout(PAUSE_MS);
    }
    for (const [key, value] of acknowledged) console.log(`${key} ${value}`);
    process.exit();
}
