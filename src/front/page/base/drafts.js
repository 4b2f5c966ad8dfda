// Keeps the unsubmitted contents of forms, each with its *base*: what the draft belongs to, as the user saw it when
// typing began. Drafts of notes are saved in local storage, because a phone discards tabs without warning. All others
// may hold secrets, so they stay in memory, and the browser asks before it drops them.
import { useLayoutEffect, useRef } from "./library.js";
import { urlOf } from "./url.js";

const PREFIX = `brusio draft ${urlOf("/")} `;
const SAVED_IDS = /^(note|add|add-to|reply|edit|display) /;
// In local storage, the base is a further field.
const BASE_FIELD = "draft base";

/** @type {Map<string, {fields: URLSearchParams, base: unknown}>} */
const unsaved = new Map();

const savedIds = () =>
    Object.keys(localStorage).flatMap((key) => (key.startsWith(PREFIX) ? key.slice(PREFIX.length) : []));

for (const id of savedIds()) if (!SAVED_IDS.test(id)) localStorage.removeItem(PREFIX + id);

/** @param {string} id */
function read(id) {
    const saved = localStorage.getItem(PREFIX + id);
    if (unsaved.has(id) || saved === null) return unsaved.get(id);
    const fields = new URLSearchParams(saved);
    return { fields, base: JSON.parse(fields.get(BASE_FIELD) ?? "null") ?? undefined };
}

/** @param {HTMLFormElement} form */
const fieldsOf = (form) => new URLSearchParams([...new FormData(form)].map(([name, value]) => [name, String(value)]));

/**
 * @param {string} id
 * @param {URLSearchParams} fields
 * @param {unknown} base
 */
function write(id, fields, base = null) {
    unsaved.set(id, { fields, base });
    if (!SAVED_IDS.test(id)) return;
    try {
        localStorage.setItem(PREFIX + id, String(new URLSearchParams([...fields, [BASE_FIELD, JSON.stringify(base)]])));
        unsaved.delete(id);
    } catch {
        // The storage is full, so the draft stays in memory.
    }
}

export const drafts = {
    /** Returns the ids that start with `start`. */
    keys: (start = "") => [...new Set([...unsaved.keys(), ...savedIds()])].filter((id) => id.startsWith(start)),
    hasUnsaved: () => unsaved.size > 0,
    /** @param {string} id */
    has: (id) => read(id) !== undefined,
    /** @param {string} id */
    get: (id) => read(id)?.fields,
    /**
     * @template Base
     * @param {string} id
     * @returns {Base | undefined}
     */
    baseOf: (id) => read(id)?.base ?? undefined,
    /**
     * Moves the drafts whose ids start with `from`, so that they start with `to`.
     * @param {string} from
     * @param {string} to
     */
    move(from, to) {
        for (const id of drafts.keys(from)) {
            const draft = read(id);
            drafts.delete(id);
            if (draft) write(to + id.slice(from.length), draft.fields, draft.base);
        }
    },
    /** @param {string} id */
    delete(id) {
        unsaved.delete(id);
        localStorage.removeItem(PREFIX + id);
    },
    /** Deletes the drafts whose ids start with `start`. */
    clear(start = "") {
        for (const id of drafts.keys(start)) drafts.delete(id);
    },
};

addEventListener("beforeunload", (event) => {
    if (drafts.hasUnsaved()) event.preventDefault();
});

/**
 * @param {HTMLFormElement} form
 * @param {URLSearchParams} draft
 */
function restore(form, draft) {
    for (const [name, value] of draft) {
        const field = /** @type {HTMLInputElement | RadioNodeList | null} */ (form.elements.namedItem(name));
        if (field) field.value = value;
    }
}

/**
 * Restores a form's draft when the form is mounted, and saves the form on every input.
 * @param {{current: HTMLFormElement | null}} ref
 * @param {string} [id] identifies the draft; a form without an id keeps no draft
 * @param {unknown} [base]
 */
export function useDraft(ref, id, base) {
    const latestBase = useRef(base);
    latestBase.current = base;
    useLayoutEffect(() => {
        const form = ref.current;
        if (!form || id === undefined) return undefined;
        const draft = drafts.get(id);
        const untouched = draft ? null : String(fieldsOf(form));
        if (draft) restore(form, draft);
        const save = () => {
            const fields = fieldsOf(form);
            if (String(fields) === untouched) drafts.delete(id);
            else write(id, fields, latestBase.current);
        };
        form.addEventListener("input", save);
        return () => {
            form.removeEventListener("input", save);
            // A render may have changed the fields since the last input event.
            if (drafts.has(id)) save();
        };
    }, [id]);
}
