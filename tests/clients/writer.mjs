// What the clients of tests/long/test_redis_clients.py do: pipelines of writes, until standard input ends; then they
// print each key whose last write was acknowledged, with its value.

import { setTimeout } from "node:timers/promises";

const KEYS = 8;
const PAUSE_MS = 10; // for the nodes have this machine too

export const ports = process.env.BRUSIO_REDIS_PORTS.split(",").map(Number); // of all nodes
export const port = ports[0];
export const password = process.env.BRUSIO_TOKEN;

/**
 * @param {string} name before each key
 * @param {(pairs: [string, string][]) => Promise<(string | Error)[]>} set sends them at once, and gives each one's answer
 */
export async function writeUntilTold(name, set) {
    const kept = new Map();
    let isTold = false;
    process.stdin.on("end", () => {
        isTold = true;
    });
    process.stdin.resume();
    for (let number = 0; !isTold; number++) {
        const pairs = Array.from({ length: KEYS }, (_, key) => [`${name}-${key}`, String(number)]);
        const answers = await set(/** @type {[string, string][]} */ (pairs));
        pairs.forEach(([key, value], at) => {
            if (answers[at] === "OK") kept.set(key, value);
            else kept.delete(key); // it may be there, or not
        });
        await setTimeout(PAUSE_MS);
    }
    for (const [key, value] of kept) console.log(`${key} ${value}`);
    process.exit();
}
