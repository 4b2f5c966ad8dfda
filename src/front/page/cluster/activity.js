// What the node that serves the page is doing now: its main figures, and its slowest Redis commands.
import { duration, rounded, size, Timestamp } from "../base/format.js";
import { html, useEffect, useState } from "../base/library.js";
import { pipeline, readable } from "../keys/redis.js";

/** @typedef {[id: bigint, seconds: bigint, microseconds: bigint, words: string[], address: string, name: string]} SlowCommand */

const REFRESH_MS = 5000;
const SLOW_COMMANDS = 10;
const COMMAND_LENGTH_MAX = 64;

/** Polls the Redis server. Both results are missing while it does not answer. */
export function useActivity() {
    const [activity, setActivity] = useState(/** @type {{info?: string, slow?: SlowCommand[]}} */ ({}));
    useEffect(() => {
        const load = async () => {
            const [info, slow] = await pipeline("default", [["INFO"], ["SLOWLOG", "GET", SLOW_COMMANDS]]).catch(
                () => [],
            );
            const isComplete = typeof info === "string" && Array.isArray(slow);
            setActivity(isComplete ? { info, slow: /** @type {SlowCommand[]} */ (slow) } : {});
        };
        load();
        const timer = setInterval(() => document.hidden || load(), REFRESH_MS);
        return () => clearInterval(timer);
    }, []);
    return activity;
}

/** @type {(value: number, format: (value: number) => string) => string} */
const shown = (value, format) => (Number.isFinite(value) ? format(value) : "–");

/** @param {number} value */
const exact = (value) => value.toLocaleString("en");

/** @param {{info?: string, history: MetricsHistory | null, node: number}} props */
export function Overview({ info, history, node }) {
    /** @param {string} name */
    const latest = (name) => history?.series[name].at(-1) ?? Number.NaN;
    /** @param {string} name a field of INFO, which is summed over all databases */
    const total = (name) => {
        const matches = info?.matchAll(new RegExp(`\\b${name}[:=](\\d+)`, "g"));
        return matches ? [...matches].reduce((sum, match) => sum + Number(match[1]), 0) : Number.NaN;
    };
    const writes = latest("writes_per_second");
    const figures = [
        [
            "Requests",
            shown(latest("reads_per_second") + writes, (rate) => `${rounded(rate)}/s`),
            `writes: ${shown(writes, rounded)}`,
        ],
        [
            "Write latency",
            shown(latest("write_seconds"), duration),
            `reads: ${shown(latest("read_seconds"), duration)}`,
        ],
        ["Keys", shown(total("keys"), exact), `with a TTL: ${shown(total("expires"), exact)}`],
        // The request for these figures is a client itself.
        [
            "Redis clients",
            shown(total("connected_clients") - 1, exact),
            `blocked: ${shown(total("blocked_clients"), exact)}`,
        ],
        ["Memory", shown(total("used_memory_rss"), size), `free storage: ${shown(latest("room_bytes"), size)}`],
    ];
    return html`
        <dl class="cards figures">${figures.map(([name, value, note]) => html`<div class="card"><dt>${name}</dt><dd><strong>${value}</strong><small class="quiet">${note}</small></dd></div>`)}</dl>
        <p class="quiet">The keys are those of the cluster, and the other figures those of node ${node}. Latencies are 99th percentiles.</p>`;
}

/** @param {{slow?: SlowCommand[]}} props */
export function SlowLog({ slow }) {
    if (!slow?.length)
        return html`<p class="quiet">${slow ? "No slow Redis command was logged." : "The slow log is not available."}</p>`;
    const rows = slow.map(
        ([, seconds, microseconds, words, address, name]) => html`<li>
            <${Timestamp} time=${new Date(Number(seconds) * 1000).toISOString()} /> <strong>${duration(Number(microseconds) / 1e6)}</strong>${" "}
            <code title=${readable(words.join(" "))}>${readable(words.join(" "), COMMAND_LENGTH_MAX)}</code> <small class="quiet">${readable(name || address)}</small></li>`,
    );
    return html`<ol class="events" aria-label="Slow commands">${rows}</ol>`;
}
