// The consumer groups of a stream, and the entries that their consumers have not acknowledged.
/** @import {Target} from "./items.js" */
import { Dialog, ErrorMessage, Pending, ShowMore } from "../base/components.js";
import { exact, shortDuration } from "../base/format.js";
import { html, useEffect, useState } from "../base/library.js";
import { run } from "./items.js";
import { call, pairsOf, readable } from "./redis.js";

/** @typedef {{name: string, consumers: bigint, pending: bigint, lag: bigint | null, "last-delivered-id": string}} Group */
/** @typedef {[id: string, consumer: string, idleMs: bigint, deliveries: bigint]} PendingEntry */

const PAGE_SIZE = 100;
// Smaller IDs were chosen by a client, and are not times.
const TIME_MS_MIN = Date.UTC(2000, 0);
const TIME_MS_MAX = Date.UTC(3000, 0);

/**
 * Shows the time at which an entry was added, which is the first part of its ID.
 * @param {{id: string}} props
 */
export function EntryTime({ id }) {
    const ms = Number.parseInt(id, 10);
    if (ms < TIME_MS_MIN || ms > TIME_MS_MAX) return null;
    return html`<time datetime=${new Date(ms).toISOString()}>${new Date(ms).toLocaleString()}</time>`;
}

/** @param {{target: Target, group: string}} props */
function PendingEntries({ target, group }) {
    const [entries, setEntries] = useState(/** @type {PendingEntry[] | null} */ (null));
    const [hasMore, setHasMore] = useState(false);
    const [error, setError] = useState(/** @type {Error | null} */ (null));
    const load = () => {
        const last = entries?.at(-1);
        return run(target, "XPENDING", group, last ? `(${last[0]}` : "-", "+", PAGE_SIZE + 1).then((reply) => {
            const page = /** @type {PendingEntry[]} */ (reply);
            setEntries([...(entries ?? []), ...page.slice(0, PAGE_SIZE)]);
            setHasMore(page.length > PAGE_SIZE);
        }, setError);
    };
    useEffect(() => {
        load();
    }, []);
    if (!entries) return html`<${Pending} error=${error} />`;
    if (entries.length === 0) return html`<p>All entries have been acknowledged.</p>`;
    const rows = entries.map(
        ([
            id,
            consumer,
            idleMs,
            deliveries,
        ]) => html`<tr><td class="left"><code>${id}</code><br /><${EntryTime} id=${id} /></td>
            <td class="left">${readable(consumer)}</td><td>${shortDuration(Number(idleMs) / 1000)}</td><td>${exact(Number(deliveries))}</td></tr>`,
    );
    return html`<div class="wide" role="region" aria-label="Pending entries" tabindex="0"><table class="full">
            <thead><tr><th scope="col" class="left">ID</th><th scope="col" class="left">Consumer</th><th scope="col">Idle</th><th scope="col">Deliveries</th></tr></thead>
            <tbody>${rows}</tbody>
        </table></div>
        <${ErrorMessage} error=${error} />
        <${ShowMore} load=${hasMore ? load : null} />`;
}

/**
 * Loads the groups again whenever the summary has been reloaded.
 * @param {{target: Target, summary: CollectionSummary}} props
 */
export function Groups({ target, summary }) {
    const [state, setState] = useState(/** @type {{groups?: Group[], error?: Error}} */ ({}));
    const [opened, setOpened] = useState(/** @type {string | null} */ (null));
    useEffect(() => {
        call(target.keyspace.name, ["XINFO", "GROUPS", target.key]).then(
            (reply) => {
                const groups = /** @type {RedisReply[][]} */ (reply).map((fields) =>
                    Object.fromEntries(pairsOf(fields)),
                );
                setState({ groups });
            },
            (error) => setState({ error }),
        );
    }, [summary]);
    if (!state.groups) return html`<${ErrorMessage} error=${state.error} />`;
    if (state.groups.length === 0) return html`<p class="quiet">This stream has no consumer groups.</p>`;
    const rows = state.groups.map(
        ({
            name,
            consumers,
            pending,
            lag,
            "last-delivered-id": last,
        }) => html`<tr><td class="left">${readable(name)}</td>
            <td>${exact(Number(consumers))}</td><td>${lag === null ? "unknown" : exact(Number(lag))}</td>
            <td><button type="button" class="plain" aria-label=${`${pending} pending in ${readable(name)}`} onClick=${() => setOpened(name)}>${exact(Number(pending))}</button></td>
            <td><code>${last}</code></td></tr>`,
    );
    /** @param {() => void} close */
    const content = (close) => html`<${PendingEntries} target=${target} group=${opened} />
        <p class="row end"><button type="button" onClick=${close}>Close</button></p>`;
    return html`<div class="wide" role="region" aria-label="Consumer groups" tabindex="0"><table class="full groups">
            <thead><tr><th scope="col" class="left">Group</th>${["Consumers", "Lag", "Pending", "Last delivered"].map((title) => html`<th scope="col">${title}</th>`)}</tr></thead>
            <tbody>${rows}</tbody>
        </table></div>
        ${opened !== null && html`<${Dialog} title=${`Pending entries of ${readable(opened)}`} content=${content} onClose=${() => setOpened(null)} />`}`;
}
