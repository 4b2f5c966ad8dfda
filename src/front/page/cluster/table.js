// A table that the user can sort by any column, and the notice about nodes whose rows are missing.
import { ShowMore } from "../base/components.js";
import { html, safeText, useState } from "../base/library.js";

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
 * @param {{label: string, columns: Column<Row>[], rows: Row[], sortBy: string, keyOf?: (row: Row) => string}} props
 *     `keyOf` identifies a row that has a state, so that the state moves with the row
 */
export function SortableTable({ label, columns, rows, sortBy, keyOf }) {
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
            <tbody>${sorted.slice(0, limit).map((row) => html`<tr key=${keyOf?.(row)}>${cellsOf(row)}</tr>`)}</tbody>
        </table></div>
        <${ShowMore} load=${limit < rows.length ? () => setLimit(limit + MORE_ROWS) : null} />`;
}

/**
 * A column of text that a client has chosen, and that must not push the other columns out of view.
 * @template Row
 * @param {string} title
 * @param {(row: Row) => string} value
 * @returns {Column<Row>}
 */
export const clippedColumn = (title, value) => ({
    title,
    isText: true,
    value,
    cell: (row) => html`<span class="clipped" title=${safeText(value(row))}>${value(row)}</span>`,
});

const listFormat = new Intl.ListFormat("en");

/** @param {{missing: number[], cluster: ClusterState}} props */
export function MissingNodes({ missing, cluster }) {
    if (missing.length === 0) return null;
    if (cluster.nodes.some(({ node_id: id, state }) => id === cluster.answered_by && state === "failed"))
        return html`<p class="card notice" role="status">This node is in a drill, so it does not collect the other nodes' figures. Open another node's page to see them.</p>`;
    const names = listFormat.format(missing.map(String));
    const text =
        missing.length === 1 ? `Node ${names} does not answer, so its` : `Nodes ${names} do not answer, so their`;
    return html`<p class="card notice" role="status">${text} current figures are unknown and are left out.</p>`;
}
