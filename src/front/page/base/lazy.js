// Lazy loading of views. A view's modules are fetched shortly after the page has loaded, or on first use.
import { Pending } from "./components.js";
import { html, useEffect, useState } from "./library.js";

const PREFETCH_DELAY_MS = 500;
const LOAD_ERROR = new Error("This view failed to load. Reload the page, or open another node's page.");

/**
 * Returns a component that renders the view once `load` has fetched it.
 * @template {object} Props
 * @param {() => Promise<(props: Props) => Children>} load
 * @param {Promise<void>} isWanted the view is not fetched in advance before this resolves
 * @returns {(props: Props) => Children}
 */
export function lazy(load, isWanted = Promise.resolve()) {
    /** @typedef {(props: Props) => Children} View */
    /** @type {Promise<View> | null} */
    let loading = null;
    /** @type {View | null} */
    let Loaded = null;
    const start = async () => {
        loading ??= load();
        try {
            Loaded = await loading;
        } catch {
            loading = null; // The next call retries.
        }
    };
    addEventListener("load", () => isWanted.then(() => setTimeout(start, PREFETCH_DELAY_MS)));
    return function Lazy(props) {
        const [isSettled, setSettled] = useState(false);
        // Always render again, even if the view is already loaded: it may have finished loading after the last render.
        useEffect(() => {
            start().then(() => setSettled(true));
        }, []);
        if (Loaded) return html`<${Loaded} ...${props} />`;
        return html`<${Pending} error=${isSettled ? LOAD_ERROR : null} />`;
    };
}
