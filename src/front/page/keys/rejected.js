// The writes that the primary of a first-wins keyspace has rejected, until someone dismisses them.
import { useAccess } from "../base/access.js";
import { request, useListing } from "../base/api.js";
import { ActionButton, ErrorMessage, ShowMore } from "../base/components.js";
import { html, useEffect } from "../base/library.js";
import { fromBase64, fromBinary, fromText, percentEncode, shortName } from "./bytes.js";
import { display } from "./formats.js";
import { OUTCOME_POLL_MS, writePathOf } from "./record.js";

/**
 * @typedef {{key?: string, key_base64?: string, value?: string, value_base64?: string, version: string,
 *     reason: "conflict" | "dependent" | "discarded", delete?: boolean}} RejectedWrite
 */

const REASONS = {
    conflict: "Another write to this key became final first.",
    dependent: "It was built on a rejected write.",
    discarded: "The cluster lost it, and an operator discarded it.",
};

/**
 * @param {string} [text]
 * @param {string} [base64]
 */
const bytesOf = (text, base64) => (base64 === undefined ? fromText(text ?? "") : fromBase64(base64));

/** @param {{keyspace: Keyspace, prefix: string}} props `prefix` has one character per byte */
export function RejectedWrites({ keyspace, prefix }) {
    const { canWrite } = useAccess();
    const path = `/v1/rejected/${encodeURIComponent(keyspace.name)}?limit=20&prefix=${percentEncode(fromBinary(prefix))}`;
    /** @type {import("../base/api.js").Listing<RejectedWrite>} */
    const { items, error, loadMore, isFirstPage, reload } = useListing(path, "writes");
    useEffect(() => {
        const timer = setInterval(() => isFirstPage && !document.hidden && reload(), OUTCOME_POLL_MS);
        return () => clearInterval(timer);
    }, [reload, isFirstPage]);
    if (!items?.length) return html`<${ErrorMessage} error=${error} retry=${reload} />`;
    const cards = items.map((write) => {
        const key = bytesOf(write.key, write.key_base64);
        const dismiss = () => request("DELETE", writePathOf(keyspace, percentEncode(key), write.version)).then(reload);
        return html`<li class="card" key=${write.version}>
            <p><strong>${shortName(key)}</strong> · rejected${write.delete && " delete"}. ${REASONS[write.reason]}</p>
            ${!write.delete && html`<pre>${display(bytesOf(write.value, write.value_base64)).text}</pre>`}
            ${canWrite && html`<${ActionButton} action=${dismiss}>Dismiss<//>`}</li>`;
    });
    return html`<section aria-labelledby="rejected">
        <h2 id="rejected">Rejected writes</h2>
        <ul class="cards">${cards}</ul>
        ${loadMore && html`<${ShowMore} load=${loadMore} />`}
    </section>`;
}
