// Small components that all views use.
import { drafts, useDraft } from "./drafts.js";
import { html, useEffect, useLayoutEffect, useRef, useState } from "./library.js";

/** @typedef {{error: Error | null, retry?: () => void}} ErrorProps */

/**
 * Shows an error, if there is one. Screen readers announce it when it appears.
 * @param {ErrorProps} props
 */
export function ErrorMessage({ error, retry }) {
    if (!error) return null;
    return html`<p class="error sentence" role="alert">
        ${error.message} ${retry && html`<button type="button" onClick=${retry}>Try again</button>`}
    </p>`;
}

/**
 * A placeholder for data that has not arrived. Shows the error if loading failed.
 * @param {ErrorProps} props
 */
export function Pending({ error, retry }) {
    if (error) return html`<${ErrorMessage} error=${error} retry=${retry} />`;
    return html`<p class="quiet" role="status">Loading…</p>`;
}

/**
 * Takes the place of something that a link names, but that does not exist.
 * @param {{title: string, href: string, children: Children}} props `href` and `children` make the link onwards
 */
export function NotFound({ title, href, children }) {
    return html`<p class="card notice" role="status"><strong>${title}</strong> <a href=${href}>${children}</a></p>`;
}

/**
 * The "Show more" button below a list. It is hidden if `load` is null.
 * @param {{load: (() => unknown) | null}} props
 */
export function ShowMore({ load }) {
    const [busy, setBusy] = useState(false);
    if (!load) return null;
    const onClick = async () => {
        setBusy(true);
        await load();
        setBusy(false);
    };
    return html`<p class="more"><button type="button" disabled=${busy} onClick=${onClick}>Show more</button></p>`;
}

/** Runs an asynchronous task, and tracks whether it is running and why it failed. */
function useTask() {
    const [busy, setBusy] = useState(false);
    const [error, setError] = useState(/** @type {Error | null} */ (null));
    // A second click can arrive before the next render.
    const isRunning = useRef(false);
    /** @param {() => Promise<unknown>} task */
    const run = async (task) => {
        if (isRunning.current) return;
        isRunning.current = true;
        setBusy(true);
        setError(null);
        try {
            await task();
        } catch (thrown) {
            setError(thrown);
        }
        isRunning.current = false;
        setBusy(false);
    };
    return { busy, error, run };
}

/**
 * Returns the text of a form field, or an empty string if the form has no such field.
 * @param {FormData | URLSearchParams} data
 * @param {string} name
 */
export const fieldOf = (data, name) => String(data.get(name) ?? "");

/** A form whose `submit` resolves to this value keeps its input. */
export const NOT_SUBMITTED = Symbol("not submitted");

/**
 * A form that allows one submission at a time and shows the error that `submit` throws. With a `draftId`, unsubmitted
 * input is saved as a draft and restored when the form is shown again.
 * @param {{submit: (data: FormData) => Promise<unknown>, draftId?: string, draftBase?: unknown, children: Children}} props
 */
export function Form({ submit, draftId, draftBase, children, ...attributes }) {
    const { busy, error, run } = useTask();
    const ref = useRef(/** @type {HTMLFormElement | null} */ (null));
    useDraft(ref, draftId, draftBase);
    // Browsers apply the attribute only while no other element has the focus, and only once per page.
    useLayoutEffect(() => {
        /** @type {HTMLElement | null | undefined} */
        const field = ref.current?.querySelector("[autofocus]");
        field?.focus();
    }, []);
    /** @param {Event & {currentTarget: HTMLFormElement}} event */
    const onSubmit = (event) => {
        event.preventDefault();
        const form = event.currentTarget;
        run(async () => {
            if ((await submit(new FormData(form))) === NOT_SUBMITTED) return;
            if (draftId !== undefined) drafts.delete(draftId);
            form.reset();
        });
    };
    /**
     * Ctrl+Enter submits the form, even from a text area.
     * @param {KeyboardEvent} event
     */
    const onKeyDown = (event) => {
        if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) ref.current?.requestSubmit();
    };
    return html`<form ...${attributes} ref=${ref} onSubmit=${onSubmit} onKeyDown=${onKeyDown} aria-busy=${busy}>
        ${children}
        <${ErrorMessage} error=${error} />
    </form>`;
}

/**
 * A button that runs an asynchronous action and shows the error if the action fails.
 * @param {{action: () => Promise<unknown>, children: Children}} props
 */
export function ActionButton({ action, children, ...attributes }) {
    const { busy, error, run } = useTask();
    return html`<button type="button" ...${attributes} disabled=${busy} onClick=${() => run(action)}>${children}</button>
        <${ErrorMessage} error=${error} />`;
}

/**
 * A read-only field with a button that copies its value.
 * @param {{label: string, value: string}} props
 */
export function CopyField({ label, value }) {
    const field = useRef(/** @type {HTMLInputElement | null} */ (null));
    const [copied, setCopied] = useState("");
    const copy = async () => {
        field.current?.select();
        // Browsers offer the clipboard API only on HTTPS and on localhost.
        if (navigator.clipboard) await navigator.clipboard.writeText(value);
        else if (!document.execCommand("copy")) return;
        setCopied(value);
    };
    return html`<div class="row fields">
        <label>${label} <input class="mono" ref=${field} readonly defaultValue=${value} onFocus=${(event) => event.currentTarget.select()} /></label>
        <${ActionButton} action=${copy} aria-live="polite">${copied === value ? "Copied" : "Copy"}<//>
    </div>`;
}

/**
 * An input for a search that is too slow for every keystroke. It starts on Enter, or when the input is cleared.
 * @param {{search: (text: string) => void}} props
 */
export function SearchInput({ search, ...attributes }) {
    return html`<input type="search" autocapitalize="off" spellcheck=${false} ...${attributes}
        onChange=${(event) => search(event.currentTarget.value)} onInput=${(event) => event.currentTarget.value || search("")} />`;
}

/**
 * A drop-down list. `options` maps each value to its label.
 * @param {{label: string, options: Record<string, string>, initial?: string}} props
 */
export function Select({ label, options, initial, ...attributes }) {
    return html`<label>${label} <select ...${attributes}>
        ${Object.entries(options).map(([value, text]) => html`<option key=${value} value=${value} defaultSelected=${value === initial}>${text}</option>`)}
    </select></label>`;
}

/**
 * A group of check boxes that share the form field `name`.
 * @param {{legend: string, name: string, values: string[], initial?: string}} props
 */
export function CheckBoxes({ legend, name, values, initial }) {
    return html`<fieldset class="choice"><legend>${legend}</legend>
        ${values.map((value) => html`<label key=${value}><input type="checkbox" name=${name} value=${value} defaultChecked=${value === initial} /> ${value}</label>`)}
    </fieldset>`;
}

/**
 * `verb` is the label of the confirmation button.
 * @typedef {{title: string, verb: string, danger?: boolean, action: (data: FormData) => Promise<unknown>,
 *     onClose: () => void, children: Children}} ConfirmProps
 */

/**
 * A modal dialog. It opens when it is mounted, and Escape closes it. `content` gets the function that closes it.
 * @param {{title: string, onClose: () => void, content: (close: () => void) => Children}} props
 */
export function Dialog({ title, onClose, content }) {
    const dialog = useRef(/** @type {HTMLDialogElement | null} */ (null));
    useEffect(() => {
        dialog.current?.showModal();
    }, []);
    // The browser delivers `close` only with the next frame. By then, the user may have opened the dialog again.
    const close = () => {
        const element = dialog.current;
        if (element === null) return;
        dialog.current = null;
        // Closing the dialog before it is unmounted makes the browser restore the previous focus.
        element.close();
        onClose();
    };
    /**
     * Escape cancels the dialog. A file input also emits this event, when its picker is dismissed.
     * @param {Event} event
     */
    const onCancel = (event) => event.target === event.currentTarget && close();
    return html`<dialog ref=${dialog} aria-labelledby="dialog-title" onCancel=${onCancel} onClose=${close}>
        <h2 id="dialog-title">${title}</h2>${content(close)}
    </dialog>`;
}

/**
 * A dialog that runs `action` after the user confirms. Only the button Cancel discards the draft of its form.
 * @param {ConfirmProps & {disabled?: boolean, draftId?: string, draftBase?: unknown}} props
 */
export function Confirm({ title, children, verb, danger, disabled = false, draftId, draftBase, action, onClose }) {
    /** @param {() => void} close */
    const content = (close) => {
        const discard = () => {
            if (draftId !== undefined) drafts.delete(draftId);
            close();
        };
        /** @param {FormData} data */
        const submit = async (data) => ((await action(data)) === NOT_SUBMITTED ? NOT_SUBMITTED : discard());
        return html`<${Form} ...${{ submit, draftId, draftBase }}>
            ${children}
            <p class="row end">
                <button type="button" onClick=${discard}>Cancel</button>
                <button type="submit" disabled=${disabled} class=${danger ? "danger" : "primary"}>${verb}</button>
            </p>
        <//>`;
    };
    return html`<${Dialog} ...${{ title, onClose, content }} />`;
}

/**
 * A button for a destructive action, which runs after the user has confirmed it in a dialog. `label` is the text of the
 * button, and `name` is its accessible name if the text alone is ambiguous.
 * @param {Omit<ConfirmProps, "onClose"> & {label?: string, name?: string}} props
 */
export function ConfirmButton({ label, name, children, ...dialog }) {
    const [isOpen, setOpen] = useState(false);
    return html`<button type="button" class="plain" aria-label=${name} onClick=${() => setOpen(true)}>${label ?? dialog.verb}</button>
        ${isOpen && html`<${Confirm} ...${dialog} danger onClose=${() => setOpen(false)}>${children}<//>`}`;
}
