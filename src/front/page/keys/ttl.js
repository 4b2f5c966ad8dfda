// The field for a key's TTL, which all types share.
import { msUntil } from "../base/clock.js";
import { fieldOf } from "../base/components.js";
import { html, useState } from "../base/library.js";

/** @type {Record<string, number>} */
const UNIT_SECONDS = { d: 86400, h: 3600, m: 60, s: 1 };

/** @param {string | null} [expires] */
const remainingSeconds = (expires) => (expires ? Math.max(1, Math.ceil(msUntil(expires) / 1000)) : 0);

/**
 * Example: "2h 30m 5s".
 * @param {number} seconds
 */
function printTtl(seconds) {
    let left = seconds;
    const parts = Object.entries(UNIT_SECONDS).flatMap(([unit, length]) => {
        const number = Math.floor(left / length);
        left %= length;
        return number > 0 ? number + unit : [];
    });
    return parts.join(" ");
}

/**
 * It opens with the time that is left. The hidden field tells whether the user has changed that text.
 * @param {{expires?: string | null}} props
 */
export function TtlField({ expires }) {
    const [initial] = useState(() => printTtl(remainingSeconds(expires)));
    return html`<input type="hidden" name="initial_ttl" defaultValue=${initial} />
        <label>TTL <small class="quiet">such as 90s, 15m, 2h or 30d</small>
            <input name="ttl" class="short" placeholder="Never expires" autocapitalize="off" autocomplete="off" defaultValue=${initial} /></label>`;
}

/**
 * @param {string | null} [expires]
 * @param {TtlChange} [change]
 */
export function describeTtl(expires, change) {
    const seconds = change === undefined ? remainingSeconds(expires) : change;
    return seconds ? `TTL ${printTtl(seconds)}` : "No TTL";
}

/**
 * Reads a form's TtlField. A number without a unit is seconds.
 * @param {FormData} data
 * @returns {TtlChange}
 */
export function submittedTtl(data) {
    if (fieldOf(data, "ttl").trim() === fieldOf(data, "initial_ttl")) return undefined;
    const text = fieldOf(data, "ttl").trim().toLowerCase();
    if (text === "") return null;
    const parts = /^(\d+ *[dhms] *)+$|^\d+$/.test(text) ? [...text.matchAll(/(\d+) *([dhms]?)/g)] : [];
    const seconds = parts.reduce((sum, [, number, unit]) => sum + Number(number) * UNIT_SECONDS[unit || "s"], 0);
    if (seconds > 0 && Number.isSafeInteger(seconds)) return seconds;
    throw new Error("The TTL is not valid. Enter a time such as 90s or 2h 30m, or leave it empty to keep the key.");
}
