// The node's time, by which the page shows when something expires. The browser's clock may be wrong.

// The header Date has whole seconds, and arrives with some delay.
const TOLERANCE_MS = 3000;

let offsetMs = 0;

/** @param {Response} response */
export function noteNodeTime({ headers }) {
    const differenceMs = Date.parse(headers.get("Date") ?? "") - Date.now();
    if (!Number.isNaN(differenceMs)) offsetMs = Math.abs(differenceMs) > TOLERANCE_MS ? differenceMs : 0;
}

/** @param {string} time a time by the node's clock */
export const msUntil = (time) => Date.parse(time) - Date.now() - offsetMs;
