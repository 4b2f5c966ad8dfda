// State that outlives a view, but not a reload or the user's session. It can hold secrets, so none of it goes to the
// browser's storage.

/** @type {Map<string, unknown>} */
const memory = new Map();

/**
 * Returns the same object for a name until it is forgotten. The caller may change the object.
 * @template {object} T
 * @param {string} name
 * @param {() => T} create
 */
export function remembered(name, create) {
    if (!memory.has(name)) memory.set(name, create());
    return /** @type {T} */ (memory.get(name));
}

/** Forgets the objects whose names start with `start`. */
export function forgetTabState(start = "") {
    for (const name of memory.keys()) if (name.startsWith(start)) memory.delete(name);
}
