// The size of a strong keyspace, and the dialog that sets its size limit and eviction policy.
/** @import {Resource} from "../base/api.js" */
import { useAccess } from "../base/access.js";
import { request, usePolledResource } from "../base/api.js";
import { Confirm } from "../base/components.js";
import { size } from "../base/format.js";
import { html, useState } from "../base/library.js";

/** @typedef {{name: string, size_bytes?: number | null, size_limit_bytes: number, eviction: string}} Usage */

const MEGABYTE = 1e6;

/** @type {Record<string, string>} */
const POLICIES = {
    noeviction: "refuses writes",
    "allkeys-lru": "evicts the least recently used keys",
    "allkeys-lfu": "evicts the least frequently used keys",
    "allkeys-random": "evicts keys at random",
    "volatile-lru": "evicts only keys with a TTL",
    "volatile-lfu": "evicts the least frequently used keys with a TTL",
    "volatile-random": "evicts random keys with a TTL",
    "volatile-ttl": "evicts the keys that expire soonest",
};

/** Returns the sizes of all keyspaces, which it keeps up to date. */
export function useSizes() {
    return /** @type {Resource<{keyspaces: Usage[]}>} */ (usePolledResource("/v1/keyspaces"));
}

/** @param {{usage: Usage, onChange: () => void, onClose: () => void}} props */
function LimitDialog({ usage, onChange, onClose }) {
    const [megabytes, setMegabytes] = useState(String(usage.size_limit_bytes / MEGABYTE));
    const [eviction, setEviction] = useState(usage.eviction);
    const json = { size_limit_bytes: Math.round(Number(megabytes) * MEGABYTE), eviction };
    const excess = json.size_limit_bytes > 0 ? (usage.size_bytes ?? 0) - json.size_limit_bytes : 0;
    const choices = Object.entries(POLICIES).map(
        ([policy, text]) => html`<label key=${policy}><input type="radio" name="eviction" checked=${eviction === policy}
            onChange=${() => setEviction(policy)} /> ${text}</label>`,
    );
    const action = () => request("PATCH", `/v1/keyspaces/${encodeURIComponent(usage.name)}`, { json }).then(onChange);
    return html`<${Confirm} title=${`Limit the size of ${usage.name}`} verb="Apply" danger=${excess > 0} ...${{ action, onClose }}>
        <label>Limit in MB, or 0 for none <input type="number" min="0" step="any" required value=${megabytes}
            onInput=${(event) => setMegabytes(event.currentTarget.value)} /></label>
        <fieldset class="plain"><legend>When the keyspace is full, it</legend>${choices}</fieldset>
        ${excess > 0 && html`<p class="caution" role="status">The keyspace is ${size(excess)} above this limit, so it ${POLICIES[eviction]} at once.</p>`}
    <//>`;
}

/** @param {{name: string, sizes: ReturnType<typeof useSizes>}} props */
export function KeyspaceSize({ name, sizes }) {
    const { isAdmin } = useAccess();
    const [isEditing, setEditing] = useState(false);
    const usage = sizes.value?.keyspaces.find((keyspace) => keyspace.name === name);
    if (typeof usage?.size_bytes !== "number") return null;
    const { size_bytes: bytes, size_limit_bytes: limit, eviction } = usage;
    const text = limit > 0 ? ` of ${size(limit)}. When full, it ${POLICIES[eviction]}.` : ", with no limit.";
    return html`<p>
            Stores ${size(bytes)}${text}${" "}
            ${isAdmin && html`<button type="button" class="plain" aria-label=${`Change limit of ${name}`} onClick=${() => setEditing(true)}>Change limit</button>`}
            ${limit > 0 && html`<progress aria-label=${`Size of ${name}`} max=${limit} value=${bytes} />`}
        </p>
        ${isEditing && html`<${LimitDialog} usage=${usage} onChange=${sizes.reload} onClose=${() => setEditing(false)} />`}`;
}
