// A ring chart of each node's share of the slots. Angles are measured in turns (1 is a full circle), clockwise from the
// top.
import { html } from "../base/library.js";

const RADIUS = 40;
const LABEL_RADIUS = 26;
const GAP = 0.015;

/**
 * @param {number} angle
 * @param {number} radius
 */
function point(angle, radius) {
    const radians = angle * 2 * Math.PI;
    return [(50 + radius * Math.sin(radians)).toFixed(2), (50 - radius * Math.cos(radians)).toFixed(2)];
}

/**
 * @param {number} from
 * @param {number} to
 */
function arc(from, to) {
    // Stop just short of a full circle, because SVG draws nothing for an arc that ends where it starts.
    const end = Math.min(to, from + 0.9999);
    return `M${point(from, RADIUS)}A${RADIUS} ${RADIUS} 0 ${end - from > 0.5 ? 1 : 0} 1 ${point(end, RADIUS)}`;
}

/** @param {ClusterNode} node */
const share = (node) => Math.max(node.slots_target, node.slots_in_sync);

/**
 * Each node has an arc in proportion to its slots. The slots that are not yet in sync are drawn faintly.
 * @param {{nodes: ClusterNode[]}} props
 */
export function Ring({ nodes }) {
    const total = nodes.reduce((sum, node) => sum + share(node), 0);
    if (total === 0) return null;
    let at = 0;
    const arcs = nodes
        .filter((node) => share(node) > 0)
        .map((node) => {
            const from = at;
            const length = share(node) / total;
            at += length;
            const drawn = Math.max(length - GAP, length / 2);
            const inSync = drawn * Math.min(1, node.slots_in_sync / share(node));
            const [x, y] = point(from + drawn / 2, LABEL_RADIUS);
            return html`<g key=${node.node_id} class=${node.state}>
            <path class="awaited" d=${arc(from, from + drawn)} />
            ${inSync > 0 && html`<path d=${arc(from, from + inSync)} />`}
            <text x=${x} y=${y}>${node.node_id}</text>
        </g>`;
        });
    return html`<svg class="ring" viewBox="0 0 100 100" role="img" aria-label="Each node's share of the data">${arcs}</svg>`;
}
