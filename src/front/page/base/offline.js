// Banners that warn of stale data when the node that serves the page stops responding or its event stream fails.
import { describeLoss } from "../links/lost.js";
import { useStored } from "../offline/storage.js";
import { getJson, request } from "./api.js";
import { RelativeTime } from "./format.js";
import { html, useEffect, useRef, useState } from "./library.js";
import { useEvent } from "./live.js";
import { urlOf } from "./url.js";

const PROBE_INTERVAL_MS = 5000;
const PROBE_TIMEOUT_MS = 4000;
const LOST_CHANNEL = /^brusio_guest_channel_lost\{channel="(.*)",reason="(.*)"\} 1$/gm;

async function isReachable() {
    try {
        // The status matters, because a reverse proxy still responds, with an error, when the node behind it is down.
        return (await fetch(urlOf("/livez"), { signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) })).ok;
    } catch {
        return false;
    }
}

/** Returns the time of the last successful probe while the node is unreachable, and null otherwise. */
function useOfflineSince() {
    const lastSuccess = useRef(new Date());
    const [since, setSince] = useState(/** @type {Date | null} */ (null));
    useEffect(() => {
        const probe = async () => {
            if (document.hidden) return;
            const started = new Date();
            if (await isReachable()) lastSuccess.current = started;
            setSince(lastSuccess.current === started ? null : lastSuccess.current);
        };
        probe();
        const timer = setInterval(probe, PROBE_INTERVAL_MS);
        return () => clearInterval(timer);
    }, []);
    return since;
}

/** Returns the time at which the event stream failed, once it has stayed closed for a while, and null otherwise. */
function useInterruptedSince() {
    const [isOpen, setOpen] = useState(true);
    const [since, setSince] = useState(/** @type {Date | null} */ (null));
    useEvent("connection", (connection) => setOpen(connection.isOpen));
    useEffect(() => {
        setSince(null);
        if (isOpen) return undefined;
        const failed = new Date();
        const timer = setTimeout(async () => {
            setSince(failed);
            // The stream also ends when the token is revoked. Any request then leads to the sign-in form.
            await getJson("/v1/channels").catch(() => {});
        }, PROBE_INTERVAL_MS);
        return () => clearTimeout(timer);
    }, [isOpen]);
    return since;
}

/**
 * `showsNotes` is true in the views that can use the copy on the device.
 * @param {{showsNotes: boolean}} props
 */
export function OfflineBanner({ showsNotes }) {
    const copy = useStored("copy");
    const since = useOfflineSince();
    const interrupted = useInterruptedSince();
    const [nodes, setNodes] = useState(/** @type {ClusterNode[]} */ ([]));
    useEvent("cluster", (cluster) => setNodes(cluster.nodes));
    if (!since && interrupted)
        return html`<p class="offline" role="alert">Live updates are interrupted. The page shows data from ${interrupted.toLocaleTimeString()}.</p>`;
    if (!since) return null;
    if (showsNotes && copy?.updated)
        return html`<p class="offline calm" role="status">Offline. ${copy.notes.length < copy.total ? "The newest notes" : "Notes"} as of <${RelativeTime} time=${new Date(copy.updated).toISOString()} />.</p>`;
    const links = nodes
        .filter((node) => node.state === "up" && node.http_address !== location.host)
        .map(
            ({ node_id: id, http_address: address }) =>
                html` <a key=${id} href=${`${location.protocol}//${address}/${location.hash}`}>Node ${id}</a>`,
        );
    return html`<p class="offline" role="alert">This node is not responding. The page shows data from ${since.toLocaleTimeString()}.
        ${showsNotes && !isSecureContext && " Offline use requires an HTTPS address."}
        ${links.length > 0 && html` Switch to another node:${links}`}</p>`;
}

/** Shown on a guest peer while that peer cannot synchronize with the cluster. */
export function DisconnectedBanner() {
    const [metrics, setMetrics] = useState("");
    useEffect(() => {
        const probe = () => {
            if (document.hidden) return;
            request("GET", "/metrics")
                .then((response) => response.text())
                .then(setMetrics, () => setMetrics(""));
        };
        const timer = setInterval(probe, PROBE_INTERVAL_MS);
        return () => clearInterval(timer);
    }, []);
    const losses = [...metrics.matchAll(LOST_CHANNEL)].map(([, name, reason]) =>
        describeLoss({ name, reason: /** @type {LostChannel["reason"]} */ (reason) }),
    );
    if (losses.length > 0) return html`<p class="offline calm" role="status">${[...new Set(losses)].join(" ")}</p>`;
    if (metrics.includes("\nbrusio_guest_access_denied 1"))
        return html`<p class="offline calm" role="status">Your access has ended, so this copy is no longer updated. Ask the person who invited you for a new link.</p>`;
    if (!metrics.includes("\nbrusio_guest_member_reachable 0")) return null;
    return html`<p class="offline calm" role="status">This computer is not connected to the cluster. Recent notes may be missing, and yours will be uploaded later.</p>`;
}
