// State that outlives a view, but not the browser tab or the user's session. It can hold secrets, so none of it goes to
// the device's permanent storage.
import { urlOf } from "./url.js";

const PREFIX = `brusio ${urlOf("/")} `;

/** @type {Map<string, unknown>} */
const memory = new Map();

/**
 * Returns the same object for a name until the page is reloaded. The caller may change the object.
 * @template {object} T
 * @param {string} name
 * @param {() => T} create
 */
export function remembered(name, create) {
    if (!memory.has(name)) memory.set(name, create());
    return /** @type {T} */ (memory.get(name));
}

/**
 * Returns the lines that `saveLines` has stored. They survive a reload.
 * @param {string} name
 * @returns {string[]}
 */
export const savedLines = (name) => JSON.parse(sessionStorage.getItem(PREFIX + name) ?? "[]");

/**
 * @param {string} name
 * @param {string[]} lines
 */
export function saveLines(name, lines) {
    try {
        sessionStorage.setItem(PREFIX + name, JSON.stringify(lines));
    } catch {
        // The storage is full, so a reload restores the previous lines.
    }
}

export function forgetTabState() {
    memory.clear();
    for (const key of Object.keys(sessionStorage)) if (key.startsWith(PREFIX)) sessionStorage.removeItem(key);
}
