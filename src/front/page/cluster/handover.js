// The button and the dialog that hand a keyspace over to another primary.
import { request } from "../base/api.js";
import { Confirm } from "../base/components.js";
import { html, useState } from "../base/library.js";

/** @param {{keyspace: KeyspaceHealth, nodes: ClusterNode[]}} props */
export function HandoverButton({ keyspace: { name, primary_nodes: primaries }, nodes }) {
    const [chosen, setChosen] = useState(/** @type {number | null} */ (null));
    const successors = nodes.filter((node) => node.state === "up" && !primaries.includes(node.node_id));
    if (primaries.length !== 1 || successors.length === 0) return null;
    const choices = successors.map(
        ({ node_id: id, zone }) => html`<label key=${id}><input type="radio" name="primary" checked=${id === chosen}
            onChange=${() => setChosen(id)} /> Node ${id}${zone && ` in ${zone}`}</label>`,
    );
    const path = `/v1/keyspaces/${encodeURIComponent(name)}/handover`;
    const dialog = html`<${Confirm} title=${`Hand over ${name}`} verb="Hand over" onClose=${() => setChosen(null)}
        action=${() => request("POST", path, { json: { node_id: chosen } })}>
        <p>Node ${primaries[0]} is the primary. Writes pause briefly while another node takes over, but do not fail.</p>
        <fieldset class="plain"><legend>New primary</legend>${choices}</fieldset>
    <//>`;
    return html`<button type="button" aria-label=${`Hand over ${name}`}
        onClick=${() => setChosen(successors[0].node_id)}>Hand over</button>${chosen !== null && dialog}`;
}
