// The node cards. Each shows a node's state, with buttons to simulate a failure, recover the node or remove it.
/** @import {Resource} from "../base/api.js" */
import { useAccess } from "../base/access.js";
import { request, usePolledResource } from "../base/api.js";
import { duration, percent } from "../base/format.js";
import { html, useState } from "../base/library.js";
import { useIsStale } from "../base/offline.js";
import { ConfirmPlan } from "./plan.js";

/** The keys are the parameter names of /v1/cluster/plan. The node id is appended to `label` and `path`. */
const ACTIONS = {
    fail: { verb: "Start drill", label: "Start drill on node", method: "POST", path: "/fail/" },
    recover: { verb: "Recover", label: "Recover node", method: "POST", path: "/recover/" },
    remove: { verb: "Remove", label: "Remove node", method: "DELETE", path: "/v1/nodes/" },
};

/** @typedef {{action: keyof typeof ACTIONS, id: number}} NodeChange */

/** @type {Record<ClusterNode["state"], {label: string, severity: string, actions: NodeChange["action"][]}>} */
const STATES = {
    up: { label: "up", severity: "good", actions: ["fail", "remove"] },
    syncing: { label: "catching up", severity: "caution", actions: ["fail", "remove"] },
    unheard: { label: "unreachable", severity: "caution", actions: ["fail", "remove"] },
    leaving: { label: "leaving", severity: "caution", actions: [] },
    down: { label: "down", severity: "bad", actions: ["remove"] },
    failed: { label: "drilled", severity: "bad", actions: ["recover"] },
};

/** @param {{node: ClusterNode, keyspaces: KeyspaceHealth[], ackSeconds?: number | null}} props */
function Facts({ node, keyspaces, ackSeconds }) {
    const primaryFor = keyspaces
        .filter(({ primary_nodes: ids }) => ids.includes(node.node_id))
        .map(({ name, primary_nodes: ids }) => (ids.length > 1 ? `part of ${name}` : name));
    return html`<dl class="facts">
        <dt>Primary for</dt><dd>${primaryFor.join(", ") || "no keyspace"}</dd>
        <dt>Acknowledges in</dt><dd>${ackSeconds ? duration(ackSeconds) : "–"}</dd>
        <dt>Voter</dt><dd>${node.voter ? "yes" : "no"}</dd>
        ${node.zone && html`<dt>Zone</dt><dd>${node.zone}</dd>`}
        <dt>Version</dt><dd>${node.version ?? "unknown"}</dd>
    </dl>`;
}

/** @param {{node: ClusterNode, keyspaces: KeyspaceHealth[], ackSeconds?: number | null, servesPage: boolean, onSelect: (change: NodeChange) => void}} props */
function NodeCard({ node, keyspaces, ackSeconds, servesPage, onSelect }) {
    const { node_id: id, slots_target: target, slots_awaited: awaited } = node;
    const { label, severity, actions } = STATES[node.state];
    const { isAdmin, canDrill } = useAccess();
    const isStale = useIsStale();
    const allowed = actions.filter((action) => (action === "remove" ? isAdmin && !node.leaving : canDrill));
    // A node that was excluded for its disk or its links is still running.
    const isStopped =
        node.state === "down" &&
        !["slow_disk", "slow_link", "broken_link", "cannot_replicate"].includes(node.down_reason ?? "");
    const buttons = allowed.map(
        (action) => html`<button type="button" key=${action} aria-label=${`${ACTIONS[action].label} ${id}`}
            onClick=${() => onSelect({ action, id })}>${ACTIONS[action].verb}</button>`,
    );
    return html`<li class="card">
        <h3>Node ${id} <span class=${`state ${severity}`}>${isStale && "was "}${label}</span>${node.leaving && node.state !== "leaving" && html` <span class="state caution">leaving</span>`}${node.slow_disk && html` <span class="state caution">slow disk</span>`}</h3>
        <p class="sentence">${node.reason}.</p>
        ${node.damage && html`<p><span class="state caution">damage</span> ${node.damage.description}.</p>`}
        ${isStopped && html`<p class="quiet">Restart the node, and it will catch up automatically.</p>`}
        ${node.state === "syncing" && awaited > 0 && html`<label>${percent(1 - awaited / target)} of its slots are in sync <progress max=${target} value=${target - awaited} /></label>`}
        <${Facts} node=${node} keyspaces=${keyspaces} ackSeconds=${ackSeconds} />
        <p class="quiet"><a href=${`${location.protocol}//${node.http_address}/`}>${node.http_address}</a>${servesPage && " (this page)"}</p>
        <p class="row">${buttons}</p>
    </li>`;
}

/** @param {NodeChange & {onDone: () => void, onClose: () => void}} props */
function NodeDialog({ action, id, onDone, onClose }) {
    const { verb, label, method, path } = ACTIONS[action];
    return html`<${ConfirmPlan} title=${`${label} ${id}?`} verb=${verb} danger=${action !== "recover"}
        plan=${{ [action]: id }} action=${() => request(method, path + id).then(onDone)} onClose=${onClose} />`;
}

/**
 * The page's own node exits when it has been removed, and can then report nothing more.
 * @param {{id: number, cluster: ClusterState}} props
 */
function RemovalNotice({ id, cluster }) {
    const others = cluster.nodes.filter((node) => node.node_id !== id && node.state === "up");
    const links = others.map(
        ({ node_id: other, http_address: address }) =>
            html` <a key=${other} href=${`${location.protocol}//${address}/${location.hash}`}>Node ${other}</a>`,
    );
    return html`<p class="card notice" role="status">The cluster has accepted the removal of node ${id}. That node serves this page, which therefore stops working when it has left. Continue on another node:${links}</p>`;
}

/** Polls the acknowledgment times, which change too often to be part of the event stream. */
function useAckSeconds() {
    /** @type {Resource<{nodes: {node_id: number, ack_seconds: number | null}[]}>} */
    const { value } = usePolledResource("/v1/nodes");
    return new Map(value?.nodes.map((node) => [node.node_id, node.ack_seconds]));
}

/** @param {{cluster: ClusterState}} props */
export function Nodes({ cluster }) {
    const [change, setChange] = useState(/** @type {NodeChange | null} */ (null));
    const [removal, setRemoval] = useState(/** @type {{id: number, cluster: ClusterState} | null} */ (null));
    const ackSeconds = useAckSeconds();
    const onDone = () =>
        change?.action === "remove" && change.id === cluster.answered_by && setRemoval({ id: change.id, cluster });
    const cards = cluster.nodes.map(
        (node) =>
            html`<${NodeCard} key=${node.node_id} node=${node} keyspaces=${cluster.keyspaces} ackSeconds=${ackSeconds.get(node.node_id)}
                servesPage=${node.node_id === cluster.answered_by} onSelect=${setChange} />`,
    );
    return html`
        ${removal && html`<${RemovalNotice} ...${removal} />`}
        <ul class="cards" aria-label="Nodes">${cards}</ul>
        ${change && html`<${NodeDialog} ...${change} onDone=${onDone} onClose=${() => setChange(null)} />`}`;
}
