// The value of a key: read, changed only over the version that was read, deleted.
import { html, useCallback, useEffect, useState } from "../base/library.js";
import { Action, Confirm, Form, Problem, Waiting } from "../base/parts.js";
import { go } from "../base/place.js";
import { count, size, When } from "../base/words.js";
import { urlOf } from "../base/url.js";
import { encode, fromText, keyName } from "./bytes.js";
import { bestForm, FORMS } from "./forms.js";
import { pathOf, read, readIfThere, remove, write } from "./record.js";

const MISMATCH = 412;
const MINUTE = 60;
const LIFETIMES = [
    [MINUTE, "a minute"],
    [60 * MINUTE, "an hour"],
    [24 * 60 * MINUTE, "a day"],
    [30 * 24 * 60 * MINUTE, "30 days"],
];

/** What the key has stays, unless another one is chosen. */
function Lifetime({ expires }) {
    return html`<label>Keep it for
        <select name="lifetime">
            ${expires && html`<option value="same">as long as before, until ${new Date(expires).toLocaleString()}</option>`}
            <option value="">good</option>
            ${LIFETIMES.map(([seconds, words]) => html`<option value=${seconds}>${words}</option>`)}
        </select>
    </label>`;
}

function secondsOf(choice, expires) {
    if (choice === "same") return Math.max(1, Math.ceil((new Date(expires).getTime() - Date.now()) / 1000));
    return choice ? Number(choice) : null;
}

/** What was typed as bytes: those that were there, to the last one, where their text was not changed. */
function typed(form, text, bytes) {
    return text === FORMS[form].show(bytes) ? bytes : FORMS[form].read(text);
}

/** A field for bytes in a form that one chooses; changing the form keeps what was typed. */
function Value({ bytes, onForm }) {
    const [form, setForm] = useState(() => bestForm(bytes));
    const [text, setText] = useState(() => FORMS[form].show(bytes));
    const [problem, setProblem] = useState(null);
    const turn = (next) => {
        try {
            const shown = FORMS[next].show(typed(form, text, bytes));
            if (shown === null) throw new Error(`These bytes cannot be shown as ${FORMS[next].name}.`);
            setForm(next);
            setText(shown);
            onForm(next);
            setProblem(null);
        } catch (error) {
            setProblem(error);
        }
    };
    const choice = ([name, each]) => html`<label>
        <input type="radio" name="form" value=${name} checked=${name === form} onChange=${() => turn(name)} /> ${each.name}</label>`;
    return html`
        <fieldset class="choice"><legend>Shown as</legend>${Object.entries(FORMS).map(choice)}</fieldset>
        <${Problem} problem=${problem} />
        <label>Value <textarea name="value" class="mono" rows="10" spellcheck=${false} value=${text}
            onInput=${(event) => setText(event.currentTarget.value)}></textarea></label>`;
}

function typedIn(data, bytes) {
    return typed(data.get("form"), data.get("value"), bytes);
}

function Conflicts({ record, keep }) {
    if (record.conflicts.length === 0) return null;
    const version = (each) => {
        const form = bestForm(each.bytes);
        return html`<li class="card"><pre>${FORMS[form].show(each.bytes)}</pre>
            <${Action} act=${() => keep(each)}>Keep this one<//></li>`;
    };
    return html`<section class="versions">
        <p><strong>${count(record.conflicts.length + 1, "version")}</strong>, written at different places without knowing of
            each other. Keep one, or save another value in place of all:</p>
        <ul class="beside">${[record, ...record.conflicts].map(version)}</ul>
    </section>`;
}

function Newer({ record }) {
    const form = record.bytes && bestForm(record.bytes);
    return html`<div class="card" role="status"><p><strong>There now:</strong> ${record.tag === null && "nothing, it was deleted"}</p>
        ${form && html`<pre>${FORMS[form].show(record.bytes)}</pre>`}</div>`;
}

function Change({ keyspace, name, record, again, changed }) {
    const [removing, setRemoving] = useState(false);
    const [said, setSaid] = useState(null);
    const [newer, setNewer] = useState(null);
    // What somebody else has written meanwhile is shown first, and replaced only by whoever has seen it.
    const put = async (bytes, seconds) => {
        try {
            await write(keyspace, name, bytes, (newer ?? record).tag, seconds);
        } catch (error) {
            if (error.status !== MISMATCH) throw error;
            setNewer(await readIfThere(keyspace, name));
            throw new Error("Somebody has changed it since you read it. Saving again replaces what is there now.");
        }
        setNewer(null);
        setSaid("Saved.");
        again();
        changed();
    };
    const submit = (data) => put(typedIn(data, record.bytes), secondsOf(data.get("lifetime"), record.expires));
    const keep = (version) => put(version.bytes, secondsOf(version.expires ? "same" : "", version.expires));
    const drop = async () => {
        await remove(keyspace, name, (newer ?? record).tag);
        changed();
        go("keys", keyspace.name);
    };
    return html`
        <${Conflicts} record=${record} keep=${keep} />
        <${Form} key=${record.tag} submit=${submit}>
            <${Value} bytes=${record.bytes} onForm=${() => setSaid(null)} />
            <${Lifetime} expires=${record.expires} />
            ${newer && html`<${Newer} record=${newer} />`}
            <p class="row"><button class="first">Save</button>
                <button type="button" onClick=${() => setRemoving(true)}>Delete</button>
                <a href=${urlOf(pathOf(keyspace.name, name))} download=${keyName(name)}>Download</a>
                <span role="status">${said}</span></p>
        <//>
        ${
            removing &&
            html`<${Confirm} title="Delete this key?" verb="Delete" danger act=${drop} close=${() => setRemoving(false)}>
            <p>${keyName(name)} goes from every copy of ${keyspace.name}, unless somebody has changed it since you read it.</p>
        <//>`
        }`;
}

/** Too large for a field. */
function Large({ keyspace, name, record }) {
    return html`<p>The value has ${size(record.size)}, which is too much to show.${" "}
        <a href=${urlOf(pathOf(keyspace.name, name))} download=${keyName(name)}>Download it</a></p>`;
}

export function Editor({ keyspace, name, changed }) {
    const [record, setRecord] = useState(null);
    const [problem, setProblem] = useState(null);
    const load = useCallback(() => {
        read(keyspace, name).then(
            (found) => {
                setRecord(found);
                setProblem(null);
            },
            (refusal) => setProblem(refusal),
        );
    }, [keyspace.name, name]);
    useEffect(load, [load]);
    const Shown = record?.bytes ? Change : Large;
    return html`<section aria-labelledby="key">
        <h2 id="key">${keyName(name)}</h2>
        <${Problem} problem=${problem} again=${load} />
        ${record === null && !problem && html`<${Waiting} />`}
        ${
            record?.bytes &&
            html`<p class="quiet">${size(record.bytes.length)}${record.state && ` · ${record.state}`}
            ${record.expires && html` · ends <${When} time=${record.expires} />`}</p>`
        }
        ${record && html`<${Shown} keyspace=${keyspace} name=${name} record=${record} again=${load} changed=${changed} />`}
    </section>`;
}

const NOTHING = new Uint8Array();

/** A key that is not there yet. */
export function NewKey({ keyspace, changed }) {
    const submit = async (data) => {
        const key = encode(fromText(data.get("key")));
        await write(keyspace, key, typedIn(data, NOTHING), null, secondsOf(data.get("lifetime")));
        changed();
        go("keys", keyspace.name, key);
    };
    return html`<section aria-labelledby="key">
        <h2 id="key">New key in ${keyspace.name}</h2>
        <${Form} submit=${submit}>
            <label>Key <input name="key" required autofocus autocomplete="off" /></label>
            <${Value} bytes=${NOTHING} onForm=${() => {}} />
            <${Lifetime} />
            <p><button class="first">Save</button></p>
        <//>
    </section>`;
}
