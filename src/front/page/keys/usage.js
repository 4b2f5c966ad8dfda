// Adds up the pages of /v1/usage, as `brusio usage` does. The memory use does not depend on the number of keys.
import { getJson, sleep } from "../base/api.js";
import { forgetTabState, remembered } from "../base/tab.js";
import { binaryField, fromBinary, percentEncode } from "./bytes.js";

/**
 * `prefixes` is indexed by binary strings, and `other` sums the prefixes that did not fit. `progress` is the fraction
 * of the hash slots that were measured. `cursor` is null when the report is complete.
 * @typedef {{total: UsageSum, other: UsageSum, prefixes: Map<string, UsageSum & {types: Set<string>}>,
 *     types: Map<string, UsageSum>, largest: LargeKey[], progress: number, cursor: string | null}} UsageReport
 */

const PAGE_KEYS = 1000;
const PREFIXES_MAX = 10000;
const LARGEST_KEYS = 20;
const UPDATE_MS = 250;

/** @returns {UsageSum} */
const emptySum = () => ({ keys: 0, bytes: 0, keys_without_ttl: 0, bytes_without_ttl: 0 });

/** @returns {UsageReport} */
export const emptyReport = () => ({
    total: emptySum(),
    other: emptySum(),
    prefixes: new Map(),
    types: new Map(),
    largest: [],
    progress: 0,
    cursor: "0",
});

/**
 * Returns the report of a range, which is kept while the user looks at other views, such as one of its keys.
 * @param {{keyspace: string, prefix: string}} range
 */
export const keptReport = ({ keyspace, prefix }) =>
    remembered(`usage ${keyspace} ${prefix}`, () => ({ report: emptyReport(), time: new Date() }));

/** Call this when the page changes keys. */
export const forgetReports = () => forgetTabState("usage ");

/**
 * @param {UsageReport} report
 * @param {UsagePage} page
 */
function addPage(report, page) {
    const { total, other, prefixes, types } = report;
    for (const group of page.groups) {
        const prefix = binaryField(group, "prefix");
        if (!prefixes.has(prefix) && prefixes.size < PREFIXES_MAX)
            prefixes.set(prefix, { ...emptySum(), types: new Set() });
        const ofType = types.get(group.type) ?? emptySum();
        types.set(group.type, ofType);
        prefixes.get(prefix)?.types.add(group.type);
        for (const sum of [total, ofType, prefixes.get(prefix) ?? other]) {
            sum.keys += group.keys;
            sum.bytes += group.bytes;
            sum.keys_without_ttl += group.keys_without_ttl;
            sum.bytes_without_ttl += group.bytes_without_ttl;
        }
    }
    report.largest = [...report.largest, ...page.largest].sort((a, b) => b.bytes - a.bytes).slice(0, LARGEST_KEYS);
    report.progress = page.slots_done / page.slots;
    report.cursor = page.cursor;
}

/**
 * Calls `step` until it resolves to null, and `onProgress` a few times per second. Throws if `signal` aborts.
 * @param {() => Promise<number | null>} step resolves to the milliseconds to pause, which other clients can use
 * @param {AbortSignal} signal
 * @param {() => void} onProgress
 */
export async function repeatWithPauses(step, signal, onProgress) {
    let updated = 0;
    for (let pauseMs = await step(); pauseMs !== null; pauseMs = await step()) {
        if (performance.now() - updated > UPDATE_MS) {
            updated = performance.now();
            onProgress();
        }
        await sleep(pauseMs);
        signal.throwIfAborted();
    }
}

/**
 * Continues an incomplete report until it is complete.
 * @param {UsageReport} report
 * @param {{keyspace: string, prefix: string}} range `prefix` is a binary string
 * @param {AbortSignal} signal
 * @param {() => void} onProgress
 */
export function measure(report, { keyspace, prefix }, signal, onProgress) {
    const path = `/v1/usage/${encodeURIComponent(keyspace)}?limit=${PAGE_KEYS}&prefix=${percentEncode(fromBinary(prefix))}`;
    const step = async () => {
        /** @type {UsagePage} */
        const page = await getJson(`${path}&cursor=${report.cursor}`, signal);
        signal.throwIfAborted();
        addPage(report, page);
        return report.cursor === null ? null : page.pause_ms;
    };
    return repeatWithPauses(step, signal, onProgress);
}
