// The keyspace cards, which show each keyspace's failure tolerance, and the dialog that changes which nodes store a
// keyspace.
/** @import {Resource} from "../base/api.js" */
import { useAccess } from "../base/access.js";
import { request, useResource, withQuery } from "../base/api.js";
import { Dialog, Pending } from "../base/components.js";
import { count, exact } from "../base/format.js";
import { html, useState } from "../base/library.js";
import { HandoverButton } from "./handover.js";
import { ConfirmPlan } from "./plan.js";
import { KeyspaceSize, useSizes } from "./size.js";

/** @param {number} failures */
const tolerance = (failures) =>
    failures === 0 ? "cannot tolerate a node failure" : `can tolerate ${count(failures, "node failure")}`;

/**
 * A drill simulates a node failure, but the drilled node still votes. The keyspace may therefore tolerate more failures
 * than it would after a real crash of that node. If so, this component shows the tolerance after a real crash.
 * @param {{keyspace: KeyspaceHealth, nodes: ClusterNode[]}} props
 */
function DrillNotice({ keyspace, nodes }) {
    const drilled = nodes.filter((node) => node.state === "failed").length;
    if (drilled === 0 || !keyspace.served) return null;
    if (keyspace.mode === "optimistic") return html`<p class="quiet">This includes the copies on drilled nodes.</p>`;
    const voters = nodes.filter((node) => node.voter);
    const votes = voters.filter((node) => node.state !== "failed" && node.state !== "down").length;
    const spareVotes = votes - (Math.floor(voters.length / 2) + 1);
    if (spareVotes >= keyspace.may_fail) return null;
    const premise = drilled === 1 ? "The drilled node still votes. If it" : "The drilled nodes still vote. If they";
    const outcome = spareVotes < 0 ? "be unavailable" : `tolerate ${count(spareVotes, "more failure")}`;
    return html`<p class="caution">${premise} had crashed, this keyspace would ${outcome}.</p>`;
}

/** @param {{keyspace: KeyspaceHealth, nodes: ClusterNode[], sizes: ReturnType<typeof useSizes>, onEdit: () => void}} props */
function KeyspaceCard({ keyspace, nodes, sizes, onEdit }) {
    const { name, mode, served, may_fail: failures, reason } = keyspace;
    const { isAdmin } = useAccess();
    const severity = failures === 0 ? "caution" : "good";
    // `reason` is "N of M copies in sync; <failure tolerance>". Drop the second part, because the card already shows
    // the tolerance. If the tolerance is 0, keep that part, because it explains the cause.
    const details = failures === 0 ? reason : reason.split(";")[0];
    return html`<li class="card">
        <h3>${name} <span class="state quiet">${mode}</span></h3>
        <p class=${`tolerance sentence ${served ? severity : "bad"}`}>${served ? tolerance(failures) : "not fully available"}</p>
        <p class="sentence">${details}.</p>
        <${KeyspaceSize} name=${name} sizes=${sizes} />
        <${DrillNotice} keyspace=${keyspace} nodes=${nodes} />
        ${mode === "strong" && isAdmin && html`<p class="row"><button type="button" aria-label=${`Change placement of ${name}`} onClick=${onEdit}>Change placement</button><${HandoverButton} keyspace=${keyspace} nodes=${nodes} /></p>`}
    </li>`;
}

const REPLICATION_FACTOR_MAX = 3;

/**
 * Names the recent commands that sharding would break. Its checkbox keeps the form from being submitted unconfirmed.
 * @param {{name: string}} props
 */
function CrossSlotWarning({ name }) {
    /** @type {Resource<{calls: number, commands: Record<string, number>}>} */
    const { value, error } = useResource(withQuery("/v1/cluster/cross-slot", { keyspace: name }));
    if (value?.calls === 0) return null;
    const commands = Object.entries(value?.commands ?? {}).map(
        ([command, calls]) => `${command.toUpperCase()} (${exact(calls)})`,
    );
    const text = value
        ? `In the last day, these commands had keys in several slots, and will fail: ${commands.join(", ")}.`
        : error
          ? "The recent commands could not be checked. Those with keys in several slots will fail."
          : "Looking for recent commands with keys in several slots…";
    return html`<p class="warning">${text}</p>
        <label><input type="checkbox" required /> Shard the keyspace anyway</label>`;
}

/** @param {{name: string, onClose: () => void}} props */
function PlacementDialog({ name, onClose }) {
    const path = `/v1/keyspaces/${encodeURIComponent(name)}`;
    /** @type {Resource<{keyspace: Placement}>} */
    const { value, error, reload } = useResource(path);
    const [edits, setEdits] = useState(/** @type {Partial<Placement>} */ ({}));
    const title = `Change the placement of ${name}`;
    /** @param {() => void} close */
    const failure = (close) => html`<${Pending} error=${error} retry=${reload} />
        <p class="row end"><button type="button" onClick=${close}>Cancel</button></p>`;
    if (!value) return error && html`<${Dialog} title=${title} content=${failure} onClose=${onClose} />`;
    const { strategy, replication_factor: factor, copies } = { ...value.keyspace, ...edits };
    const json = strategy === "full" ? { strategy } : { strategy, replication_factor: factor };
    /**
     * @param {Placement["strategy"]} option
     * @param {string} label
     */
    const choice = (option, label) => html`<label><input type="radio" name="strategy" checked=${strategy === option}
        onChange=${() => setEdits({ ...edits, strategy: option })} /> ${label}</label>`;
    return html`<${ConfirmPlan} title=${title} verb="Apply" plan=${{ keyspace: name, ...json }}
        action=${() => request("PATCH", path, { json })} onClose=${onClose}>
        <fieldset class="plain"><legend class="hidden">Strategy</legend>
            ${choice("full", "Full: every member stores every key")}
            ${choice("consistent", "Consistent hashing: a fixed number of members store each key")}
        </fieldset>
        ${
            strategy === "consistent" &&
            html`<label>Replication factor <input type="number" min="1" max=${Math.max(REPLICATION_FACTOR_MAX, copies)} required defaultValue=${factor}
                onInput=${(event) => setEdits({ ...edits, replication_factor: event.currentTarget.valueAsNumber || factor })} /></label>`
        }
        ${strategy === "consistent" && value.keyspace.strategy === "full" && html`<${CrossSlotWarning} name=${name} />`}
    <//>`;
}

/** @param {{cluster: ClusterState}} props */
export function Keyspaces({ cluster }) {
    const [editing, setEditing] = useState(/** @type {string | null} */ (null));
    const sizes = useSizes();
    const cards = cluster.keyspaces.map(
        (keyspace) => html`<${KeyspaceCard} key=${keyspace.name} keyspace=${keyspace} nodes=${cluster.nodes}
            sizes=${sizes} onEdit=${() => setEditing(keyspace.name)} />`,
    );
    return html`
        <ul class="cards" aria-label="Keyspaces">${cards}</ul>
        ${editing && html`<${PlacementDialog} name=${editing} onClose=${() => setEditing(null)} />`}`;
}
