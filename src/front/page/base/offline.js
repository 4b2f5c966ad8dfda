// Banners that warn of stale data when the node that serves the page stops responding or its event stream fails.
import { describeLoss } from "../links/lost.js";
import { useStored } from "../offline/storage.js";
import { getJson, request } from "./api.js";
import { RelativeTime } from "./format.js";
import { noteLatency, withAllowance } from "./latency.js";
import { html, useEffect, useRef, useState } from "./library.js";
import { announce, latestNodes, restartEvents, useEvent } from "./live.js";

const PROBE_INTERVAL_MS = 5000;
const RARE_PROBE_INTERVAL_MS = 60000;
const PROBE_TIMEOUT_MS = 4000;
const MEASUREMENT_TIMEOUT_MS = 30000;
const LOST_CHANNEL = /^brusio_guest_channel_lost\{channel="(.*)",reason="(.*)"\} 1$/gm;

let isMeasuring = false;
let isBannerShown = false;

/** Returns whether the page shows old data, because the node does not respond or its event stream has failed. */
export function useIsStale() {
    const [, setStale] = useState(isBannerShown);
    useEvent("stale", setStale);
    return isBannerShown;
}

// One probe at a time continues after its timeout, so that a slow link is measured and later probes wait longer.
function isReachable() {
    if (isMeasuring) return getJson("/livez", undefined, PROBE_TIMEOUT_MS).then(Boolean, () => false);
    const started = performance.now();
    isMeasuring = true;
    return new Promise((resolve) => {
        setTimeout(() => resolve(false), withAllowance(PROBE_TIMEOUT_MS));
        getJson("/livez", undefined, MEASUREMENT_TIMEOUT_MS)
            .then(() => {
                noteLatency(performance.now() - started);
                resolve(true);
            })
            .catch(() => resolve(false))
            .finally(() => (isMeasuring = false));
    });
}

/**
 * Returns the time of the last successful probe while the node is unreachable, and null otherwise.
 * @param {boolean} savesData probes rarely while the node responds
 */
function useOfflineSince(savesData) {
    const lastSuccess = useRef(new Date());
    const [since, setSince] = useState(/** @type {Date | null} */ (null));
    const intervalMs = savesData && !since ? RARE_PROBE_INTERVAL_MS : PROBE_INTERVAL_MS;
    useEffect(() => {
        const probe = async () => {
            if (document.hidden) return;
            const started = new Date();
            const hasResponded = await isReachable();
            if (lastSuccess.current > started) return;
            if (hasResponded) lastSuccess.current = started;
            setSince(lastSuccess.current === started ? null : lastSuccess.current);
        };
        probe();
        const timer = setInterval(probe, intervalMs);
        return () => clearInterval(timer);
    }, [intervalMs]);
    // A stream that was open during an outage may stay silent without ever failing.
    useEffect(() => (since ? restartEvents : undefined), [since]);
    return since;
}

/**
 * Returns the time at which the event stream failed, once it has stayed closed for a while, and null otherwise.
 * @param {boolean} isOpen
 */
function useInterruptedSince(isOpen) {
    const [since, setSince] = useState(/** @type {Date | null} */ (null));
    useEffect(() => {
        setSince(null);
        if (isOpen) return undefined;
        const failed = new Date();
        const timer = setTimeout(async () => {
            setSince(failed);
            // The stream also ends when the token is revoked. Any request then leads to the sign-in form.
            await getJson("/v1/authors/name").catch(() => {});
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
    const copy = useStored("sync");
    const [isOpen, setOpen] = useState(true);
    useEvent("connection", (connection) => setOpen(connection.isOpen));
    const since = useOfflineSince(showsNotes && isOpen);
    const interrupted = useInterruptedSince(isOpen);
    const [nodes, setNodes] = useState(/** @type {ClusterNode[]} */ ([]));
    useEvent("cluster", (cluster) => setNodes(cluster.nodes));
    useEffect(() => setNodes(latestNodes()), []);
    const isStale = Boolean(since || interrupted);
    useEffect(() => {
        isBannerShown = isStale;
        announce("stale", isStale);
    }, [isStale]);
    if (!since && interrupted)
        return html`<p class="offline" role="alert">Live updates are interrupted. The page shows data from ${interrupted.toLocaleTimeString()}.</p>`;
    if (!since) return null;
    if (showsNotes && copy.updated && isSecureContext)
        return html`<p class="offline calm" role="status">Offline. Notes as of <${RelativeTime} time=${new Date(copy.updated).toISOString()} />.</p>`;
    if (!navigator.onLine)
        return html`<p class="offline calm" role="status">This device is offline. The page shows data from ${since.toLocaleTimeString()}.${showsNotes && !isSecureContext && " Offline use requires an HTTPS address."}</p>`;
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
