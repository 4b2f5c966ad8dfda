// The Keys view: a keyspace selector, the list of keys and the editor.
/** @import {Listing, Resource} from "../base/api.js" */
import { useAccess } from "../base/access.js";
import { getJson, useListing, useResource, withQuery } from "../base/api.js";
import { ErrorMessage, Pending, ShowMore } from "../base/components.js";
import { size } from "../base/format.js";
import { html, useEffect, useState } from "../base/library.js";
import { hrefOf, navigate } from "../base/route.js";
import { fromBase64, fromText, keyName, percentEncode } from "./bytes.js";
import { typeLabel } from "./collection.js";
import { Editor, NewKey } from "./editor.js";

const PAGE_SIZE = 100;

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
function useKeyspaces(scope) {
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

/**
 * The list reloads whenever `revision` changes.
 * @param {{keyspace: Keyspace, prefix: string, selected?: string, revision: number}} props
 */
function KeyList({ keyspace, prefix, selected, revision }) {
    const path = withQuery(`/v1/kv/${encodeURIComponent(keyspace.name)}`, { prefix, limit: PAGE_SIZE });
    /** @type {Listing<ListedKey>} */
    const { items, error, loadMore, reload } = useListing(path, "keys");
    useEffect(() => {
        if (revision > 0) reload();
    }, [revision]);
    if (!items) return html`<${Pending} error=${error} retry=${reload} />`;
    const rows = items.map((item) => {
        const name = percentEncode("key" in item ? fromText(item.key) : fromBase64(item.key_base64));
        return html`<li key=${name}><a href=${hrefOf("keys", keyspace.name, name)} aria-current=${name === selected ? "true" : undefined}>${keyName(name)}</a>
            <small class="quiet">${item.type && item.type !== "string" ? typeLabel(item.type) : size(item.size)}</small></li>`;
    });
    return html`
        ${items.length === 0 && !loadMore && html`<p>${prefix ? "No keys have this prefix." : "This keyspace is empty."}</p>`}
        <ul class="keys" aria-label="Keys">${rows}</ul>
        <${ErrorMessage} error=${error} />
        <${ShowMore} load=${loadMore} />`;
}

/**
 * The route holds the keyspace and the selected key. If the key segment is empty, the form for a new key is shown.
 * @param {ViewProps} props
 */
export function Keys({ route: [keyspaceName, name] }) {
    const access = useAccess();
    const { keyspaces, error, reload } = useKeyspaces(access.keyspaces);
    const [prefix, setPrefix] = useState(access.prefix);
    const [revision, setRevision] = useState(0);
    if (!keyspaces) return html`<${Pending} error=${error} retry=${reload} />`;
    const keyspace = keyspaces.find((each) => each.name === keyspaceName) ?? keyspaces[0];
    if (!keyspace)
        return html`<h1>Keys</h1><p>This node has no keyspaces that you can browse.${!access.isMember && " A roaming peer stores only optimistic keyspaces. To browse strong keyspaces, open a member's page."}</p>`;
    const onChanged = () => setRevision((old) => old + 1);
    return html`
        <h1>Keys</h1>
        <div class="row fields">
            <label>Keyspace <select value=${keyspace.name} onChange=${(event) => navigate("keys", event.currentTarget.value)}>
                ${keyspaces.map((each) => html`<option key=${each.name}>${each.name}</option>`)}</select></label>
            <label>Prefix <input value=${prefix} onInput=${(event) => setPrefix(event.currentTarget.value)} /></label>
            ${access.canWrite && html`<a class="button" href=${hrefOf("keys", keyspace.name, "", "new")}>New key</a>`}
        </div>
        <div class="columns even">
            <div><${KeyList} keyspace=${keyspace} prefix=${prefix} selected=${name} revision=${revision} /></div>
            ${name && html`<${Editor} key=${`${keyspace.name} ${name}`} keyspace=${keyspace} name=${name} onChanged=${onChanged} />`}
            ${name === "" && html`<${NewKey} key=${keyspace.name} keyspace=${keyspace} onChanged=${onChanged} />`}
        </div>`;
}
