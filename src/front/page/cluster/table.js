// A table that the user can sort by any column, and the notice about nodes whose rows are missing.
import { ShowMore } from "../base/components.js";
import { html, useState } from "../base/library.js";

/**
 * `value` decides the order. A cell shows `cell`, or else the value. Text starts in ascending order, and is aligned to
 * the left.
 * @template Row
 * @typedef {{title: string, value: (row: Row) => string | number, cell?: (row: Row) => Children,
 *     isText?: boolean}} Column
 */

const PAGE_ROWS = 20;
const MORE_ROWS = 100;

/**
 * @template Row
 * @param {{label: string, columns: Column<Row>[], rows: Row[], sortBy: string}} props
 */
export function SortableTable({ label, columns, rows, sortBy }) {
    const [order, setOrder] = useState({ title: sortBy, isReversed: false });
    const [limit, setLimit] = useState(PAGE_ROWS);
    const { value, isText = false } = columns.find(({ title }) => title === order.title) ?? columns[0];
    const direction = isText !== order.isReversed ? "ascending" : "descending";
    const sign = direction === "ascending" ? 1 : -1;
    const sorted = rows.toSorted((a, b) => sign * (Number(value(a) > value(b)) - Number(value(a) < value(b))));
    /** @param {string} title */
    const sort = (title) => setOrder({ title, isReversed: title === order.title && !order.isReversed });
    const heads = columns.map(
        ({
            title,
            isText: isLeft,
        }) => html`<th scope="col" class=${isLeft && "left"} aria-sort=${title === order.title ? direction : undefined}>
            <button type="button" onClick=${() => sort(title)}>${title}</button></th>`,
    );
    /** @param {Row} row */
    const cellsOf = (row) =>
        columns.map((column) => html`<td class=${column.isText && "left"}>${(column.cell ?? column.value)(row)}</td>`);
    return html`<div class="wide" role="region" aria-label=${label} tabindex="0"><table class="full sortable">
            <thead><tr>${heads}</tr></thead>
            <tbody>${sorted.slice(0, limit).map((row) => html`<tr>${cellsOf(row)}</tr>`)}</tbody>
        </table></div>
        <${ShowMore} load=${limit < rows.length ? () => setLimit(limit + MORE_ROWS) : null} />`;
}

const listFormat = new Intl.ListFormat("en");

/**
 * @param {number[]} ids
 * @param {string} singular the predicate for one node
 * @param {string} plural
 */
function notice(ids, singular, plural) {
    if (ids.length === 0) return null;
    const names = listFormat.format(ids.map(String));
    const text = ids.length === 1 ? `Node ${names} ${singular}, so its` : `Nodes ${names} ${plural}, so their`;
    return html`<p class="card notice" role="status">${text} current figures are unknown and are left out.</p>`;
}

/** @param {{missing: number[], nodes: ClusterNode[]}} props */
export function MissingNodes({ missing, nodes }) {
    const older = missing.filter((id) =>
        nodes.some((node) => node.node_id === id && node.state === "up" && node.version?.startsWith("0.6.")),
    );
    const silent = missing.filter((id) => !older.includes(id));
    return [
        notice(silent, "does not answer", "do not answer"),
        notice(older, "still runs version 0.6", "still run version 0.6"),
    ];
}
