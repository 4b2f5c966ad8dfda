// Keeps the unsubmitted contents of forms. Drafts are saved in local storage, because a phone discards tabs without
// warning. The values of keys may be secret, so their drafts stay in memory, and the browser asks before it drops them.
import { useLayoutEffect } from "./library.js";
import { urlOf } from "./url.js";

const PREFIX = `brusio draft ${urlOf("/")} `;

/** @type {Map<string, URLSearchParams>} */
const unsaved = new Map();

const savedIds = () =>
    Object.keys(localStorage).flatMap((key) => (key.startsWith(PREFIX) ? key.slice(PREFIX.length) : []));

export const drafts = {
    keys: () => [...unsaved.keys(), ...savedIds()],
    hasUnsaved: () => unsaved.size > 0,
    /** @param {string} id */
    has: (id) => drafts.get(id) !== undefined,
    /** @param {string} id */
    get(id) {
        const saved = localStorage.getItem(PREFIX + id);
        return unsaved.get(id) ?? (saved === null ? undefined : new URLSearchParams(saved));
    },
    /**
     * @param {string} id
     * @param {FormData} data
     */
    set(id, data) {
        const draft = new URLSearchParams([...data].map(([name, value]) => [name, String(value)]));
        unsaved.set(id, draft);
        if (id.startsWith("key ")) return;
        try {
            localStorage.setItem(PREFIX + id, String(draft));
            unsaved.delete(id);
        } catch {
            // The storage is full, so the draft stays in memory.
        }
    },
    /** @param {string} id */
    delete(id) {
        unsaved.delete(id);
        localStorage.removeItem(PREFIX + id);
    },
    clear() {
        for (const id of drafts.keys()) drafts.delete(id);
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
 */
export function useDraft(ref, id) {
    useLayoutEffect(() => {
        const form = ref.current;
        if (!form || id === undefined) return undefined;
        const draft = drafts.get(id);
        if (draft) restore(form, draft);
        const save = () => drafts.set(id, new FormData(form));
        form.addEventListener("input", save);
        return () => {
            form.removeEventListener("input", save);
            // A render may have changed the fields since the last input event.
            if (drafts.has(id)) save();
        };
    }, [id]);
}
