// The Redis clients of all nodes. A scoped token sees only its own.
/** @import {Resource} from "../base/api.js" */
/** @import {Column} from "./table.js" */
import { tokenLabel, useAccess } from "../base/access.js";
import { usePolledResource } from "../base/api.js";
import { ErrorMessage, Pending } from "../base/components.js";
import { count, exact, shortDuration, size } from "../base/format.js";
import { html, useMemo, useState } from "../base/library.js";
import { binaryField } from "../keys/bytes.js";
import { readable } from "../keys/redis.js";
import { clippedColumn, MissingNodes, SortableTable } from "./table.js";

/**
 * The fields of a line of CLIENT LIST, `node`, and `token` if the client has not logged in.
 * @typedef {Record<string, string>} Client
 */

/** @type {Record<string, string>} */
const STATES = { b: "blocked", P: "subscribed", x: "in a transaction", O: "monitoring" };

/** @param {Client} client */
const stateOf = ({ flags }) => [...flags].flatMap((flag) => STATES[flag] ?? []).join(", ");

/** @type {(title: string, field: string, format: (value: number) => string) => Column<Client>} */
const numberColumn = (title, field, format) => ({
    title,
    value: (client) => Number(client[field]),
    cell: (client) => format(Number(client[field])),
});

/** @type {Column<Client>[]} */
const COLUMNS = [
    { title: "Address", isText: true, value: (client) => client.addr },
    clippedColumn("Name", (client) => client.name),
    { title: "Last command", isText: true, value: (client) => client.cmd.toUpperCase().replace("|", " ") },
    { title: "State", isText: true, value: stateOf },
    {
        title: "Token",
        isText: true,
        value: (client) => (client.token === "none" ? "(not logged in)" : (tokenLabel(client.user) ?? "")),
    },
    clippedColumn("Library", (client) => `${client["lib-name"]} ${client["lib-ver"]}`),
    numberColumn("Node", "node", String),
    numberColumn("DB", "db", String),
    numberColumn("Age", "age", shortDuration),
    numberColumn("Idle", "idle", shortDuration),
    numberColumn("Memory", "tot-mem", size),
];

/**
 * Omits the clients that stand for HTTP requests, such as the page's own. They have no socket.
 * @param {BytesField<"client_list"> & {node_id: number}} report
 * @returns {Client[]}
 */
function clientsOf(report) {
    const lines = binaryField(report, "client_list").split("\n").filter(Boolean);
    const clients = lines.map((line) => {
        const fields = Array.from(readable(line, line.length).matchAll(/([^ =]+)=(\S*)/g), (match) => match.slice(1));
        return { ...Object.fromEntries(fields), node: String(report.node_id) };
    });
    return clients.filter(({ fd }) => fd !== "-1");
}

/** @param {{cluster: ClusterState}} props */
export function Clients({ cluster }) {
    /** @type {Resource<NodeReports<BytesField<"client_list">>>} */
    const { value, error, reload } = usePolledResource("/v1/cluster/clients");
    const { keyspaces, prefix } = useAccess();
    const [filter, setFilter] = useState("");
    const clients = useMemo(() => value?.nodes.flatMap(clientsOf) ?? [], [value]);
    if (!value) return html`<${Pending} error=${error} retry=${reload} />`;
    const text = filter.trim().toLowerCase();
    const rows = clients.filter((client) =>
        COLUMNS.some((column) => column.isText && String(column.value(client)).toLowerCase().includes(text)),
    );
    const blocked = rows.filter(({ flags }) => flags.includes("b")).length;
    return html`
        <${ErrorMessage} error=${error} />
        <${MissingNodes} missing=${value.missing} cluster=${cluster} />
        <label class="short">Filter <input type="search" placeholder="Address, name, command or state" autocapitalize="off"
            spellcheck=${false} onInput=${(event) => setFilter(event.currentTarget.value)} /></label>
        <p class="quiet">${text && `${exact(rows.length)} of `}${count(clients.length, "Redis client")}, ${exact(blocked)} blocked.
            ${(keyspaces || prefix) && " A token with a scope sees only its own connections."}</p>
        ${rows.length > 0 && html`<${SortableTable} label="Redis clients" columns=${COLUMNS} rows=${rows} sortBy="Age" />`}`;
}
