// The dialog that deletes all keys with a prefix. It counts them first, and deletes only after a confirmation.
/** @import {UsageReport} from "./usage.js" */
import { Dialog, ErrorMessage } from "../base/components.js";
import { errorOfReply } from "../base/errors.js";
import { count, size } from "../base/format.js";
import { html, useEffect, useRef, useState } from "../base/library.js";
import { binaryField, fromBinary, fullName, nameText, parseName, shortName } from "./bytes.js";
import { call, literalGlob, pipeline } from "./redis.js";
import { emptyReport, forgetReports, measure, repeatWithPauses } from "./usage.js";

/**
 * `deleted` is present once the deletion has started. `isRunning` applies to the count or to the deletion.
 * @typedef {{prefix: string, report: UsageReport, deleted?: number, isRunning: boolean, isStopped?: boolean,
 *     error?: Error}} Purge
 */

const BATCH_KEYS = 500;
const EXAMPLES = 5;

/**
 * @param {string} keyspace
 * @param {Purge} purge
 * @param {AbortSignal} signal
 * @param {() => void} onProgress
 */
function deleteKeys(keyspace, purge, signal, onProgress) {
    const pattern = `${literalGlob(purge.prefix)}*`;
    let cursor = "0";
    purge.deleted = 0;
    const step = async () => {
        const started = performance.now();
        /** @type {[string, string[]]} */
        const [next, keys] = await call(keyspace, ["SCAN", cursor, "MATCH", pattern, "COUNT", BATCH_KEYS]);
        signal.throwIfAborted();
        // The request is not aborted, so that the count stays exact after a stop.
        const commands = keys.map((key) => ["UNLINK", key]);
        forgetReports();
        const replies = await pipeline(keyspace, commands);
        purge.deleted = (purge.deleted ?? 0) + replies.filter((reply) => reply === 1n).length;
        const error = replies.find((reply) => reply instanceof Error);
        if (error) throw errorOfReply(error);
        cursor = next;
        return cursor === "0" ? null : performance.now() - started;
    };
    return repeatWithPauses(step, signal, onProgress);
}

/** @param {{keyspace: string, purge: Purge}} props */
function PurgeStatus({ keyspace, purge: { prefix, report, deleted, isRunning, isStopped } }) {
    const { keys, bytes } = report.total;
    if (deleted !== undefined && isRunning)
        return html`<label>Deleted ${count(deleted, "key")} so far <progress max=${keys} value=${deleted} /></label>`;
    if (deleted !== undefined)
        return html`<p>${isStopped ? `The deletion stopped after ${count(deleted, "key")}.` : `Deleted ${count(deleted, "key")}.`}</p>`;
    if (isRunning)
        return html`<label>Counted ${count(keys, "key")} so far <progress value=${report.progress} /></label>`;
    if (isStopped) return null;
    if (keys === 0) return html`<p>No keys have this prefix.</p>`;
    const examples = report.largest.slice(0, EXAMPLES).map((key) => shortName(fromBinary(binaryField(key, "key"))));
    return html`<p>The keyspace ${keyspace} has <strong>${count(keys, "key")}</strong> (${size(bytes)}) with the prefix <code>${fullName(fromBinary(prefix))}</code>. The largest are:</p>
        <pre>${examples.join("\n")}</pre>
        <p>The deletion cannot be undone. It can also remove keys that get this prefix in the meantime.</p>`;
}

/** @param {{keyspace: string, prefix: string, onChanged: () => void, close: () => void}} props */
function PurgeForm({ keyspace, prefix, onChanged, close }) {
    const [text, setText] = useState(nameText(prefix));
    const [purge, setPurge] = useState(/** @type {Purge | null} */ (null));
    const controller = useRef(new AbortController());
    useEffect(() => () => controller.current.abort(), []);
    /** @type {(state: Purge, task: (signal: AbortSignal, update: () => void) => Promise<void>) => Promise<void>} */
    const start = async (state, task) => {
        controller.current = new AbortController();
        const { signal } = controller.current;
        const update = () => setPurge({ ...state });
        const running = task(signal, update);
        update();
        await running.catch((error) =>
            Object.assign(state, { isStopped: true, error: signal.aborted ? undefined : error }),
        );
        state.isRunning = false;
        update();
    };
    /** @param {Event} event */
    const onCount = (event) => {
        event.preventDefault();
        if (purge?.isRunning) return;
        const state = { prefix: parseName(text), report: emptyReport(), isRunning: true };
        start(state, (signal, update) => measure(state.report, { keyspace, prefix: state.prefix }, signal, update));
    };
    /** @param {Purge} counted */
    const onDelete = (counted) => {
        const state = { ...counted, isRunning: true };
        start(state, (signal, update) => deleteKeys(keyspace, state, signal, update)).then(onChanged);
    };
    /** @param {FieldEvent} event */
    const onInput = (event) => {
        setText(event.currentTarget.value);
        setPurge(null);
    };
    const keys =
        purge && !purge.isRunning && !purge.isStopped && purge.deleted === undefined ? purge.report.total.keys : 0;
    return html`<form class="row fields" onSubmit=${onCount}>
            <label>Prefix <input class="mono" required autocapitalize="off" autocomplete="off" spellcheck=${false}
                readonly=${purge?.isRunning} value=${text} onInput=${onInput} /></label>
            <button>Count</button>
        </form>
        <div role="status">${purge && html`<${PurgeStatus} keyspace=${keyspace} purge=${purge} />`}</div>
        <${ErrorMessage} error=${purge?.error} />
        <p class="row end">
            <button type="button" onClick=${purge?.isRunning ? () => controller.current.abort() : close}>${purge?.isRunning ? "Stop" : "Close"}</button>
            ${purge && keys > 0 && html`<button type="button" class="danger" onClick=${() => onDelete(purge)}>Delete ${count(keys, "key")}</button>`}
        </p>`;
}

/**
 * `prefix` is the binary string that the dialog suggests.
 * @param {{keyspace: string, prefix: string, onChanged: () => void}} props
 */
export function PurgeButton(props) {
    const [isOpen, setOpen] = useState(false);
    /** @param {() => void} close */
    const content = (close) => html`<${PurgeForm} ...${props} close=${close} />`;
    return html`<button type="button" onClick=${() => setOpen(true)}>Delete a prefix</button>
        ${isOpen && html`<${Dialog} title="Delete all keys with a prefix" content=${content} onClose=${() => setOpen(false)} />`}`;
}
