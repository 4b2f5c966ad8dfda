// Imports a file into a channel. The node converts other programs' formats, and the page uploads the resulting
// notes in batches. If data would be lost, it uploads nothing until the user accepts that.
import { request, withQuery } from "../base/api.js";
import { ActionButton, Form, fieldOf, Select } from "../base/components.js";
import { count } from "../base/format.js";
import { html, useState } from "../base/library.js";
import { hrefOf } from "../base/route.js";
import { useChannelField } from "../links/write.js";
import { collectionOf, itemsOf } from "./collection.js";

const BATCH_BYTES_MAX = 900 * 1024;
const FILE_BYTES_MAX = 8 << 20;
const CHANNEL_URN = "urn:brusio:channel:";
const DATE_ORDERS = { "": "Detect from the file", "day-first": "Day first", "month-first": "Month first" };
const CHARSETS = {
    "": "UTF-8, or as the file declares",
    "utf-8": "UTF-8",
    "windows-1252": "Western European (Windows-1252)",
    macintosh: "Western European (Mac)",
    "windows-1250": "Central European (Windows-1250)",
    "windows-1251": "Cyrillic (Windows-1251)",
    "windows-1253": "Greek (Windows-1253)",
    "windows-1254": "Turkish (Windows-1254)",
    "windows-1255": "Hebrew (Windows-1255)",
    "windows-1256": "Arabic (Windows-1256)",
    "windows-1257": "Baltic (Windows-1257)",
    cp932: "Japanese (Shift JIS)",
    cp949: "Korean",
    gb18030: "Simplified Chinese (GB 18030)",
    big5: "Traditional Chinese (Big5)",
    "utf-16le": "UTF-16 without a byte-order mark",
};

/**
 * @typedef {Record<"created" | "replaced" | "unchanged" | "foreign" | "unproven", number>} Totals
 * @typedef {{count: number, first: string[]}} Lines
 * @typedef {{count: number, message: string}} Loss
 * @typedef {{left_out: Lines, private: Lines, warnings: Lines, unused_fields: Record<string, number>, losses: Loss[],
 *     present: number}} Report
 */

/**
 * Returns the items of the file if Brusio exported it from this channel, and undefined otherwise. Such items are
 * uploaded unchanged, so that they keep their authors and signatures.
 * @param {File} file
 * @param {string} channel
 */
async function exportedItems(file, channel) {
    try {
        /** @type {AnnotationDocument} */
        const document = JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(await file.arrayBuffer()));
        return document.id === CHANNEL_URN + channel ? itemsOf(document) : undefined;
    } catch {
        return undefined; // The node recognizes the other formats, and explains syntax errors.
    }
}

/**
 * @param {File} file
 * @param {Query} options
 * @returns {Promise<{items: object[], report?: Report}>}
 */
async function convert(file, options) {
    if (file.size > FILE_BYTES_MAX)
        throw new Error("The file is larger than 8 MiB. Import it with the command “brusio annotate import”.");
    return (await request("POST", withQuery("/v1/annotation-files", options), { body: file })).json();
}

/** @param {object[]} items */
function* batchesOf(items) {
    const encoder = new TextEncoder();
    let start = 0;
    let bytes = 0;
    for (const [index, item] of items.entries()) {
        const size = encoder.encode(JSON.stringify(item)).length + 1;
        if (bytes + size > BATCH_BYTES_MAX && index > start) {
            yield items.slice(start, index);
            start = index;
            bytes = 0;
        }
        bytes += size;
    }
    if (start < items.length) yield items.slice(start);
}

/**
 * @param {string} channel
 * @param {object[]} items
 * @param {(fraction: number) => void} onProgress
 */
async function upload(channel, items, onProgress) {
    /** @type {Totals} */
    const totals = { created: 0, replaced: 0, unchanged: 0, foreign: 0, unproven: 0 };
    let done = 0;
    for (const batch of batchesOf(items)) {
        onProgress(done / items.length);
        const json = collectionOf("urn:brusio:import", batch);
        const response = await request("POST", withQuery("/v1/annotations/import", { channel }), { json }).catch(
            (error) => {
                if (done === 0) throw error;
                throw new Error(`${error.message} (after ${count(done, "note")}; import the file again for the rest)`);
            },
        );
        const counts = await response.json();
        for (const name of /** @type {(keyof Totals)[]} */ (Object.keys(totals))) totals[name] += counts[name];
        done += batch.length;
    }
    return totals;
}

/**
 * Asks the node which items of a Brusio export it would skip, although the channel does not have them.
 * @param {string} channel
 * @param {object[]} items
 * @returns {Promise<Loss[]>}
 */
async function lossesOfExport(channel, items) {
    const losses = {
        foreign: { count: 0, message: "a note by another author cannot be restored" },
        unproven: { count: 0, message: "a note has an invalid signature" },
    };
    for (const batch of batchesOf(items)) {
        const path = withQuery("/v1/annotations/import", { channel, dry_run: "true" });
        /** @type {{skipped?: {reason: string}[]}} */
        const reply = await (await request("POST", path, { json: collectionOf("urn:brusio:import", batch) })).json();
        for (const { reason } of reply.skipped ?? [])
            if (reason === "foreign" || reason === "unproven") losses[reason].count++;
    }
    return Object.values(losses).filter((loss) => loss.count > 0);
}

/** @param {{lines?: Lines, noun: string, rest?: string}} props */
function Details({ lines, noun, rest = "" }) {
    if (!lines?.count) return null;
    return html`<details><summary>${count(lines.count, noun)} ${rest}</summary>
        <ul>${lines.first.map((line) => html`<li class="sentence">${line}</li>`)}</ul></details>`;
}

/** @typedef {{channel: string, totals: Totals, report?: Report}} Outcome */

/** @param {Outcome} props */
function Summary({ channel, totals, report }) {
    const { created, replaced, foreign, unproven } = totals;
    const unchanged = totals.unchanged + (report?.present ?? 0);
    const unused = Object.keys(report?.unused_fields ?? {});
    return html`<div class="card" role="status">
        <p>Imported ${count(created + replaced + unchanged, "note")} into <a href=${hrefOf("links", "channel", channel)}>${channel}</a>: ${created} new, ${replaced} updated, ${unchanged} unchanged.</p>
        ${foreign > 0 && html`<p>Skipped ${count(foreign, "note")} by other authors. To copy them as yours, import the file into another channel.</p>`}
        ${unproven > 0 && html`<p class="warning">Skipped ${count(unproven, "note")} with an invalid signature.</p>`}
        <${Details} lines=${report?.left_out} noun="item" rest="could not be imported" />
        <${Details} lines=${report?.private} noun="private item" rest="skipped" />
        <${Details} lines=${report?.warnings} noun="warning" />
        ${unused.length > 0 && html`<p class="quiet">Fields that were not imported: ${unused.join(", ")}</p>`}
    </div>`;
}

/** @typedef {{losses: Loss[], report?: Report, accept: () => Promise<void>}} Refusal */

/** @param {Refusal} props */
function Losses({ losses, report, accept }) {
    return html`<div class="card" role="alert">
        <p class="warning">Nothing was imported, because data would be lost. Correct the file, or accept these losses.</p>
        <ul>${losses.map((loss) => html`<li class="sentence">${loss.message}${loss.count > 1 && ` (${loss.count} in all)`}</li>`)}</ul>
        <${Details} lines=${report?.left_out} noun="item" rest="cannot be imported" />
        <${Details} lines=${report?.warnings} noun="warning" />
        <p><${ActionButton} action=${accept}>Accept the losses<//></p>
    </div>`;
}

/** @param {{channel: string}} props */
export function Import({ channel: initial }) {
    const { channel: chosen, field } = useChannelField(() => initial);
    const [progress, setProgress] = useState(/** @type {number | null} */ (null));
    const [outcome, setOutcome] = useState(/** @type {Outcome | null} */ (null));
    const [refusal, setRefusal] = useState(/** @type {Refusal | null} */ (null));
    /** @param {FormData} data */
    const submit = async (data) => {
        const file = /** @type {File} */ (data.get("file"));
        const [channel, dates, charset] = ["channel", "dates", "charset"].map((name) => fieldOf(data, name));
        setOutcome(null);
        setRefusal(null);
        setProgress(0);
        try {
            const exported = charset === "" ? await exportedItems(file, channel) : undefined;
            const options = { channel, dates, charset, private: fieldOf(data, "private") };
            const { items, report } = exported ? { items: exported, report: undefined } : await convert(file, options);
            const accept = async () => {
                const totals = await upload(channel, items, setProgress).finally(() => setProgress(null));
                setRefusal(null);
                setOutcome({ channel, report, totals });
            };
            const losses = report?.losses ?? (await lossesOfExport(channel, items));
            if (losses.length > 0) setRefusal({ losses, report, accept });
            else await accept();
        } finally {
            setProgress(null);
        }
    };
    return html`<h1>Import notes</h1>
        <p>Choose a browser's bookmark file, a table with a column of links, a list of links, an eMule collection, or an export from Brusio, Hypothesis, Pinboard or a similar program. Importing a file twice creates no duplicates.</p>
        <${Form} class="card" submit=${submit}>
            <label>File <input type="file" name="file" required /></label>
            ${field}
            <details><summary>Options</summary>
                <${Select} label="Dates such as 01/02/2026" name="dates" options=${DATE_ORDERS} />
                <${Select} label="Character set" name="charset" options=${CHARSETS} />
                <label><input type="checkbox" name="private" value="true" /> Also publish private items to all readers of the channel</label>
            </details>
            <p><button class="primary">Import${chosen && ` into ${chosen}`}</button></p>
            ${progress !== null && html`<progress value=${progress} aria-label="Import progress" />`}
        <//>
        ${refusal && html`<${Losses} ...${refusal} />`}
        ${outcome && html`<${Summary} ...${outcome} />`}`;
}
