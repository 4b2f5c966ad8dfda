// Sends a change, and shows the other client's version beside the user's if the node reports a conflict.
/** @import {Target} from "./items.js" */
/** @import {Write} from "./write.js" */
import { count, size } from "../base/format.js";
import { html, useLayoutEffect, useRef, useState } from "../base/library.js";
import { fromBinary, percentEncode, toBinary } from "./bytes.js";
import { display } from "./formats.js";
import { TYPES } from "./items.js";
import { readKey } from "./record.js";
import { describeTtl } from "./ttl.js";
import { write } from "./write.js";

/**
 * One of the two versions in a conflict. `value` is a binary string.
 * @typedef {{value?: string, note?: string}} Side
 */

/**
 * A change that the user makes to something of the type `Seen`. `plan` gets what the user has seen last, which after a
 * conflict is the other client's version. It returns null if there is nothing to write.
 * @template Seen
 * @typedef {{seen: Seen, plan: (target: Target, seen: Seen, data: FormData, id: string) => Write | null,
 *     reread: (target: Target, seen: Seen) => Promise<Seen>, theirs: (seen: Seen) => Side,
 *     mine: (seen: Seen, data: FormData) => Side}} Edit
 */

/** @param {KeyState} state */
function contentsOf({ type, size: bytes = 0, count: items = 0 }) {
    if (type === "string") return `A string of ${size(bytes)}`;
    return `${TYPES[type].label} with ${count(items, TYPES[type].noun)}`;
}

/** The parts of an Edit that concerns a whole key. */
export const OF_KEY = {
    /** @param {Target} target */
    reread: ({ keyspace, key }) => readKey(keyspace, percentEncode(fromBinary(key))),
    /** @type {(state: KeyState) => Side} */
    theirs(state) {
        if (state.etag === null) return { note: "The key was deleted, or has expired." };
        if (state.bytes) return { value: toBinary(state.bytes), note: describeTtl(state.expires) };
        return { note: `${contentsOf(state)} · ${describeTtl(state.expires)}` };
    },
};

/** @param {Side & {title: string}} props */
function Version({ title, value, note }) {
    return html`<li class="card"><h3>${title}</h3>
        ${value !== undefined && html`<pre tabindex="0">${display(fromBinary(value)).text || html`<em>empty</em>`}</pre>`}
        ${note && html`<p class="quiet">${note}</p>`}</li>`;
}

/** @param {{theirs: Side, mine: Side}} props */
function Conflict({ theirs, mine }) {
    const section = useRef(/** @type {HTMLElement | null} */ (null));
    useLayoutEffect(() => {
        section.current?.closest("form")?.scrollIntoView({ block: "end" });
    }, [theirs]);
    return html`<div class="conflict" ref=${section}>
        <p class="warning" role="alert">Another client has changed this key since you opened it. Nothing was written.</p>
        <ul class="cards" aria-label="Conflicting versions"><${Version} title="Theirs" ...${theirs} /><${Version} title="Yours" ...${mine} /></ul>
    </div>`;
}

/**
 * `submit` resolves to the write that was applied, to null if there was nothing to write, and to false after a conflict.
 * `conflict` then shows both versions, and the next submission replaces the other client's version.
 * @template Seen
 * @param {Target} target
 * @param {Edit<Seen>} edit
 * @param {string} id identifies the form, as `write` requires
 */
export function useEdit(target, edit, id) {
    const [found, setFound] = useState(/** @type {{seen: Seen, theirs: Side, mine: Side} | null} */ (null));
    /** @param {FormData} data */
    const submit = async (data) => {
        const seen = found?.seen ?? edit.seen;
        const planned = edit.plan(target, seen, data, id);
        if (planned === null || (await write(target, planned, id))) return planned;
        const current = await edit.reread(target, seen);
        setFound({ seen: current, theirs: edit.theirs(current), mine: edit.mine(current, data) });
        return false;
    };
    return { submit, conflict: found && html`<${Conflict} theirs=${found.theirs} mine=${found.mine} />` };
}
