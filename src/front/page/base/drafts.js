// Keeps the unsubmitted contents of forms while the user visits other views. Drafts are held in memory only, because
// values may be secret. The browser asks for confirmation before it closes or reloads a tab that has drafts.
import { useLayoutEffect } from "./library.js";

/** @type {Map<string, FormData>} */
export const drafts = new Map();

addEventListener("beforeunload", (event) => {
    if (drafts.size > 0) event.preventDefault();
});

/**
 * @param {HTMLFormElement} form
 * @param {FormData} draft
 */
function restore(form, draft) {
    for (const [name, value] of draft) {
        const field = /** @type {HTMLInputElement | RadioNodeList | null} */ (form.elements.namedItem(name));
        if (field) field.value = String(value);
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
