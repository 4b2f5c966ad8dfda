// The Cluster view: health, main figures, the keyspaces, the nodes, tokens, metrics, the slow log and recent events.
/** @import {Resource} from "../base/api.js" */
import { useAccess } from "../base/access.js";
import { useResource } from "../base/api.js";
import { Pending } from "../base/components.js";
import { html, useState } from "../base/library.js";
import { useEvent } from "../base/live.js";
import { Overview, SlowLog, useActivity } from "./activity.js";
import { Events } from "./events.js";
import { Join } from "./join.js";
import { Keyspaces } from "./keyspaces.js";
import { Metrics, useHistory } from "./metrics.js";
import { Nodes } from "./nodes.js";
import { Ring } from "./ring.js";
import { Roaming } from "./roaming.js";
import { Tokens } from "./tokens.js";

const SEVERITIES = { healthy: "good", degraded: "caution", critical: "bad", cut_off: "bad" };

/** Fetches the cluster state, and then follows the updates in the event stream. */
function useCluster() {
    /** @type {Resource<ClusterState>} */
    const { value, error, reload } = useResource("/v1/cluster");
    const [update, setUpdate] = useState(/** @type {ClusterState | null} */ (null));
    useEvent("cluster", setUpdate);
    useEvent("lagged", reload);
    return { cluster: update ?? value, error, reload };
}

/** @param {Pick<ClusterState, "progress">} props */
function MoveProgress({ progress }) {
    if (!progress) return null;
    const { done, total } = progress;
    return html`<p><label>Copying data between nodes: ${Math.floor((100 * done) / total)}%
        <progress max=${total} value=${done} /></label></p>`;
}

export function Cluster() {
    const { cluster, error, reload } = useCluster();
    const { isAdmin } = useAccess();
    const history = useHistory();
    const { info, slow } = useActivity();
    if (!cluster) return html`<${Pending} error=${error} retry=${reload} />`;
    if (cluster.answered_by === null) return html`<${Roaming} nodes=${cluster.nodes} history=${history} />`;
    return html`
        <h1>Cluster</h1>
        <p class=${`health ${SEVERITIES[cluster.state]}`} role="status">${cluster.sentence}</p>
        <${MoveProgress} progress=${cluster.progress} />
        <${Overview} info=${info} history=${history.value} node=${cluster.answered_by} />
        <h2>Keyspaces</h2>
        <${Keyspaces} cluster=${cluster} />
        <h2>Nodes</h2>
        <div class="columns"><div><${Nodes} cluster=${cluster} /></div><${Ring} nodes=${cluster.nodes} /></div>
        ${isAdmin && html`<${Join} nodes=${cluster.nodes} /><${Tokens} keyspaces=${cluster.keyspaces} />`}
        <${Metrics} ...${history} />
        <h2>This node's slow log</h2>
        <${SlowLog} slow=${slow} />
        <h2>Recent events</h2>
        <${Events} />`;
}
