// The Redis commands that take the most time, and the slow log, of all nodes.
/** @import {Resource} from "../base/api.js" */
/** @import {Column} from "./table.js" */
import { usePolledResource } from "../base/api.js";
import { ErrorMessage, Pending } from "../base/components.js";
import { duration, exact, percent, Timestamp } from "../base/format.js";
import { html } from "../base/library.js";
import { binaryField } from "../keys/bytes.js";
import { readable } from "../keys/redis.js";
import { sum } from "./history.js";
import { clippedColumn, MissingNodes, SortableTable } from "./table.js";

/** @typedef {SlowCommand & {node: number, text: string, client: string}} SlowRow */

const COMMAND_LENGTH_MAX = 60;

/** @param {number} microseconds */
const shownTime = (microseconds) => duration(microseconds / 1e6);

/**
 * @param {number} allMicroseconds
 * @returns {Column<CommandTotal>[]}
 */
const totalColumns = (allMicroseconds) => [
    { title: "Command", isText: true, value: (row) => row.name.toUpperCase().replace("|", " ") },
    { title: "Total time", value: (row) => row.microseconds, cell: (row) => shownTime(row.microseconds) },
    {
        title: "Share",
        value: (row) => row.microseconds,
        cell: (row) => percent(row.microseconds / (allMicroseconds || 1)),
    },
    { title: "Calls", value: (row) => row.calls, cell: (row) => exact(row.calls) },
    {
        title: "Mean",
        value: (row) => row.microseconds / row.calls,
        cell: (row) => shownTime(row.microseconds / row.calls),
    },
    { title: "Failed", value: (row) => row.failed, cell: (row) => exact(row.failed) },
];

/** @param {SlowRow} row */
function commandCell({ text }) {
    if (text.length <= COMMAND_LENGTH_MAX) return html`<code>${text}</code>`;
    // A script's whole hash would leave no room for its keys.
    const start = text.replace(/^(evalsha\S* \w{8})\w{32}/i, "$1…").slice(0, COMMAND_LENGTH_MAX);
    return html`<details><summary><code>${start}…</code></summary><pre>${text}</pre></details>`;
}

/** @type {Column<SlowRow>[]} */
const SLOW_COLUMNS = [
    { title: "Time", value: (row) => row.time, cell: (row) => html`<${Timestamp} time=${row.time} />` },
    { title: "Replied after", value: (row) => row.microseconds, cell: (row) => shownTime(row.microseconds) },
    { title: "Command", isText: true, value: (row) => row.text, cell: commandCell },
    clippedColumn("Client", (row) => row.client),
    { title: "Address", isText: true, value: (row) => row.address },
    { title: "Node", value: (row) => row.node },
];

/** @param {CommandTotal[]} totals */
function sumByName(totals) {
    /** @type {Map<string, CommandTotal>} */
    const sums = new Map();
    for (const { name, calls, failed, microseconds } of totals) {
        const before = sums.get(name) ?? { calls: 0, failed: 0, microseconds: 0 };
        sums.set(name, {
            name,
            calls: before.calls + calls,
            failed: before.failed + failed,
            microseconds: before.microseconds + microseconds,
        });
    }
    return [...sums.values()];
}

/** @type {(entry: SlowCommand, node: number) => SlowRow} */
const slowRowOf = (entry, node) => ({
    ...entry,
    node,
    text: entry.words.map((word) => readable(binaryField(word, "word"))).join(" "),
    client: readable(binaryField(entry, "client_name")),
});

/** @param {SlowRow} row */
const keyOfSlowRow = ({ node, time, microseconds, address }) => `${node} ${time} ${microseconds} ${address}`;

/** @param {{cluster: ClusterState}} props */
export function Commands({ cluster }) {
    /** @type {Resource<NodeReports<{slow_log: SlowCommand[], commands: CommandTotal[]}>>} */
    const { value, error, reload } = usePolledResource("/v1/cluster/commands");
    if (!value) return html`<${Pending} error=${error} retry=${reload} />`;
    const totals = sumByName(value.nodes.flatMap(({ commands }) => commands));
    const slow = value.nodes.flatMap(({ node_id: id, slow_log: log }) => log.map((entry) => slowRowOf(entry, id)));
    const columns = totalColumns(sum(totals.map(({ microseconds }) => microseconds)));
    return html`
        <${ErrorMessage} error=${error} />
        <${MissingNodes} missing=${value.missing} cluster=${cluster} />
        <h2>Slow log</h2>
        <p class="quiet">${slow.length > 0 ? "The newest slow Redis commands of all nodes, without those that this page sends by itself. The time includes any wait for other commands, so a fast command behind a slow script is listed too." : "No node has logged a slow Redis command."}</p>
        ${slow.length > 0 && html`<${SortableTable} label="Slow commands" columns=${SLOW_COLUMNS} rows=${slow} keyOf=${keyOfSlowRow} sortBy="Time" />`}
        <h2>Time by command</h2>
        <p class="quiet">${totals.length > 0 ? "Totals since each node started or ran CONFIG RESETSTAT. The time includes replication, but not the wait of a blocking command." : "No node has run a Redis command yet."}</p>
        ${totals.length > 0 && html`<${SortableTable} label="Time by command" columns=${columns} rows=${totals} sortBy="Total time" />`}`;
}
