// Lists, creates and revokes named tokens.
/** @import {Resource} from "../base/api.js" */
import { request, useResource } from "../base/api.js";
import { CheckBoxes, ConfirmButton, CopyField, Form, fieldOf, Pending, Select } from "../base/components.js";
import { RelativeTime } from "../base/format.js";
import { html, useState } from "../base/library.js";
import { fromBinary, nameText, parseName, toText } from "../keys/bytes.js";
import { binaryOf } from "../keys/redis.js";

const PATH = "/v1/tokens";
const ROLES = {
    read: "read: reads keys and status",
    write: "write: also writes keys",
    drill: "drill: reads, and runs drills",
    admin: "admin: has full access",
};

/** @param {{token: NamedToken, onRevoked: () => void}} props */
function TokenRow({ token: { name, role, made, keyspaces, prefix, scripts, pubsub }, onRevoked }) {
    const scope = `${keyspaces?.join(", ") ?? "all keyspaces"}${prefix ? `, keys that start with “${nameText(binaryOf(prefix))}”` : ""}`;
    return html`<li class="row"><strong>${name}</strong><span class="state quiet">${role}</span>
        <span class="quiet">${scope}${pubsub ? ` · pub/sub channels ${pubsub}` : ""}${scripts ? " · runs scripts" : ""} · created <${RelativeTime} time=${made} /></span>
        <${ConfirmButton} name=${`Revoke token ${name}`} title=${`Revoke the token ${name}?`} verb="Revoke" action=${() => request("DELETE", `${PATH}/${name}`).then(onRevoked)}>
            <p>Programs and browsers that use this token will lose access at once. This cannot be undone.</p>
        <//></li>`;
}

/** @param {{keyspaces: string[], onCreated: () => void}} props */
function NewToken({ keyspaces, onCreated }) {
    const [created, setCreated] = useState(/** @type {{name: string, token: string} | null} */ (null));
    /** @param {FormData} data */
    const submit = async (data) => {
        const prefix = toText(fromBinary(parseName(fieldOf(data, "prefix"))));
        if (prefix === null)
            throw new Error("A token's prefix must be valid UTF-8. Remove its escapes of other bytes.");
        const json = {
            name: fieldOf(data, "name").trim(),
            role: data.get("role"),
            keyspaces: data.has("keyspaces") ? data.getAll("keyspaces") : undefined,
            prefix: prefix || undefined,
            pubsub: fieldOf(data, "pubsub").trim() || undefined,
            scripts: data.has("scripts") || undefined,
        };
        setCreated(await (await request("POST", PATH, { json })).json());
        onCreated();
    };
    return html`<details class="card"><summary>Create a token</summary>
        <${Form} submit=${submit} aria-label="New token">
            <div class="row fields">
                <label>Name <input name="name" required maxlength="32" autocomplete="off" /></label>
                <${Select} label="Role" name="role" options=${ROLES} />
                <label>Only keys with this prefix <input name="prefix" autocomplete="off" /></label>
                <label>Pub/sub channels, if restricted <input name="pubsub" placeholder="jobs,task-*" autocomplete="off" /></label>
            </div>
            <${CheckBoxes} legend="Only these keyspaces" name="keyspaces" values=${keyspaces} />
            <p><label><input type="checkbox" name="scripts" /> Allow Lua scripts from Redis clients</label></p>
            <p><button class="primary">Create token</button></p>
        <//>
        ${created && html`<div role="status"><${CopyField} label=${`Token ${created.name}`} value=${created.token} /><p>Copy the token now. It is not shown again.</p></div>`}
    </details>`;
}

/** @param {{cluster: ClusterState}} props */
export function Tokens({ cluster: { keyspaces } }) {
    /** @type {Resource<{tokens: NamedToken[]}>} */
    const { value, error, reload } = useResource(PATH);
    return html`<h2>Tokens</h2>
        ${!value && html`<${Pending} error=${error} retry=${reload} />`}
        ${value?.tokens.length === 0 && html`<p>There are no named tokens. Give each program its own token instead of the root token.</p>`}
        <ul class="rows" aria-label="Tokens">${value?.tokens.map((token) => html`<${TokenRow} key=${token.name} token=${token} onRevoked=${reload} />`)}</ul>
        <${NewToken} keyspaces=${keyspaces.map(({ name }) => name)} onCreated=${reload} />`;
}
