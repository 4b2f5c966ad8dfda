// The Cluster view of a roaming peer, a node that is not a cluster member. Only members know the cluster's health, so
// this view lists the known peers.
/** @import {Resource} from "../base/api.js" */
import { useResource } from "../base/api.js";
import { Pending } from "../base/components.js";
import { relativeTime } from "../base/format.js";
import { html } from "../base/library.js";
import { useTimeline } from "./history.js";
import { Metrics } from "./metrics.js";

const PEERS_MAX = 100;

/** @param {{peer: Peer, nodes: ClusterNode[]}} props */
function PeerRow({ peer, nodes }) {
    const { node_id: id, address, heard_ms: silenceMs, store_id: store } = peer;
    const name = id === null ? `Peer ${store.slice(0, 4)}` : `Node ${id}`;
    const page = nodes.find((node) => node.node_id === id)?.http_address;
    return html`<li><strong>${page ? html`<a href=${`${location.protocol}//${page}/`}>${name}</a>` : name}</strong>
        <span class="quiet"> ${address} · ${silenceMs === null ? "no contact yet" : `last seen ${relativeTime(Date.now() - silenceMs)}`}</span></li>`;
}

/**
 * `nodes` are the members in this peer's copy of the cluster map.
 * @param {{nodes: ClusterNode[]}} props
 */
export function Roaming({ nodes }) {
    const { timeline, error, reload } = useTimeline(false);
    /** @type {Resource<PeerList>} */
    const { value } = useResource(`/v1/peers?limit=${PEERS_MAX}`);
    return html`
        <h1>Cluster</h1>
        <p class="health">This node is a roaming peer. It can read and write its local data even while it is offline.</p>
        <p>To check the cluster's health or manage its nodes, open a member's page.</p>
        <h2>Peers</h2>
        <ul class="events" aria-label="Peers">${value?.peers.map((peer) => html`<${PeerRow} key=${peer.store_id} peer=${peer} nodes=${nodes} />`)}</ul>
        ${timeline ? html`<${Metrics} timeline=${timeline} />` : html`<${Pending} error=${error} retry=${reload} />`}`;
}
