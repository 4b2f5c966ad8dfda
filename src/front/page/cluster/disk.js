// What fills the disk: the keys of a keyspace by prefix and type, and the largest ones.
/** @import {UsageReport} from "../keys/usage.js" */
/** @import {Column} from "./table.js" */
import { useAccess } from "../base/access.js";
import { ErrorMessage, Pending, SearchInput } from "../base/components.js";
import { count, exact, percent, rounded, size } from "../base/format.js";
import { html, useEffect, useMemo, useState } from "../base/library.js";
import { hrefOf, navigate } from "../base/route.js";
import {
    binaryField,
    fromBinary,
    nameText,
    parseName,
    percentDecode,
    percentEncode,
    shortName,
    toBinary,
} from "../keys/bytes.js";
import { TYPE_LABELS } from "../keys/items.js";
import { NoSuchKeyspace, useKeyspaces } from "../keys/keys.js";
import { PurgeButton } from "../keys/purge.js";
import { binaryOf } from "../keys/redis.js";
import { emptyReport, keptReport, measure } from "../keys/usage.js";
import { SortableTable } from "./table.js";

/**
 * `prefix` is a binary string. A row's `link` leads to the report for that row.
 * @typedef {{keyspace: string, prefix: string}} Range
 * @typedef {UsageSum & {label: string, link?: string, types?: Set<string>}} SumRow
 */

/** @param {Range} range */
const routeOf = ({ keyspace, prefix }) => ["cluster", "disk", keyspace, percentEncode(fromBinary(prefix))];

/**
 * @param {string} title
 * @param {UsageSum} total
 * @returns {Column<SumRow>[]}
 */
const sumColumns = (title, total) => [
    {
        title,
        isText: true,
        value: (row) => row.label,
        cell: (row) => (row.link ? html`<a href=${row.link}>${row.label}</a>` : row.label),
    },
    { title: "Size", value: (row) => row.bytes, cell: (row) => size(row.bytes) },
    { title: "Share", value: (row) => row.bytes, cell: (row) => percent(row.bytes / (total.bytes || 1)) },
    { title: "Keys", value: (row) => row.keys, cell: (row) => exact(row.keys) },
    { title: "Without a TTL", value: (row) => row.keys_without_ttl, cell: (row) => exact(row.keys_without_ttl) },
];

/** @type {Column<SumRow>} */
const TYPES_COLUMN = {
    title: "Types",
    isText: true,
    value: (row) =>
        [...(row.types ?? [])]
            .map((type) => TYPE_LABELS[type])
            .sort()
            .join(", "),
};

/**
 * @param {string} keyspace
 * @returns {Column<LargeKey>[]}
 */
const keyColumns = (keyspace) => [
    {
        title: "Key",
        isText: true,
        value: (key) => binaryField(key, "key"),
        cell: (key) => {
            const bytes = fromBinary(binaryField(key, "key"));
            return html`<a href=${hrefOf("keys", keyspace, percentEncode(bytes))}>${shortName(bytes)}</a>`;
        },
    },
    { title: "Size", value: (key) => key.bytes, cell: (key) => size(key.bytes) },
    { title: "Type", isText: true, value: (key) => TYPE_LABELS[key.type] },
    { title: "TTL", isText: true, value: (key) => (key.has_ttl ? "yes" : "no") },
];

/** @param {{range: Range, report: UsageReport}} props */
function Tables({ range, report: { total, other, prefixes, types, largest } }) {
    /** @type {SumRow[]} */
    const prefixRows = Array.from(prefixes, ([prefix, sum]) =>
        prefix === range.prefix
            ? { ...sum, label: prefix ? "(keys directly in this prefix)" : "(no prefix)" }
            : { ...sum, label: shortName(fromBinary(prefix)), link: hrefOf(...routeOf({ ...range, prefix })) },
    );
    if (other.keys > 0) prefixRows.push({ ...other, label: "(other prefixes)" });
    const typeRows = Array.from(types, ([type, sum]) => ({ ...sum, label: TYPE_LABELS[type] }));
    return html`
        <h2>By prefix</h2>
        <${SortableTable} label="By prefix" columns=${[...sumColumns("Prefix", total), TYPES_COLUMN]} rows=${prefixRows} sortBy="Size" />
        <div class="columns even">
            <div><h2>By type</h2><${SortableTable} label="By type" columns=${sumColumns("Type", total)} rows=${typeRows} sortBy="Size" /></div>
            <div><h2>Largest keys</h2><${SortableTable} label="Largest keys" columns=${keyColumns(range.keyspace)} rows=${largest} sortBy="Size" /></div>
        </div>`;
}

/** @param {{report: UsageReport}} props */
function Summary({ report: { total, progress, cursor } }) {
    const estimate =
        progress > 0 &&
        ` If the other slots are similar, the total is about ${rounded(total.keys / progress)} keys (${size(total.bytes / progress)}).`;
    return html`
        <p><strong>${count(total.keys, "key")} (${size(total.bytes)})</strong>, including ${exact(total.keys_without_ttl)} (${size(total.bytes_without_ttl)}) without a TTL.</p>
        ${cursor !== null && html`<p class="caution">This is a sample of ${percent(progress)} of the hash slots.${estimate}</p>`}`;
}

/** @param {{range: Range}} props */
function Report({ range }) {
    const { canWrite } = useAccess();
    const kept = useMemo(() => keptReport(range), []);
    const { report } = kept;
    const [isRunning, setRunning] = useState(report.cursor === "0");
    const [error, setError] = useState(/** @type {Error | null} */ (null));
    const [, setRevision] = useState(0);
    const update = () => setRevision((old) => old + 1);
    useEffect(() => {
        if (!isRunning) return undefined;
        const controller = new AbortController();
        const { signal } = controller;
        setError(null);
        measure(report, range, signal, update)
            .catch((thrown) => signal.aborted || setError(thrown))
            .then(() => signal.aborted || setRunning(false));
        return () => controller.abort();
    }, [isRunning, report]);
    const restart = () => {
        Object.assign(kept, { report: emptyReport(), time: new Date() });
        setRunning(true);
        update();
    };
    const isComplete = report.cursor === null;
    return html`
        <div class="row">
            <button type="button" onClick=${isComplete ? restart : () => setRunning(!isRunning)}>${isComplete ? "Measure again" : isRunning ? "Stop" : "Continue"}</button>
            ${!isComplete && !isRunning && html`<button type="button" onClick=${restart}>Start again</button>`}
            ${canWrite && range.prefix && html`<${PurgeButton} ...${range} onChanged=${restart} />`}
            <span class="quiet" role="status">${isRunning ? "Measuring…" : `${isComplete ? "Complete" : "Stopped"}. Started at ${kept.time.toLocaleTimeString()}.`}</span>
        </div>
        ${isRunning && html`<p><progress aria-label="Hash slots measured" value=${report.progress} /></p>`}
        <${ErrorMessage} error=${error} />
        <${Summary} report=${report} />
        ${report.total.keys > 0 && html`<${Tables} range=${range} report=${report} />`}
        <p class="quiet">Sizes are those of one copy of the keys and values. The files also hold indexes, the WAL and free space.</p>`;
}

/**
 * The route holds the keyspace and the percent-encoded prefix.
 * @param {ViewProps} props
 */
export function Disk({ route: [keyspaceName, encodedPrefix = ""] }) {
    const access = useAccess();
    const { keyspaces, error, reload } = useKeyspaces(access.keyspaces);
    if (!keyspaces) return html`<${Pending} error=${error} retry=${reload} />`;
    const names = keyspaces.filter(({ family }) => !family).map(({ name }) => name);
    const keyspace = keyspaceName || names[0];
    if (keyspaceName && !names.includes(keyspace))
        return html`<${NoSuchKeyspace} name=${keyspace} href=${hrefOf("cluster", "disk")} />`;
    if (!keyspace) return html`<p>This node has no Redis database that you can use.</p>`;
    const typed = toBinary(percentDecode(encodedPrefix));
    const scope = binaryOf(access.prefix);
    const range = { keyspace, prefix: scope.startsWith(typed) ? scope : typed };
    /** @param {string} text */
    const search = (text) => navigate(...routeOf({ keyspace, prefix: parseName(text) }));
    return html`
        <div class="row fields range">
            <label>Keyspace <select value=${keyspace} onChange=${(event) => navigate(...routeOf({ keyspace: event.currentTarget.value, prefix: "" }))}>
                ${names.map((name) => html`<option key=${name}>${name}</option>`)}</select></label>
            <label>Prefix <${SearchInput} key=${range.prefix} defaultValue=${nameText(range.prefix)} search=${search} /></label>
        </div>
        <${Report} key=${`${keyspace} ${range.prefix}`} range=${range} />`;
}
