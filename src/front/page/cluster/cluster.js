// The Cluster view: the cluster's health, and below it the section that the route selects.
/** @import {Access} from "../base/access.js" */
/** @import {Resource} from "../base/api.js" */
import { useAccess } from "../base/access.js";
import { useResource } from "../base/api.js";
import { NotFound, Pending } from "../base/components.js";
import { html, useState } from "../base/library.js";
import { useEvent } from "../base/live.js";
import { useIsStale } from "../base/offline.js";
import { hrefOf } from "../base/route.js";
import { Clients } from "./clients.js";
import { Commands } from "./commands.js";
import { Disk } from "./disk.js";
import { Events } from "./events.js";
import { Join } from "./join.js";
import { Keyspaces } from "./keyspaces.js";
import { Nodes } from "./nodes.js";
import { Overview } from "./overview.js";
import { Ring } from "./ring.js";
import { Roaming } from "./roaming.js";
import { Tokens } from "./tokens.js";

const UNKNOWN_HEALTH = "The cluster's state is unknown, because this page gets no updates from its node.";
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

/** @param {{cluster: ClusterState}} props */
function Members({ cluster }) {
    const { isAdmin } = useAccess();
    return html`
        <h2>Nodes</h2>
        <div class="columns"><div><${Nodes} cluster=${cluster} /></div><${Ring} nodes=${cluster.nodes} /></div>
        ${isAdmin && html`<${Join} nodes=${cluster.nodes} />`}
        <h2>Keyspaces</h2>
        <${Keyspaces} cluster=${cluster} />
        <h2>Recent events</h2>
        <${Events} />`;
}

/** @param {Access} access */
function sectionsOf({ isAdmin, keyspaces, prefix }) {
    return [
        { name: "overview", title: "Overview", Section: Overview, isShown: true },
        { name: "nodes", title: "Nodes", Section: Members, isShown: true },
        // The slow log holds the keys and values of all clients.
        { name: "commands", title: "Commands", Section: Commands, isShown: !keyspaces && !prefix },
        { name: "clients", title: "Clients", Section: Clients, isShown: true },
        { name: "disk", title: "Disk", Section: Disk, isShown: true },
        { name: "tokens", title: "Tokens", Section: Tokens, isShown: isAdmin },
    ].filter((section) => section.isShown);
}

/** @param {ViewProps} props */
export function Cluster({ route: [sectionName, ...route] }) {
    const { cluster, error, reload } = useCluster();
    const sections = sectionsOf(useAccess());
    const isStale = useIsStale();
    if (!cluster) return html`<${Pending} error=${error} retry=${reload} />`;
    if (cluster.answered_by === null) return html`<${Roaming} nodes=${cluster.nodes} />`;
    const section = sectionName ? sections.find(({ name }) => name === sectionName) : sections[0];
    const tabs = sections.map(
        ({ name, title }) =>
            html`<a href=${hrefOf("cluster", name)} aria-current=${name === section?.name ? "page" : undefined}>${title}</a>`,
    );
    return html`
        <h1>Cluster</h1>
        <p class=${`health ${isStale ? "caution" : SEVERITIES[cluster.state]}`} role="status">${isStale ? UNKNOWN_HEALTH : cluster.sentence}</p>
        ${!isStale && html`<${MoveProgress} progress=${cluster.progress} />`}
        <nav class="sections" aria-label="Sections">${tabs}</nav>
        <div class=${isStale ? "stale" : undefined}>${
            section
                ? html`<${section.Section} cluster=${cluster} route=${route} />`
                : html`<${NotFound} title="This section does not exist, or your token cannot use it." href=${hrefOf("cluster")}>Open the overview<//>`
        }</div>`;
}
