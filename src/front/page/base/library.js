// Re-exports Preact, and defines the `html` template tag. Interpolated strings become text nodes, never markup.
import htm from "../vendor/htm.js";
import { h } from "../vendor/preact.js";

export {
    useCallback,
    useContext,
    useEffect,
    useId,
    useLayoutEffect,
    useMemo,
    useRef,
    useState,
} from "../vendor/hooks.js";
export { createContext, render } from "../vendor/preact.js";

const BIDI_CONTROL = /[\u202a-\u202e\u2066-\u2069]/g;

/**
 * Shows bidirectional controls as code points, so that they cannot make "gpj.exe" read as "exe.jpg". This is the rule
 * of src/app/annotations/safe_text.h.
 * @param {string} text
 */
export const safeText = (text) =>
    text.replace(BIDI_CONTROL, (control) => `[U+${control.charCodeAt(0).toString(16).toUpperCase()}]`);

/**
 * @param {Children} child
 * @returns {Children}
 */
function safeChild(child) {
    if (Array.isArray(child)) return child.map(safeChild);
    return typeof child === "string" ? safeText(child) : child;
}

/** @type {(strings: TemplateStringsArray, ...values: TemplateValue[]) => Children} */
export const html = htm.bind((type, props, ...children) => h(type, props, ...children.map(safeChild)));
