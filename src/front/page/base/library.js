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

/** @type {(strings: TemplateStringsArray, ...values: TemplateValue[]) => Children} */
export const html = htm.bind(h);
