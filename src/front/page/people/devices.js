// The user's devices: what this one stores for offline use, and a QR code that signs in another one.
import { useAccess } from "../base/access.js";
import { request } from "../base/api.js";
import { ActionButton } from "../base/components.js";
import { count, RelativeTime, size } from "../base/format.js";
import { html, useEffect, useState } from "../base/library.js";
import { urlOf } from "../base/url.js";
import { COPY_BYTES_MAX, COPY_NOTES_MAX } from "../offline/copy.js";
import { hasStorage, useStored } from "../offline/storage.js";
import { InvitationLink } from "./invitations.js";

function OfflineUse() {
    const copy = useStored("copy");
    const [isCached, setCached] = useState(false);
    useEffect(() => {
        navigator.serviceWorker?.ready.then(() => setCached(true));
    }, []);
    if (!isSecureContext)
        return html`<p>This page needs a connection, because browsers allow offline use, installation and the share menu only on HTTPS or on localhost. Ask the administrator for an HTTPS address.</p>`;
    if (!hasStorage())
        return html`<p>This page needs a connection, because the browser does not let it store data. Private windows often have this restriction.</p>`;
    if (!copy?.updated || !isCached) return html`<p role="status">Preparing this device for offline use…</p>`;
    const { notes, total, updated } = copy;
    return html`<p role="status">Brusio works offline on this device. It has ${notes.length < total ? `the newest ${notes.length.toLocaleString("en")} of ${count(total, "note")}` : count(notes.length, "note")}, updated <${RelativeTime} time=${new Date(updated).toISOString()} />.</p>
        <p class="quiet">The copy is limited to the newest ${count(COPY_NOTES_MAX, "note")} and ${size(COPY_BYTES_MAX)}. Signing out deletes it.</p>
        <p>To install Brusio, choose “Install app” or “Add to Home Screen” in the browser's menu. On Android, Brusio then appears in the share menu.</p>`;
}

function AnotherDevice() {
    const [link, setLink] = useState("");
    const create = async () => {
        /** @type {{fragment: string}} */
        const { fragment } = await (await request("POST", "/v1/device-invitations")).json();
        setLink(urlOf(`/#${fragment}`));
    };
    return html`<h2>Another device</h2>
        <p>Scan a QR code with your other device to sign it in as you. The code is valid for 10 minutes.</p>
        <p><${ActionButton} action=${create}>Show a QR code<//></p>
        ${link && html`<${InvitationLink} link=${link} />`}`;
}

export function Devices() {
    const { isGuest, isGuestNode } = useAccess();
    return html`<h1>Devices</h1>
        <h2>This device</h2><${OfflineUse} />
        ${isGuest && !isGuestNode && html`<${AnotherDevice} />`}`;
}
