// Shows a value, whether it is a string or an element of a collection: in full with a choice of formats, or briefly.
import { ErrorMessage, fieldOf } from "../base/components.js";
import { drafts } from "../base/drafts.js";
import { size } from "../base/format.js";
import { html, useEffect, useMemo, useState } from "../base/library.js";
import { fromBinary, toEscaped } from "./bytes.js";
import { compressionOf, decompress } from "./compression.js";
import { display, FORMATS } from "./formats.js";
import { readable } from "./redis.js";

/**
 * `format` is a key of FORMATS, or COMPRESSED.
 * @typedef {{format: string, text: string}} Input
 */

export const EMPTY = new Uint8Array();
const COMPRESSED = "compressed";
const DECOMPRESSED_BYTES_MAX = 1e6;
const PREVIEW_BYTES_MAX = 32000;
const PREVIEW_LENGTH_MAX = 600;
const PREVIEW_LINES_MAX = 12;
const SHORT_LENGTH_MAX = 40;

/** @param {FormData | URLSearchParams} data */
const inputOf = (data) => ({ format: fieldOf(data, "format"), text: fieldOf(data, "value") });

/**
 * Unedited text yields the original bytes, so saving does not reformat JSON.
 * @param {Input} input
 * @param {Bytes} original
 */
function bytesOf({ format, text }, original) {
    const parse = FORMATS[format]?.parse;
    return !parse || text === FORMATS[format].print(original) ? original : parse(text, original);
}

/**
 * Returns the bytes in a form's ValueField.
 * @param {FormData} data
 * @param {Bytes} original
 */
export const submittedBytes = (data, original) => bytesOf(inputOf(data), original);

/**
 * Both results are missing until the value is decompressed, and if it is not compressed.
 * @param {Bytes} bytes
 * @param {number} bytesMax
 */
function useDecompressed(bytes, bytesMax) {
    const [state, setState] = useState(/** @type {{output?: {bytes: Bytes, isCut: boolean}, error?: Error}} */ ({}));
    useEffect(() => {
        const name = compressionOf(bytes);
        if (name === null) return undefined;
        let isCurrent = true;
        decompress(bytes, bytesMax).then(
            (output) => isCurrent && setState({ output }),
            () => isCurrent && setState({ error: new Error(`This value starts like ${name}, but is not valid.`) }),
        );
        return () => {
            isCurrent = false;
            setState({});
        };
    }, [bytes]);
    return state;
}

/**
 * @param {string} format
 * @param {{bytes: Bytes, isCut: boolean}} [output]
 * @param {boolean} [readOnly]
 */
function noteOn(format, output, readOnly) {
    if (format === COMPRESSED && output?.isCut)
        return `Decompression stopped at the limit of ${size(DECOMPRESSED_BYTES_MAX)}. This is only the start.`;
    if (format === COMPRESSED && output)
        return `Decompressed to ${size(output.bytes.length)}. This format is read-only.`;
    if (readOnly) return null;
    if (format === "json") return "Saving keeps the value's own white space. To change that, use Text.";
    if (format === "hex") return "Saving ignores the ASCII column.";
    return format === "messagepack" && "This format is read-only.";
}

/**
 * A text area with a format selector, for use in a form. Switching the format converts the text.
 * @param {{bytes: Bytes, label?: string, draftId?: string, readOnly?: boolean, onFormatChange?: () => void}} props
 */
export function ValueField({ bytes, label = "Value", draftId, readOnly, onFormatChange }) {
    const compression = compressionOf(bytes);
    const best = useMemo(() => (compression ? { format: COMPRESSED, text: "" } : display(bytes)), [bytes]);
    const [input, setInput] = useState(() => {
        const draft = draftId === undefined ? undefined : drafts.get(draftId);
        return draft?.has("format") ? inputOf(draft) : best;
    });
    const [error, setError] = useState(/** @type {Error | null} */ (null));
    const { output, error: damage } = useDecompressed(bytes, DECOMPRESSED_BYTES_MAX);
    const decompressed = useMemo(() => output && display(output.bytes), [output]);
    /** @type {Record<string, string>} */
    const labels = compression ? { [COMPRESSED]: compression } : {};
    for (const [format, { label: name, parse }] of Object.entries(FORMATS))
        if (parse || format === best.format) labels[format] = name;
    /** @param {string} format */
    const switchTo = (format) => {
        try {
            const current = bytesOf(input, bytes);
            const isEditable = Boolean(FORMATS[format]?.parse);
            if (!isEditable && current !== bytes) throw new Error("Save or revert your changes first.");
            const text = isEditable ? FORMATS[format].print(current) : best.text;
            if (text === null) throw new Error(`This value cannot be displayed as ${labels[format]}.`);
            setInput({ format, text });
            onFormatChange?.();
            setError(null);
        } catch (thrown) {
            setError(thrown);
        }
    };
    const choices = Object.entries(labels).map(
        ([format, name]) => html`<label><input type="radio" name="format" value=${format}
            checked=${format === input.format} onChange=${() => switchTo(format)} /> ${name}</label>`,
    );
    const shown = (input.format === COMPRESSED && decompressed) || input;
    const note = noteOn(input.format, output, readOnly);
    // Switching the format is not an edit, so the selector's input events must not create a draft.
    return html`
        <fieldset class="choice" onInput=${(event) => event.stopPropagation()}><legend>Format</legend>${choices}</fieldset>
        <${ErrorMessage} error=${error ?? (input.format === COMPRESSED && damage)} />
        <label>${label} <textarea name="value" class=${`mono value ${shown.format}`} rows="10" spellcheck=${false}
            autocapitalize="off" readonly=${readOnly || !FORMATS[input.format]?.parse} value=${shown.text}
            onInput=${(event) => setInput({ ...input, text: event.currentTarget.value })}></textarea></label>
        ${note && html`<p class="quiet"><small>${note}</small></p>`}`;
}

/**
 * Returns whether a preview shows everything about a value, within one short line.
 * @param {string} binary
 */
export const isShort = (binary) => binary.length <= SHORT_LENGTH_MAX && /^(?![{[].*[\]}]$)[ -~]*$/.test(binary);

/** @param {string} text */
function clipped(text) {
    const start = text.slice(0, PREVIEW_LENGTH_MAX).split("\n", PREVIEW_LINES_MAX).join("\n");
    return start === text ? text : `${start} …`;
}

/**
 * The start of a value in its most readable format, for a table.
 * @param {{binary: string}} props
 */
export function Preview({ binary }) {
    const bytes = useMemo(() => fromBinary(binary.slice(0, PREVIEW_BYTES_MAX)), [binary]);
    const { output } = useDecompressed(bytes, PREVIEW_BYTES_MAX);
    const { format, text } = useMemo(() => {
        if (!output && binary.length > bytes.length) return { format: "text", text: readable(binary) };
        const shown = display(output?.bytes ?? bytes);
        return shown.format === "hex" ? { format: "escaped", text: toEscaped(output?.bytes ?? bytes) } : shown;
    }, [bytes, output]);
    const encodings = [output && compressionOf(bytes), format === "messagepack" && FORMATS[format].label];
    return html`${encodings.map((name) => name && html`<small class="state quiet">${name}</small>${" "}`)}${clipped(text)}`;
}
