// The dialogs that add, edit and remove an item of a collection.
/** @import {KeyChange} from "./actions.js" */
/** @import {Side} from "./conflict.js" */
/** @import {CollectionType, Item} from "./items.js" */
import { fieldOf } from "../base/components.js";
import { html } from "../base/library.js";
import { fromBinary, parseName, toBinary } from "./bytes.js";
import { OF_KEY } from "./conflict.js";
import { cellsOf } from "./items.js";
import { readable } from "./redis.js";
import { describeTtl } from "./ttl.js";
import { EMPTY, submittedBytes, ValueField } from "./viewer.js";
import { hasType } from "./write.js";

/** @param {string} binary */
export const labelOf = (binary) => readable(binary, 80);

/**
 * The form field for a part of an item, with the bytes that it starts with.
 * @param {string} label
 * @param {string} draftId
 */
export function inputFor(label, draftId, bytes = EMPTY) {
    if (label === "Value") return html`<${ValueField} key=${label} bytes=${bytes} draftId=${draftId} />`;
    return html`<label key=${label}>${label} <input name=${label} class="mono" autocapitalize="off" autocomplete="off"
        spellcheck=${false} required=${label === "Score"} defaultValue=${toBinary(bytes)} /></label>`;
}

/**
 * Returns the binary string in such a field.
 * @param {FormData} data
 * @param {string} label
 */
export const submittedInput = (data, label, original = EMPTY) =>
    label === "Value" ? toBinary(submittedBytes(data, original)) : parseName(fieldOf(data, label));

/** @type {(type: CollectionType, opened: KeyState) => KeyChange<KeyState>} */
export const addition = ({ noun, inputs, add, isAbsent }, opened) => ({
    ...OF_KEY,
    name: "add",
    title: `Add ${noun}`,
    verb: "Add",
    overrule: "Add it anyway",
    seen: opened,
    fields: (draftId) => inputs.map((label) => inputFor(label, draftId)),
    plan({ key }, seen, data) {
        const values = inputs.map((label) => submittedInput(data, label));
        const refusal = `This ${noun} already exists.`;
        const conditions = [hasType(key, seen.type), ...(isAbsent ? [{ ...isAbsent(key, values[0]), refusal }] : [])];
        return { conditions, commands: [add(key, values)] };
    },
    mine: (seen) => ({
        note: seen.etag === null ? `Create the key again with this ${noun}, without a TTL.` : `Add this ${noun}.`,
    }),
});

/**
 * @param {CollectionType} type
 * @param {Item} item
 * @returns {Side}
 */
function sideOf({ noun, locate }, { name, value, ttlMs, isMissing }) {
    if (isMissing) return { note: `The ${noun} was removed.` };
    if (locate) return { value, note: `The list has changed. Index ${name} now holds this value.` };
    return { value, note: ttlMs === undefined ? undefined : describeTtl(null, Math.ceil(ttlMs / 1000)) };
}

/** @type {(type: CollectionType, opened: Item) => KeyChange<Item>} */
export function modification(type, opened) {
    const bytes = fromBinary(opened.value ?? "");
    /** @param {FormData} data */
    const entered = (data) => submittedInput(data, type.columns[1], bytes);
    return {
        // Another element can take an index.
        name: `edit ${opened.name} ${type.locate ? opened.value : ""}`,
        title: `Edit ${type.noun} ${labelOf(opened.name)}`,
        verb: "Save",
        overrule: "Save mine",
        seen: opened,
        fields: (draftId) => inputFor(type.columns[1], draftId, bytes),
        plan: ({ key }, seen, data, id) =>
            entered(data) === seen.value ? null : type.change(key, seen, entered(data), id),
        reread: type.reread,
        theirs: (seen) => sideOf(type, seen),
        mine: (seen, data) => ({
            value: entered(data),
            note: seen.isMissing ? `Saving adds the ${type.noun} again.` : undefined,
        }),
    };
}

/** @type {(type: CollectionType, opened: Item) => KeyChange<Item>} */
export const removal = (type, opened) => ({
    name: "remove",
    title: `Remove this ${type.noun}?`,
    verb: "Remove",
    overrule: "Remove it anyway",
    danger: true,
    seen: opened,
    fields: () => html`<pre>${cellsOf(opened).map(labelOf).join("\n")}</pre>`,
    plan: ({ key }, seen, _, id) => (seen.isMissing ? null : type.change(key, seen, null, id)),
    reread: type.reread,
    theirs: (seen) => sideOf(type, seen),
    mine: () => ({ note: `Remove the ${type.noun}.` }),
});
