// Formats numbers and times for display.
import { msUntil } from "./clock.js";
import { html, useEffect, useState } from "./library.js";

/**
 * Examples: "1 rating", "3 ratings".
 * @param {number} number
 * @param {string} singular
 */
export function count(number, singular, plural = `${singular}s`) {
    return `${number.toLocaleString("en")} ${number === 1 ? singular : plural}`;
}

/** @param {number} number */
export const exact = (number) => number.toLocaleString("en");

/** @param {number} fraction */
export const percent = (fraction) => fraction.toLocaleString("en", { style: "percent", maximumFractionDigits: 1 });

const SIZE_UNITS = ["KB", "MB", "GB", "TB"];

/**
 * Examples: "12 bytes", "3.4 KB".
 * @param {number} bytes
 */
export function size(bytes) {
    if (bytes < 1000) return count(Math.round(bytes), "byte");
    const power = Math.min(Math.floor(Math.log10(bytes) / 3), SIZE_UNITS.length);
    return `${(bytes / 1000 ** power).toFixed(1)} ${SIZE_UNITS[power - 1]}`;
}

/**
 * Rounds to three significant digits. Examples: "0", "0.25", "12,400".
 * @param {number} number
 */
export function rounded(number) {
    return number.toLocaleString("en", { maximumSignificantDigits: 3 });
}

/**
 * Examples: "0.4 ms", "1.2 s".
 * @param {number} seconds
 */
export function duration(seconds) {
    return seconds < 1 ? `${rounded(seconds * 1000)} ms` : `${rounded(seconds)} s`;
}

/**
 * Examples: "45 s", "12 min", "30 d".
 * @param {number} seconds
 */
export function shortDuration(seconds) {
    if (seconds < 100) return `${Math.ceil(seconds)} s`;
    if (seconds < 6000) return `${Math.round(seconds / 60)} min`;
    return seconds < 2 * 86400 ? `${Math.round(seconds / 3600)} h` : `${Math.round(seconds / 86400)} d`;
}

/** @type {[Intl.RelativeTimeFormatUnit, number][]} */
const TIME_UNITS = [
    ["year", 365 * 86400],
    ["month", 30 * 86400],
    ["day", 86400],
    ["hour", 3600],
    ["minute", 60],
];
const relativeFormat = new Intl.RelativeTimeFormat("en", { numeric: "auto" });

/**
 * Examples: "2 hours ago", "in 5 minutes".
 * @param {string | number} time
 */
export function relativeTime(time) {
    const seconds = (new Date(time).getTime() - Date.now()) / 1000;
    const [unit, length] = TIME_UNITS.find((each) => Math.abs(seconds) >= each[1]) ?? [null, 1];
    if (unit === null) return "just now";
    return relativeFormat.format(Math.round(seconds / length), unit);
}

const REFRESH_MS = 20000;

/** Re-renders the component periodically, so that relative times stay current. */
function usePeriodicRender() {
    const [, setTick] = useState(0);
    useEffect(() => {
        const timer = setInterval(() => setTick((tick) => tick + 1), REFRESH_MS);
        return () => clearInterval(timer);
    }, []);
}

/**
 * Shows a relative time, with the exact time as a tooltip.
 * @param {{time: string}} props
 */
export function RelativeTime({ time }) {
    usePeriodicRender();
    return html`<time datetime=${time} title=${new Date(time).toLocaleString()}>${relativeTime(time)}</time>`;
}

/**
 * Like `RelativeTime`, but for a deadline. Examples: "expires in 5 minutes", "expired".
 * @param {{time: string}} props
 */
export function Expiry({ time }) {
    usePeriodicRender();
    const ms = msUntil(time);
    if (ms < 60000) return ms > 0 ? "expires in less than a minute" : "expired";
    return html`expires <time datetime=${time} title=${new Date(time).toLocaleString()}>${relativeTime(Date.now() + ms)}</time>`;
}

/**
 * Shows an exact time, for comparison with logs. The date is omitted if it is today.
 * @param {{time: string}} props
 */
export function Timestamp({ time }) {
    usePeriodicRender();
    const date = new Date(time);
    const isToday = date.toDateString() === new Date().toDateString();
    const text = isToday ? date.toLocaleTimeString() : date.toLocaleString();
    return html`<time datetime=${time} title=${relativeTime(time)}>${text}</time>`;
}
