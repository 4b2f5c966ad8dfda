// Registers the service worker that caches the page, and switches to a new release when the worker has fetched one.
import { drafts } from "../base/drafts.js";
import { html, useEffect, useState } from "../base/library.js";
import { useEvent } from "../base/live.js";
import { urlOf } from "../base/url.js";
import { storageOpened, stored } from "./storage.js";

const WORKER_URL = urlOf("/service-worker.js");
const TIMEOUT_MS = 10000;
const BUSY_ELEMENTS = "dialog, [aria-busy=true], input[readonly], textarea:focus";
const MISSING_STATUSES = [401, 404];

async function checkForRelease() {
    const registration = await navigator.serviceWorker?.register(WORKER_URL);
    registration?.active?.postMessage("refill");
    await registration?.update();
}

/**
 * Another program may have taken over this address. A proxy responds in the same way while the node is stopped, so the
 * page stays installed until its user has signed out.
 */
async function uninstallIfGone() {
    await storageOpened;
    if (stored.session || stored.outbox.length > 0) return;
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    if (!navigator.serviceWorker.controller || !MISSING_STATUSES.includes((await fetch(WORKER_URL, { signal })).status))
        return;
    await (await navigator.serviceWorker.getRegistration())?.unregister();
    location.reload();
}

const check = () =>
    checkForRelease()
        .catch(uninstallIfGone)
        .catch(() => {}); // The node is unreachable. The next connection checks again.

/** Looks for a new release whenever the event stream reopens, because an upgrade restarts the node. */
export function useReleaseChecks() {
    useEvent("connection", ({ isOpen }) => isOpen && check());
}

/** Reloads the page when a new release is ready, unless the user may be in the middle of something. */
export function ReleaseBanner() {
    const [isOutdated, setOutdated] = useState(false);
    useEffect(() => {
        let isCached = Boolean(navigator.serviceWorker?.controller);
        navigator.serviceWorker?.addEventListener("controllerchange", () => {
            const isIdle = !drafts.hasUnsaved() && !document.querySelector(BUSY_ELEMENTS);
            if (isCached && isIdle) location.reload();
            else setOutdated(isCached);
            isCached = true;
        });
        check();
    }, []);
    if (!isOutdated) return null;
    return html`<p class="offline calm" role="status">A new release of Brusio is ready.${" "}
        <button type="button" class="plain" onClick=${() => location.reload()}>Reload</button></p>`;
}
