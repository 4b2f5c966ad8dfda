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

/** @param {{missing: number[]}} props */
export function MissingNodes({ missing }) {
    if (missing.length === 0) return null;
    const names = listFormat.format(missing.map(String));
    const text = missing.length === 1 ? `Node ${names} does not answer, so its` : `Nodes ${names} do not answer, so their`;
    return html`<p class="card notice" role="status">${text} current figures are unknown and are left out.</p>`;
}
