// The Keys view: a keyspace selector, the tree of keys and the editor.
/** @import {Resource} from "../base/api.js" */
import { useAccess } from "../base/access.js";
import { getJson, useResource } from "../base/api.js";
import { NotFound, Pending, SearchInput, Select } from "../base/components.js";
import { html, useEffect, useState } from "../base/library.js";
import { hrefOf, navigate } from "../base/route.js";
import { fromBinary, nameText, parseName, percentDecode, percentEncode, toBinary } from "./bytes.js";
import { Editor, NewKey, UnsavedKeys } from "./editor.js";
import { TYPE_LABELS } from "./items.js";
import { isSearch } from "./listing.js";
import { PurgeButton } from "./purge.js";
import { binaryOf } from "./redis.js";
import { RejectedWrites } from "./rejected.js";
import { Tree } from "./tree.js";

const TYPE_OPTIONS = { "": "Any", ...TYPE_LABELS };

/**
 * Returns the keyspaces to offer in the selector. A family (a keyspace that is divided into channels) is replaced by
 * one entry per channel. Signed keyspaces are omitted, because only a key's author can write to it.
 * @param {Keyspace[]} keyspaces
 */
async function editableKeyspaces(keyspaces) {
    const editable = [];
    for (const keyspace of keyspaces.filter((each) => !each.signed)) {
        if (!keyspace.family) {
            editable.push(keyspace);
            continue;
        }
        /** @type {{keyspace: {channels: string[]}}} */
        const family = await getJson(`/v1/keyspaces/${encodeURIComponent(keyspace.name)}`);
        for (const channel of family.keyspace.channels)
            editable.push({ ...keyspace, name: `${keyspace.name}/${channel}` });
    }
    return editable;
}

/** @param {string[]} [scope] the keyspaces to which the token is limited */
export function useKeyspaces(scope) {
    /** @type {Resource<{keyspaces: Keyspace[]}>} */
    const { value, error, reload } = useResource("/v1/keyspaces");
    /** @type {Resource<PeerList>} */
    const peers = useResource("/v1/peers?limit=1");
    const self = peers.value?.self;
    const [result, setResult] = useState(/** @type {{keyspaces?: Keyspace[], error?: Error}} */ ({}));
    useEffect(() => {
        if (!value || !self) return;
        // A node without an id is not a cluster member. It serves only optimistic (eventually consistent) keyspaces.
        const served = value.keyspaces.filter((keyspace) => self.node_id !== null || keyspace.mode === "optimistic");
        editableKeyspaces(served.filter(({ name }) => scope?.includes(name) ?? true)).then(
            (keyspaces) => setResult({ keyspaces }),
            (thrown) => setResult({ error: thrown }),
        );
    }, [value, self]);
    return { keyspaces: result.keyspaces, error: error ?? result.error, reload };
}

/** @param {{name: string, href: string}} props */
export function NoSuchKeyspace({ name, href }) {
    return html`<${NotFound} title=${`No such keyspace: ${name}.`} href=${href}>Choose one of your keyspaces<//>`;
}

/**
 * The route holds the keyspace, the selected key, and "new" if the form for a new key is shown.
 * @param {ViewProps} props
 */
export function Keys({ route: [keyspaceName, name, action] }) {
    const access = useAccess();
    const { keyspaces, error, reload } = useKeyspaces(access.keyspaces);
    const scope = binaryOf(access.prefix);
    const [filter, setFilter] = useState(nameText(scope));
    const [hasFolders, setHasFolders] = useState(true);
    const [pattern, setPattern] = useState("");
    const [type, setType] = useState("");
    const [revision, setRevision] = useState(0);
    if (!keyspaces) return html`<${Pending} error=${error} retry=${reload} />`;
    const keyspace = keyspaceName ? keyspaces.find((each) => each.name === keyspaceName) : keyspaces[0];
    if (!keyspace && keyspaceName)
        return html`<h1>Keys</h1><${NoSuchKeyspace} name=${keyspaceName} href=${hrefOf("keys")} />`;
    if (!keyspace)
        return html`<h1>Keys</h1><p>This node has no keyspaces that you can browse.${!access.isMember && " A roaming peer stores only optimistic keyspaces. To browse strong keyspaces, open a member's page."}</p>`;
    const onChanged = () => setRevision((old) => old + 1);
    const prefix = scope.startsWith(parseName(filter)) ? scope : parseName(filter);
    const isNew = action === "new";
    const selected = name === undefined || isNew ? undefined : toBinary(percentDecode(name));
    // Redis commands cannot reach a channel.
    const search = keyspace.family ? { pattern: "", type: "" } : { pattern: parseName(pattern), type };
    const range = { keyspace, prefix, ...search, labelFrom: 0, hasFolders: hasFolders && !isSearch(search) };
    /** @param {string} key */
    const onSelect = (key) => navigate("keys", keyspace.name, percentEncode(fromBinary(key)));
    return html`
        <h1>Keys</h1>
        <div class="row fields filters">
            <label>Keyspace <select value=${keyspace.name} onChange=${(event) => navigate("keys", event.currentTarget.value)}>
                ${keyspaces.map((each) => html`<option key=${each.name}>${each.name}</option>`)}</select></label>
            <label>Prefix <input type="search" autocapitalize="off" spellcheck=${false} value=${filter} onInput=${(event) => setFilter(event.currentTarget.value)} /></label>
            <label>Pattern <${SearchInput} placeholder="*:failed" disabled=${keyspace.family} search=${setPattern} /></label>
            <${Select} label="Type" options=${TYPE_OPTIONS} disabled=${keyspace.family} onChange=${(event) => setType(event.currentTarget.value)} />
            <label class="option"><input type="checkbox" checked=${range.hasFolders} disabled=${isSearch(range)} onChange=${() => setHasFolders(!hasFolders)} /> Folders</label>
            ${access.canWrite && !keyspace.family && html`<${PurgeButton} keyspace=${keyspace.name} ...${{ prefix, onChanged }} />`}
            ${access.canWrite && html`<a class="button" href=${hrefOf("keys", keyspace.name, "", "new")}>New key</a>`}
        </div>
        <${UnsavedKeys} keyspace=${keyspace} openName=${name} />
        ${keyspace.paused && html`<p>Writes stay tentative until an administrator runs <code>brusio keyspaces resume ${keyspace.name}</code>.</p>`}
        <div class="columns even">
            <${Tree} key=${JSON.stringify([keyspace.name, hasFolders, prefix, pattern, type])} ...${{ range, selected, revision, onSelect }} hasEditor=${name !== undefined} />
            ${selected !== undefined && html`<${Editor} key=${`${keyspace.name} ${name}`} ...${{ keyspace, name, revision, onChanged }} />`}
            ${isNew && html`<${NewKey} key=${keyspace.name} keyspace=${keyspace} onChanged=${onChanged} />`}
        </div>
        ${keyspace.first_wins && html`<${RejectedWrites} keyspace=${keyspace} prefix=${prefix} />`}`;
}
