// The field for a key's TTL, which all types share.
import { fieldOf } from "../base/components.js";
import { html, useState } from "../base/library.js";

/** @type {Record<string, number>} */
const UNIT_SECONDS = { d: 86400, h: 3600, m: 60, s: 1 };

/** @param {string | null} [expires] */
export function remainingTtl(expires) {
    return expires ? Math.max(1, Math.ceil((new Date(expires).getTime() - Date.now()) / 1000)) : null;
}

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
    const [initial] = useState(() => printTtl(remainingTtl(expires) ?? 0));
    return html`<input type="hidden" name="initial_ttl" defaultValue=${initial} />
        <label>TTL <small class="quiet">such as 90s, 15m, 2h or 30d</small>
            <input name="ttl" class="short" placeholder="Never expires" autocapitalize="off" autocomplete="off" defaultValue=${initial} /></label>`;
}

/** @param {FormData} data */
export const isTtlUnchanged = (data) => fieldOf(data, "ttl").trim() === fieldOf(data, "initial_ttl");

/**
 * Returns the seconds in a form's TtlField, or null if the key is never to expire. A number without a unit is seconds.
 * @param {FormData} data
 * @param {string | null} [expires] the key's current expiry time, which an untouched field keeps
 */
export function submittedTtl(data, expires) {
    if (isTtlUnchanged(data)) return remainingTtl(expires);
    const text = fieldOf(data, "ttl").trim().toLowerCase();
    if (text === "") return null;
    const parts = /^(\d+ *[dhms] *)+$|^\d+$/.test(text) ? [...text.matchAll(/(\d+) *([dhms]?)/g)] : [];
    const seconds = parts.reduce((sum, [, number, unit]) => sum + Number(number) * UNIT_SECONDS[unit || "s"], 0);
    if (seconds > 0 && Number.isSafeInteger(seconds)) return seconds;
    throw new Error("The TTL is not valid. Enter a time such as 90s or 2h 30m, or leave it empty to keep the key.");
}
